import type { Clock } from '../contracts/clock.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { LogFollower, sanitizeLine } from '../lib/log-tail.ts';

const POLL_INTERVAL_NS = 200 * MILLISECOND;
/** A log line may explain an exit that follows within this time. A core dump takes seconds. */
const LOG_TO_EXIT_DELAY_NS_MAX = 10 * SECOND;
/** A fault also explains fatal lines for this long after its end, because healing takes time. */
const POST_HEAL_GRACE_NS = 5 * SECOND;
/**
 * Matches failed assertions of C, Go, Java, JavaScript, Python and Rust. A long dump often pushes
 * them out of the log's tail. A match only explains an exit; alone it is not a finding.
 */
const FAILED_ASSERTION_PATTERN =
  /^(panic|fatal error): |panicked at |\bAssertionError\b|assertion\b.{0,200}\bfail/i;

/** A line of a node's log. `atNs` is the time since the start of the run at which it was read. */
export interface FatalLine {
  readonly node: string;
  readonly text: string;
  readonly atNs: number;
  /** True if one of the target's `fatalPatterns` matches the line. */
  readonly isFatal: boolean;
}

export interface FatalLineWatchOptions {
  readonly clock: Clock;
  readonly logs: ReadonlyMap<string, string>;
  readonly patterns: readonly RegExp[];
  /** Called for every line of every node. */
  readonly onLine?: ((node: string, line: string) => void) | undefined;
}

/** Follows the logs of all nodes and collects the lines that indicate a crash. */
export class FatalLineWatch {
  readonly #options: FatalLineWatchOptions;
  readonly #followers: readonly (readonly [node: string, LogFollower])[];
  #lines: FatalLine[] = [];

  constructor(options: FatalLineWatchOptions) {
    this.#options = options;
    this.#followers = Array.from(options.logs, ([node, file]) => [node, new LogFollower(file)]);
  }

  /** Polls the logs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#pollNodeLogs();
      await this.#options.clock.sleep(POLL_INTERVAL_NS, signal);
    }
  }

  /** Ignores the lines of a node's log that precede this byte offset. */
  ignoreLinesBefore(node: string, offset: number): void {
    this.#lines = this.#lines.filter((line) => line.node !== node);
    this.#followers.find(([one]) => one === node)?.[1].seek(offset);
  }

  /** Removes and returns the log line that explains why a node just exited, if there is one. */
  takeLogLineExplainingExit(node: string): string | undefined {
    this.#pollNodeLogs();
    const sinceNs = this.#options.clock.now() - LOG_TO_EXIT_DELAY_NS_MAX;
    const recent = this.#lines.filter((line) => line.node === node && line.atNs >= sinceNs);
    this.#lines = this.#lines.filter((line) => !recent.includes(line));
    return (recent.find(({ isFatal }) => isFatal) ?? recent[0])?.text;
  }

  /** Returns each node's first fatal line that neither belongs to an exit nor is due to a fault. */
  findUnexplainedLines(faults: readonly FaultRecord[]): readonly FatalLine[] {
    this.#pollNodeLogs();
    const lines = this.#lines.filter(
      (line) => line.isFatal && !faults.some((fault) => faultExplainsLogLine(fault, line)),
    );
    return this.#followers.flatMap(([node]) => lines.find((line) => line.node === node) ?? []);
  }

  /** Stores at most one line per node and poll, so that a flood of errors uses little memory. */
  #pollNodeLogs(): void {
    const { clock, patterns, onLine } = this.#options;
    for (const [node, follower] of this.#followers) {
      let fatal: string | undefined;
      let assertion: string | undefined;
      for (const line of follower.readAppendedLines()) {
        onLine?.(node, line);
        // `pattern.test` would resume after its last match if the pattern has the g flag.
        if (patterns.some((pattern) => line.search(pattern) >= 0)) fatal ??= line;
        else if (FAILED_ASSERTION_PATTERN.test(line)) assertion ??= line;
      }
      const line = fatal ?? assertion;
      if (line === undefined) continue;
      const text = sanitizeLine(line);
      this.#lines.push({ node, text, atNs: clock.now(), isFatal: line === fatal });
    }
  }
}

function faultExplainsLogLine(fault: FaultRecord, { node, atNs }: FatalLine): boolean {
  if (fault.outcome !== 'injected' || !fault.effects.includes('provokes-fatal-errors'))
    return false;
  const { victims, startedNs, injectionNs = 0, healedNs, disks = [] } = fault;
  const damage = disks.filter((one) => one.type === 'damage').find((one) => one.node === node);
  // The time of a line is that of the poll which has read it.
  const endNs =
    damage?.mayLinger === true
      ? (damage.intactNs ?? Infinity) + 2 * POLL_INTERVAL_NS
      : healedNs + POST_HEAL_GRACE_NS;
  return victims.includes(node) && atNs >= startedNs - injectionNs && atNs <= endNs;
}
