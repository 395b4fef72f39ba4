/**
 * The supervisor process of a local cluster. It runs the link proxies outside the clients' event
 * loop and is the parent of the nodes. If the harness dies, it kills all nodes and exits.
 */
import { assertNever, defined } from '../../lib/assert.ts';
import { ClockTracer } from '../clock/tracer.ts';
import { removeDataDirectory } from './data-directory.ts';
import { LinkProxyManager } from './link-table.ts';
import { NodeProcesses } from './node-processes.ts';
import type {
  SerializedError,
  SupervisorMessage,
  SupervisorRequest,
  SupervisorResult,
  SupervisorRequestMessage,
} from './protocol.ts';

/** The time to wait for killed nodes before exiting anyway. */
const NODE_EXIT_TIMEOUT_MS = 25_000;

/** Undefined without `node:ffi`, and where Gong does not know the numbers of the system calls. */
const native =
  process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch)
    ? await import('../native/calls.ts').catch(() => undefined)
    : undefined;
const links = new LinkProxyManager();
// After a failure of its own, the supervisor must not report its kills as crashes of the nodes.
const nodes = new NodeProcesses(
  (event) =>
    sendToHarness(
      isEnding && event.type === 'exited' ? { ...event, code: null, signal: null } : event,
    ),
  native?.setLockLimit,
);
/** Passed on the command line, so that cleanup works even before the first message. */
const removeOnExit: readonly string[] = process.argv.slice(2);
let isEnding = false;

function sendToHarness(message: SupervisorMessage): void {
  // A send error means that the channel closed, which the `disconnect` handler deals with.
  if (process.connected) process.send?.(message, undefined, undefined, () => {});
}

async function executeRequest(request: SupervisorRequest): Promise<SupervisorResult> {
  switch (request.type) {
    case 'start':
      await nodes.start(request.node, request.spec, request.logFile);
      return null;
    case 'watch': {
      const { StorageWatcher } = await import('../storage/watcher.ts');
      nodes.watcher = await StorageWatcher.start(request.setup, failWithError);
      return null;
    }
    case 'storage':
      return defined(nodes.watcher, 'the nodes are not watched').request(request.request);
    case 'trace':
      nodes.tracer = await ClockTracer.start(request.logFile);
      return null;
    case 'clocks':
      return defined(nodes.tracer, 'the nodes are not traced').requestClocks(request);
    case 'kill':
    case 'pause':
    case 'resume':
      await nodes[request.type](request.node);
      return null;
    case 'halt':
      nodes.halt(request.nodes);
      return null;
    case 'end':
      return nodes.stopGracefully(request.node, request.graceMs);
    case 'stop':
      await nodes.stopAll(request.graceMs);
      await nodes.tracer?.[Symbol.asyncDispose]();
      await links[Symbol.asyncDispose]();
      return null;
    case 'open':
    case 'cut':
    case 'slow':
    case 'throttle':
    case 'reset':
    case 'reset-every':
    case 'lose-responses':
    case 'noise':
    case 'heal':
    case 'heal-all':
    case 'traffic':
      return links.handleRequest(request);
    default:
      return assertNever(request);
  }
}

async function respondToRequest({ id, request }: SupervisorRequestMessage): Promise<void> {
  let message: SupervisorMessage;
  try {
    message = { type: 'done', id, result: await executeRequest(request) };
  } catch (error) {
    message = { type: 'failed', id, failure: serializeError(error) };
  }
  if (request.type !== 'stop' || message.type !== 'done') {
    sendToHarness(message);
    return;
  }
  // All nodes have stopped, so exit after this response.
  isEnding = true;
  process.send?.(message, undefined, undefined, () => process.exit(0));
}

function serializeError(error: unknown): SerializedError {
  if (!(error instanceof Error)) return { message: String(error) };
  const { code, port } = error as NodeJS.ErrnoException & { port?: number };
  return {
    message: error.message,
    ...(code === undefined ? {} : { errno: code }),
    ...(port === undefined ? {} : { port }),
  };
}

/** Kills all nodes and exits. Directories are removed only if the harness has died. */
async function shutDown(options: { harnessIsGone: boolean; exitCode: number }): Promise<void> {
  if (isEnding) return;
  isEnding = true;
  nodes.killAllNow();
  try {
    await nodes.waitForAllExits(NODE_EXIT_TIMEOUT_MS);
    if (options.harnessIsGone) {
      for (const directory of removeOnExit) removeDataDirectory(directory);
    }
  } finally {
    process.exit(options.exitCode);
  }
}

function failWithError(error: Error): void {
  process.stderr.write(`${error.stack ?? error.message}\n`);
  void shutDown({ harnessIsGone: false, exitCode: 70 });
}

process.on('disconnect', () => void shutDown({ harnessIsGone: true, exitCode: 0 }));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => void shutDown({ harnessIsGone: false, exitCode: 0 }));
}
process.on('uncaughtException', failWithError);
process.on('message', (message) => {
  // The harness is the same version of Gong, so its messages need no validation.
  void respondToRequest(message as SupervisorRequestMessage);
});
if (process.connected) {
  sendToHarness({ type: 'ready' });
} else {
  // The harness died while this module was loading, before the `disconnect` handler existed.
  void shutDown({ harnessIsGone: true, exitCode: 0 });
}
