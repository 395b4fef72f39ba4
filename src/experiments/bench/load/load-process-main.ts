// The entry point of the child process that `LoadProcess` starts.
import { Worker } from 'node:worker_threads';
import type { NodeId } from '../../../contracts/names.ts';
import { assertNever, defined } from '../../../lib/assert.ts';
import { recordUncaughtUserCodeError } from '../../../targets/file/user-code.ts';
import { LoadGenerator, toConnectOptions } from './generator.ts';
import {
  type EncodedResult,
  encodeError,
  encodeResult,
  HEARTBEAT_INTERVAL_MS,
  type LoadProcessCommand,
  type LoadProcessMessage,
  type LoadRequest,
} from './load-protocol.ts';
import { planSoleWorkload, type RunPlan, findUncaughtError } from '../../../plan/run-plan.ts';

const owned = new AsyncDisposableStack();
let config: RunPlan | undefined;
let generator: LoadGenerator | undefined;
let stopped = new AbortController();
let go = Promise.withResolvers<void>();

const send = (message: LoadProcessMessage): void => void process.send?.(message, () => {});

async function notifyParentAndWait(type: 'begin' | 'end'): Promise<void> {
  go = Promise.withResolvers();
  send({ type });
  await go.promise;
}

/** The user's code may block the event loop, so another thread kills this process without its parent. */
function exitWithParent(): void {
  const kill = "setTimeout(() => process.kill(process.pid, 'SIGKILL'), 3000)";
  const script = `setInterval(() => process.ppid !== ${process.ppid} && ${kill}, 1000)`;
  new Worker(script, { eval: true, execArgv: [] }).unref();
}

async function perform(request: LoadRequest): Promise<EncodedResult | undefined> {
  switch (request.type) {
    case 'open': {
      const { flags, ...others } = request.recipe;
      config = await planSoleWorkload(flags, others);
      return undefined;
    }
    case 'setup': {
      const { setup, logDir } = request;
      const run = defined(config, 'the target was not loaded');
      const cluster = {
        nodes: [...setup.urls.keys()],
        spares: [],
        url: (node: NodeId) => setup.urls.get(node) ?? '',
        onUnexpectedExit: () => {},
        [Symbol.asyncDispose]: async () => {},
      };
      const first = defined(setup.operations[0], 'there is no operation');
      const context = {
        cluster,
        logDir,
        settings: run.system.settings,
        options: toConnectOptions(first),
        storesNothing: first.type === 'own',
      };
      // The parent has written strings, unless each worker has the keys of its own workload.
      owned.use(
        run.system.target.attach?.(
          first.type === 'workload' ? context : { ...context, priorValue: '' },
        ),
      );
      if (run.system.target.hasCustomClients === true || first.type === 'workload')
        exitWithParent();
      generator = new LoadGenerator(run, setup);
      return undefined;
    }
    case 'prepare':
      await defined(generator, 'there was no setup').prepare(request.job);
      return undefined;
    case 'run': {
      stopped = new AbortController();
      const result = await defined(generator, 'there was no setup').run(request.job, {
        ...request.time,
        signal: stopped.signal,
        begin: () => notifyParentAndWait('begin'),
        end: () => notifyParentAndWait('end'),
        onProgress: (sample) => send({ type: 'progress', sample }),
      });
      const escaped = config && findUncaughtError(config);
      if (escaped !== undefined) throw escaped;
      return encodeResult(result);
    }
    default:
      return assertNever(request);
  }
}

process.on('message', (message: LoadProcessCommand) => {
  if (message.type === 'go') return go.resolve();
  if (message.type === 'stop') return stopped.abort();
  perform(message).then(
    (result) => send({ type: 'done', result }),
    (error: unknown) => send({ type: 'failed', error: encodeError(error) }),
  );
});
// The parent has finished or exited. The disposal stops the processes of a driver.
const exit = (): void => void owned.disposeAsync().finally(() => process.exit());
if (process.connected) process.on('disconnect', exit);
else exit();
setInterval(() => send({ type: 'heartbeat' }), HEARTBEAT_INTERVAL_MS);

function reportUncaughtError(error: unknown): void {
  const known = recordUncaughtUserCodeError(error)
    ? config && findUncaughtError(config)
    : undefined;
  send({ type: 'failed', error: encodeError(known ?? error) });
}
process.on('uncaughtException', reportUncaughtError);
process.on('unhandledRejection', reportUncaughtError);
