/** Restarts the instances of a service that an outage of their servers has ended, as a supervisor would. */
import type { Cluster, ProcessControl, UnexpectedExit } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { listServerNodes, type UsedServer, type UsedServers } from '../../contracts/servers.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import { errorMessage } from '../../lib/text.ts';
import { ExitReporter } from '../exit-reporter.ts';
import { extendCluster, type FaultControlDependencies, probeStatus } from '../extend-cluster.ts';
import { observeFaults } from './observed-faults.ts';
import { ServerOutages } from './outages.ts';

const POLL_INTERVAL_NS = 50 * MILLISECOND;
/** An instance may notice a broken connection only when it next uses that connection. */
const EXIT_GRACE_NS = 2 * SECOND;

type Dependencies = FaultControlDependencies<'servers'> & {
  readonly print: (text: string) => void;
};

interface NodeState {
  /** The last process, which may have ended. */
  pid: number | undefined;
  startedNs: number;
  isReady: boolean;
  awaitsRestart: boolean;
  /** The pauses and storage faults of the node, during which no restart may occur. */
  holds: number;
  pause?: Disposable | undefined;
}

export function withInstanceRestarts(cluster: Cluster, options: Dependencies): Cluster {
  const [{ processes }, { servers }] = [cluster, options.target];
  if (processes === undefined || servers === undefined) return cluster;
  return new InstanceRestarter({ ...options, cluster, processes, servers }).start();
}

type Context = Dependencies & {
  readonly cluster: Cluster;
  readonly processes: ProcessControl;
  readonly servers: UsedServers;
};

class InstanceRestarter {
  readonly #context: Context;
  readonly #outages: ServerOutages;
  readonly #states = new Map<NodeId, NodeState>();
  /** The servers that have lost a process, and do not serve again yet. */
  readonly #recovering = new Map<UsedServer, Disposable>();
  readonly #exits = new ExitReporter();
  readonly #queue = new KeyedSerialQueue();
  readonly #ended = new AbortController();

  constructor(context: Context) {
    this.#context = context;
    this.#outages = new ServerOutages(context.servers.list, context.clock);
  }

