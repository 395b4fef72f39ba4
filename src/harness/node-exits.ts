import type { Cluster, UnexpectedExit } from '../contracts/cluster.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { nodeId } from '../contracts/names.ts';
import { UserError } from '../lib/user-error.ts';
import { NODE_CRASHED, type TimestampedNodeExit } from '../results/cluster-log.ts';
import { nodeLogPath } from '../results/paths.ts';
import { FatalLineWatch } from './fatal-lines.ts';
import type { RunFileWriters } from './run-files.ts';
import type { HarnessOptions } from './run-options.ts';
import { isPortInUse } from './startup/errors.ts';

export interface NodeExitContext {
  readonly options: Pick<HarnessOptions, 'clock' | 'target' | 'paths' | 'onNodeExit'>;
  readonly files: RunFileWriters;
  readonly onCrash: (node: string) => void;
  /** Ends the run with an error. */
  readonly fail: (error: unknown) => void;
}

/** Records nodes that exit unexpectedly or log a fatal error, and decides which ones crashed. */
export class NodeExitTracker {
  readonly all: (UnexpectedExit & TimestampedNodeExit)[] = [];
  readonly #context: NodeExitContext;
  /** The nodes that have responded to a probe at least once. */
  readonly #ready = new Set<string>();
  /** The process of each node at its last response. */
  readonly #servingPids = new Map<string, number>();
  #hasSettled = false;
  #processes: Cluster['processes'];
  #fatalLines: FatalLineWatch | undefined;
  #stack: Cluster['stack'];
  /** When the fault began that Gong failed to inject or to heal. */
  #failedFaultNs = Infinity;

  constructor(context: NodeExitContext) {
    this.#context = context;
  }

  /** The nodes whose process has ended in a crash. */
  get crashedNodes(): readonly string[] {
    return this.all.flatMap(({ node, finding }) => (finding === undefined ? [] : node));
  }

  markReady(node: string): void {
    this.#ready.add(node);
    const pid = this.#processes?.pid(nodeId(node));
    if (pid !== undefined) this.#servingPids.set(node, pid);
    const logOffset = this.#stack?.markServing(nodeId(node));
    // The earlier lines belong to failed starts, which the restart policy permits.
    if (logOffset !== undefined) this.#fatalLines?.ignoreLinesBefore(node, logOffset);
  }

  markSettled(): void {
    this.#hasSettled = true;
  }

  /** After a fault has failed, the state of its victims is unknown, and no exit is their bug. */
  stopBlamingNodes(faultBeganNs: number): void {
    this.#failedFaultNs = Math.min(this.#failedFaultNs, faultBeganNs);
  }

  /** Listens for exits from now on, and follows the logs until `signal` aborts. */
  watch(cluster: Cluster, signal: AbortSignal): Promise<void> {
    const { clock, target, paths } = this.#context.options;
    const logs = new Map(cluster.nodes.map((node) => [node, nodeLogPath(paths, node)]));
    const { fatalPatterns: patterns = [], snapshots } = target;
    const onLine = (node: string, line: string): void => {
      if (snapshots === undefined || line.search(snapshots.logPattern) < 0) return;
      this.#context.files.cluster.append({ time: clock.now(), type: 'snapshot', node });
    };
    this.#fatalLines = new FatalLineWatch({ clock, logs, patterns, onLine });
    this.#stack = cluster.stack;
    this.#processes = cluster.processes;
    cluster.onUnexpectedExit((exit) => this.#handleExit(exit));
    return this.#fatalLines.run(signal);
  }

  /** Must be called once, before the cluster stops. Errors logged during shutdown do not count. */
  reportFatalLines(faults: readonly FaultRecord[]): void {
    for (const { node, text, atNs } of this.#fatalLines?.findUnexplainedLines(faults) ?? []) {
      if (!this.#ready.has(node) || atNs >= this.#failedFaultNs) continue;
      const logged = { fatalLine: text, isLoggedOnly: true, finding: NODE_CRASHED };
      this.#recordExit({ node: nodeId(node), code: null, signal: null, ...logged, atNs });
    }
  }

  /**
   * Records an unexpected exit. It counts as a crash of the store only if the node had responded
   * before and its exit code or signal is known. Otherwise the launcher may be at fault.
   */
  #handleExit({ pid, ...ended }: UnexpectedExit): void {
    const { node, code, signal, explainedBy } = ended;
    const wasSeen = code !== null || signal !== null;
    // If a starting node could not open its port, another process may have answered its probes.
    const lacksPort =
      !this.#hasSettled && isPortInUse(nodeLogPath(this.#context.options.paths, node));
    const isFinding =
      this.#ready.has(node) &&
      !lacksPort &&
      wasSeen &&
      explainedBy === undefined &&
      this.#failedFaultNs === Infinity;
    const fatalLine = this.#fatalLines?.takeLogLineExplainingExit(node);
    const isNewProcess = pid !== undefined && pid !== (this.#servingPids.get(node) ?? pid);
    this.#recordExit({
      ...ended,
      ...(isFinding && isNewProcess && { hasFailedToRestart: true }),
      ...(isFinding ? { finding: NODE_CRASHED } : {}),
      ...(fatalLine === undefined ? {} : { fatalLine }),
      atNs: this.#context.options.clock.now(),
    });
    if (isFinding) this.#context.onCrash(node);
    if (ended.mayBeInterrupted === true) this.#context.fail(interruptedCallError(ended));
    if (ended.hasTracerEnded === true) this.#context.fail(tracerEndedError());
  }

  #recordExit(exit: UnexpectedExit & TimestampedNodeExit): void {
    const { atNs, ...event } = exit;
    const { node, code, signal, isLoggedOnly = false } = exit;
    this.all.push(exit);
    this.#context.options.onNodeExit(exit);
    try {
      this.#context.files.cluster.append({ time: atNs, type: 'unexpected-exit', ...event });
      const ended = `exited unexpectedly (code ${code}, signal ${signal})`;
      this.#context.files.log.appendEntry(
        `${node} ${isLoggedOnly ? 'logged a fatal error' : ended}`,
      );
    } catch (error) {
      // The caller is the cluster, which cannot handle an error such as a full disk.
      this.#context.fail(error);
    }
  }
}

function interruptedCallError({ node }: UnexpectedExit): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E900',
    what: `node ${node} exited, and Gong's system call filter may be the cause`,
    why: 'the node has a signal handler without SA_RESTART, so a signal can fail a filtered file operation with EINTR',
    fix: 'install the handler with SA_RESTART, or inject power and disk faults with --cluster docker',
  });
}

function tracerEndedError(): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E971',
    what: "Gong's tracer of the clocks has ended, and the nodes with it",
    why: 'the tracer was killed, or a node ran a program that it cannot trace, such as a 32-bit or unreadable one',
    fix: 'see logs/tracer.log in the run directory, or remove the fault clock',
  });
}
