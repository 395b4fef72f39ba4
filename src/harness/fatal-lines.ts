import type { Clock } from '../contracts/clock.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import { LogFollower, readable } from '../lib/log-tail.ts';

const LOOK_NS = 200 * MILLISECOND;
/** A line may explain an exit that follows within this time. Writing a core dump takes seconds. */
const DYING_NS = 10 * SECOND;
/** Faults that give a node good reason to stop. */
const STOPPING_KINDS: ReadonlySet<string> = new Set(['damage', 'disk', 'memory', 'power']);
/** Such a fault explains lines for this long after its end, since its heal takes time too. */
const HEALING_NS = 5 * SECOND;
/**
 * How C, Go, Java, JavaScript, Python and Rust announce a failed assertion. A long dump often follows and
 * pushes it out of the last lines. These only explain an exit: alone they are no finding.
 */
const ASSERTION =
  /^(panic|fatal error): |panicked at |\bAssertionError\b|assertion\b.{0,200}\bfail/i;

/** A line of a node's log, and when it was seen: nanoseconds since the run began. */
export interface FatalLine {
  readonly node: string;
  readonly text: string;
  readonly atNs: number;
  /** True when one of the target's own patterns matches it. */
  readonly isFatal: boolean;
}

export interface FatalLineParts {
  readonly clock: Clock;
  /** The log file of each node. */
  readonly logs: ReadonlyMap<string, string>;
  readonly patterns: readonly RegExp[];
}

/** Follows the logs of all nodes, and keeps the lines that tell of a crash. */
export class FatalLineWatch {
  readonly #parts: FatalLineParts;
  readonly #followers: readonly (readonly [node: string, LogFollower])[];
  #lines: FatalLine[] = [];

  constructor(parts: FatalLineParts) {
    this.#parts = parts;
    this.#followers = Array.from(parts.logs, ([node, file]) => [node, new LogFollower(file)]);
  }

  /** Reads what the nodes log until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#look();
      await this.#parts.clock.sleep(LOOK_NS, signal);
    }
  }

  /** The line that explains why a node has just ended, if any. It is not reported a second time. */
  takeCauseOfExit(node: string): string | undefined {
    this.#look();
    const sinceNs = this.#parts.clock.now() - DYING_NS;
    const recent = this.#lines.filter((line) => line.node === node && line.atNs >= sinceNs);
    this.#lines = this.#lines.filter((line) => !recent.includes(line));
    return (recent.find(({ isFatal }) => isFatal) ?? recent[0])?.text;
  }

  /** The first fatal line of each node that belongs to no exit, and that no fault explains. */
  unexplained(faults: readonly FaultRecord[]): readonly FatalLine[] {
    this.#look();
    const lines = this.#lines.filter(
      (line) => line.isFatal && !faults.some((fault) => explains(fault, line)),
    );
    return this.#followers.flatMap(([node]) => lines.find((line) => line.node === node) ?? []);
  }

  /** Keeps one line per node and look, so that a flood of them takes little memory. */
  #look(): void {
    const { clock, patterns } = this.#parts;
    for (const [node, follower] of this.#followers) {
      let fatal: string | undefined;
      let assertion: string | undefined;
      for (const line of follower.newLines()) {
        // Not `test`: a pattern with the flag g would go on where its last match ended.
        if (patterns.some((pattern) => line.search(pattern) >= 0)) fatal ??= line;
        else if (ASSERTION.test(line)) assertion ??= line;
      }
      const line = fatal ?? assertion;
      if (line === undefined) continue;
      this.#lines.push({ node, text: readable(line), atNs: clock.now(), isFatal: line === fatal });
    }
  }
}

function explains(fault: FaultRecord, { node, atNs }: FatalLine): boolean {
  if (fault.outcome !== 'injected' || !STOPPING_KINDS.has(fault.kind)) return false;
  const { victims, startedNs, injectionNs = 0, healedNs } = fault;
  return victims.includes(node) && atNs >= startedNs - injectionNs && atNs <= healedNs + HEALING_NS;
}