  start(): Cluster {
    const { cluster, servers } = this.#context;
    cluster.onUnexpectedExit((exit) => this.#exits.report(this.#explain(exit)));
    const instances = cluster.nodes.filter((node) => this.#outages.serverOf(node) === undefined);
    const tasks = [
      ...instances.map((node) => this.#repeat(() => this.#tendInstance(node))),
      ...servers.list.map((server) => this.#repeat(() => this.#awaitRecovery(server))),
    ];
    return extendCluster(cluster, {
      ...observeFaults(cluster, {
        onLinkFault: (links) => this.#outages.begin(links),
        onStorageFault: (nodes) => this.#hold(nodes),
      }),
      processes: this.#wrapProcesses(),
      onUnexpectedExit: (listener) => this.#exits.addExitListener(listener),
      [Symbol.asyncDispose]: async () => {
        this.#ended.abort();
        await Promise.all(tasks);
        await cluster[Symbol.asyncDispose]();
      },
    });
  }

  /** To other faults, an instance that awaits its restart is running, as it is under a supervisor. */
  #wrapProcesses(): ProcessControl {
    const { processes } = this.#context;
    const end = <T>(node: NodeId, act: () => Promise<T>): Promise<T> =>
      this.#queue.run(node, async () => {
        using _outage = this.#hold([node]);
        const result = await act();
        this.#stateOf(node).awaitsRestart = false;
        this.#stateOf(node).pause?.[Symbol.dispose]();
        return result;
      });
    return {
      pid: (node) =>
        this.#stateOf(node).awaitsRestart ? this.#stateOf(node).pid : processes.pid(node),
      kill: (node) => end(node, () => processes.kill(node)),
      stop: (node, graceNs) =>
        end(node, async () => (await processes.stop?.(node, graceNs)) === true),
      start: (node) => this.#queue.run(node, () => this.#startNode(node)),
      pause: (node) =>
        this.#queue.run(node, async () => {
          const state = this.#stateOf(node);
          state.pause?.[Symbol.dispose]();
          const pause = (state.pause = this.#hold([node]));
          // The requests of a paused instance time out, so that it cannot tell its pause from an outage.
          if (this.#outages.serverOf(node) === undefined)
            pause.use(
              this.#outages.begin(
                listServerNodes(this.#context.servers).map((to) => ({ from: node, to })),
              ),
            );
          await processes
            .pause(node)
            .catch((error: unknown) => state.awaitsRestart || Promise.reject(error));
        }),
      resume: (node) =>
        this.#queue.run(node, async () => {
          await processes.resume(node);
          this.#stateOf(node).pause?.[Symbol.dispose]();
        }),
    };
  }

  async #startNode(node: NodeId): Promise<void> {
    this.#beginProcess(this.#stateOf(node));
    await this.#context.processes.start(node);
  }

  #beginProcess(state: NodeState): void {
    Object.assign(state, {
      startedNs: this.#context.clock.now(),
      isReady: false,
      awaitsRestart: false,
    });
  }

  /** Also notices the restarts of storage faults, which bypass this class. */
  #stateOf(node: NodeId): NodeState {
    const pid = this.#context.processes.pid(node);
    const state = this.#states.get(node) ?? {
      pid,
      startedNs: 0,
      isReady: false,
      awaitsRestart: false,
      holds: 0,
    };
    this.#states.set(node, state);
    if (pid !== undefined && pid !== state.pid && (state.isReady || state.awaitsRestart))
      this.#beginProcess(state);
    state.pid = pid ?? state.pid;
    return state;
  }

  /** For a server, the outage lasts beyond the disposal, until the server serves again. */
  #hold(nodes: readonly NodeId[]): DisposableStack {
    const held = new DisposableStack();
    for (const node of nodes) {
      this.#stateOf(node).holds++;
      held.defer(() => void this.#stateOf(node).holds--);
      const server = this.#outages.serverOf(node);
      if (server === undefined) continue;
      this.#recovering.get(server)?.[Symbol.dispose]();
      this.#recovering.set(server, this.#outages.beginAt([node]));
    }
    return held;
  }

  #explain(exit: UnexpectedExit): UnexpectedExit {
    const { node, code, signal } = exit;
    const { clock, print } = this.#context;
    if (this.#outages.serverOf(node) !== undefined || (code === null && signal === null))
      return exit;
    const state = this.#stateOf(node);
    // A start may wait for a long timeout. No outage explains a process that began after it.
    const sinceNs = Math.max(state.startedNs + 1, state.isReady ? clock.now() - EXIT_GRACE_NS : 0);
    const servers = this.#outages.listSince(node, sinceNs);
    const cause = servers.find(({ exitOnOutage }) => exitOnOutage || !state.isReady);
    if (cause === undefined) {
      for (const { role } of servers.slice(0, 1))
        print(
          `note: if ${node} may exit during an outage of ${role}, declare uses.${role}.exitOnOutage\n`,
        );
      return exit;
    }
    state.awaitsRestart = true;
    return { ...exit, explainedBy: `an outage of ${cause.role}` };
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      // The probes of the harness meet the same errors, and report them.
      await step().catch(() => {});
      await this.#context.clock.sleep(POLL_INTERVAL_NS, signal);
    }
  }

  async #tendInstance(node: NodeId): Promise<void> {
    const { cluster, processes, target } = this.#context;
    const [state, pid] = [this.#stateOf(node), processes.pid(node)];
    if (pid !== undefined && !state.isReady) {
      const status = await probeStatus(target, cluster.url(node));
      state.isReady = status !== undefined && processes.pid(node) === pid;
    }
    await this.#queue.run(node, async () => {
      if (!this.#stateOf(node).awaitsRestart || state.holds > 0) return;
      if (this.#outages.listSince(node, Infinity).length > 0) return;
      await this.#startNode(node).catch((error: unknown) =>
        this.#exits.report({ node, code: null, signal: null, lastLines: [errorMessage(error)] }),
      );
    });
  }

  async #awaitRecovery(server: UsedServer): Promise<void> {
    const { cluster, processes, servers } = this.#context;
    const outage = this.#recovering.get(server);
    const isUp = (node: NodeId) =>
      this.#stateOf(node).holds === 0 && processes.pid(node) !== undefined;
    if (outage === undefined || !server.nodes.every(isUp)) return;
    const isServing = await servers.isServing(server.role, cluster);
    // Another fault may have begun during the probe.
    if (!isServing || this.#recovering.get(server) !== outage) return;
    outage[Symbol.dispose]();
    this.#recovering.delete(server);
  }
}
