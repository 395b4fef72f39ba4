import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { ProcessControl } from '../../../contracts/cluster.ts';
import { type NodeId, nodeId } from '../../../contracts/names.ts';
import type { StorageModel } from '../../../contracts/storage.ts';
import { defined } from '../../../lib/assert.ts';
import { NodeProcesses } from '../../local/node-processes.ts';
import type { NodeProcessEvent } from '../../local/protocol.ts';
import { WatchedDiskFaults } from '../storage-faults.ts';
import { StorageWatcher } from '../watcher.ts';

export const FILE_OPERATIONS_PROGRAM: string = fileURLToPath(
  new URL('../testdata/file_operations.py', import.meta.url),
);

/** The name of a method in `file_operations.py`, and its arguments. */
export type Operation = readonly [string, ...(string | number | boolean | null)[]];

/** Sends operations to the program. Resolves with its response, or with undefined if it exits. */
export type Perform = (...operations: readonly Operation[]) => Promise<unknown>;

export function connectToProgram(stdin: Writable, stdout: Readable): Perform {
  const lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
  return async (...operations) => {
    stdin.write(`${JSON.stringify(operations)}\n`);
    const line = await lines.next();
    return line.done === true ? undefined : (JSON.parse(line.value) as unknown);
  };
}

export interface WatchedProgram extends AsyncDisposable {
  readonly node: NodeId;
  readonly root: string;
  readonly perform: Perform;
  readonly performOn: (node: NodeId) => Perform;
  readonly processes: ProcessControl;
  readonly faults: WatchedDiskFaults;
  readonly watcher: StorageWatcher;
  /** Resolves at the first exit that no fault has caused. */
  readonly crashed: Promise<NodeProcessEvent>;
}

/**
 * Runs `file_operations.py` as the node of a cluster with the system call filter.
 *
 * @param others - further nodes in the same directory
 */
export async function startWatchedProgram(
  model: StorageModel,
  others: readonly NodeId[] = [],
): Promise<WatchedProgram> {
  await using owned = new AsyncDisposableStack();
  const { path: dataDir } = owned.use(mkdtempDisposableSync(path.join(tmpdir(), 'gong-')));
  const node = nodeId('n1');
  const nodes = [node, ...others];
  const setup = { dataDir, model, sharers: others.length > 0 ? nodes : undefined };
  const root = path.join(dataDir, node);
  mkdirSync(root);
  const pids = new Map<NodeId, number | undefined>();
  const programs = new Map<NodeId, Perform>();
  const crash = Promise.withResolvers<NodeProcessEvent>();
  const children = new NodeProcesses((event) => {
    if (event.type === 'exited' && !event.isExpected) crash.resolve(event);
    pids.set(event.node, event.type === 'spawned' ? event.pid : undefined);
  });
  const watcher = owned.use(await StorageWatcher.start(setup, () => children.killAllNow()));
  children.watcher = watcher;
  owned.defer(() => children.stopAll(0));
  const spec = { command: 'python3', args: ['-B', FILE_OPERATIONS_PROGRAM, root], env: {} };
  const processes: ProcessControl = {
    pid: (one) => pids.get(one),
    start: (one) =>
      children.start(one, spec, path.join(dataDir, 'log'), (_, { input, output }) => {
        programs.set(one, connectToProgram(input, output));
      }),
    kill: (one) => children.kill(one),
    pause: (one) => children.pause(one),
    resume: (one) => children.resume(one),
  };
  const allowExits = () => new DisposableStack();
  const halt = async (some: readonly NodeId[]) => children.halt(some);
  const cluster = { nodes, processes, isShuttingDown: false, allowExits, halt };
  const faults = new WatchedDiskFaults(cluster, setup, (request) => watcher.request(request));
  for (const one of nodes) await processes.start(one);
  await faults.markLoadStart();
  await faults.locator.markLoadStart();
  const running = owned.move();
  const performOn =
    (one: NodeId): Perform =>
    (...operations) =>
      defined(programs.get(one), 'the program has not started')(...operations);
  return {
    node,
    root,
    faults,
    watcher,
    crashed: crash.promise,
    perform: performOn(node),
    performOn,
    processes,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}
