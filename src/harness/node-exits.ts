import type { Cluster, UnexpectedExit } from '../contracts/cluster.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { nodeId } from '../contracts/names.ts';
import { NODE_CRASHED, type NodeExit } from '../results/cluster-log.ts';
import { nodeLogPath } from '../results/paths.ts';
import { FatalLineWatch } from './fatal-lines.ts';
import type { RunFiles } from './run-files.ts';
import type { RunOptions } from './run-options.ts';

export interface NodeExitParts {
  readonly options: Pick<RunOptions, 'clock' | 'target' | 'paths' | 'onNodeExit'>;
  readonly files: RunFiles;
  /** Ends the run with an error. */
  readonly fail: (error: unknown) => void;
}

/** Records the nodes that end by themselves or log a fatal error, and decides which of them have crashed. */
export class NodeExits {
  readonly all: (UnexpectedExit & NodeExit)[] = [];
  readonly #parts: NodeExitParts;
  /** Nodes that have answered at least once. */
  readonly #ready = new Set<string>();
  #fatalLines: FatalLineWatch | undefined;

  constructor(parts: NodeExitParts) {
    this.#parts = parts;
  }

  noteReady(node: string): void {
    this.#ready.add(node);
  }

  /** Listens for exits from now on, and follows the logs until `signal` aborts. */
  watch(cluster: Cluster, signal: AbortSignal): Promise<void> {
    const { clock, target, paths } = this.#parts.options;
    const logs = new Map(cluster.nodes.map((node) => [node, nodeLogPath(paths, node)]));
    this.#fatalLines = new FatalLineWatch({ clock, logs, patterns: target.fatalPatterns ?? [] });
    cluster.onUnexpectedExit((exit) => this.#noteExit(exit));
    return this.#fatalLines.run(signal);
  }

  /** Call it once, before the cluster stops: what nodes log while all of them end does not count. */
  reportFatalLines(faults: readonly FaultRecord[]): void {
    for (const { node, text, atNs } of this.#fatalLines?.unexplained(faults) ?? []) {
      if (!this.#ready.has(node)) continue;
      const logged = { fatalLine: text, isLoggedOnly: true, finding: NODE_CRASHED };
      this.#record({ node: nodeId(node), code: null, signal: null, ...logged, atNs });
    }
  }

  /**
   * Records that a node exited on its own. This counts as a crash of the store only if the node had
   * answered before and its exit code or signal is known. Otherwise the fault may lie with how it
   * was started, or with whoever ran it.
   */
  #noteExit(ended: UnexpectedExit): void {
    const { node, code, signal, explainedBy } = ended;
    const wasSeen = code !== null || signal !== null;
    const isFinding = this.#ready.has(node) && wasSeen && explainedBy === undefined;
    const fatalLine = this.#fatalLines?.takeCauseOfExit(node);
    this.#record({
      ...ended,
      ...(isFinding ? { finding: NODE_CRASHED } : {}),
      ...(fatalLine === undefined ? {} : { fatalLine }),
      atNs: this.#parts.options.clock.now(),
    });
  }

  #record(exit: UnexpectedExit & NodeExit): void {
    const { atNs, ...event } = exit;
    const { node, code, signal, isLoggedOnly = false } = exit;
    this.all.push(exit);
    this.#parts.options.onNodeExit?.(exit);
    try {
      this.#parts.files.cluster.append({ time: atNs, type: 'unexpected-exit', ...event });
      const ended = `ended by itself (code ${code}, signal ${signal})`;
      this.#parts.files.log.line(`${node} ${isLoggedOnly ? 'logged a fatal error' : ended}`);
    } catch (error) {
      // The cluster calls this function, and can do nothing about an error such as a full disk.
      this.#parts.fail(error);
    }
  }
}
