import { readFileSync } from 'node:fs';
import type { Json } from '../../checker/index.ts';
import type { FaultName, FaultRecord } from '../contracts/fault-record.ts';
import { UserError } from '../lib/user-error.ts';
import type { FoundAnomaly } from './anomalies.ts';
import type { AppliedExpectations } from './expectations.ts';
import { LineWriter } from './line-writer.ts';
import type { PLANTED_BUG } from './planted-bug.ts';
import { wholeLines } from './whole-lines.ts';

/** A node as it described itself; null for what it did not tell. */
export interface ObservedStatus {
  readonly role: string | null;
  readonly term: number | null;
  readonly leader: string | null;
  readonly commitIndex: number | null;
  readonly lastApplied: number | null;
  readonly pid: number | null;
}

/** A run that proved less than it claims to: why, for people. Exit code 5. */
export interface GateFailure {
  /** `fault-2-election`, `enough-cas`: stable, searchable. */
  readonly gate: string;
  /** What was expected, what was seen, what to change. */
  readonly sentence: string;
}

/** A node whose process ended though nobody had asked it to. */
export interface NodeEnd {
  readonly node: string;
  /** Neither code nor signal: nobody saw how it ended. */
  readonly code: number | null;
  readonly signal: string | null;
  /**
   * It had been ready, and no fault explains its end: exit code 6. Absent of others, and from older
   * directories.
   */
  readonly finding?: typeof NODE_CRASHED;
  /** The fault in force that may have ended it, where nobody can tell: `exec:./cut.sh`. */
  readonly explainedBy?: string;
  /** What it said last, line by line: bounded, and harmless on a terminal. */
  readonly lastLines?: readonly string[];
  /** The line of its log that says what went wrong, such as a failed assertion. */
  readonly fatalLine?: string;
  /** True when it only logged what its target calls fatal, and its process did not end by itself. */
  readonly isLoggedOnly?: boolean;
}

/** The finding that a node ended by itself after it was ready. */
export const NODE_CRASHED = 'node-crashed' as const;

/** The same, and when: nanoseconds since the run began. */
export type NodeExit = NodeEnd & { readonly atNs: number };

/** Something that went wrong beside the store, as the user was told. */
export interface RunError {
  /** `GONG-E033`; `GONG-E070` for a bug in Gong. */
  readonly code: string;
  readonly what: string;
  readonly why: string;
}

/** Why a run ended before its time, though nothing failed. */
export type EarlyEnd = {
  /** Nanoseconds since the run began. */
  readonly atNs: number;
} & (
  | {
      readonly type: 'violation';
      /** The first that was found; `time` is when its operation completed. */
      readonly violation: {
        readonly key: string | null;
        readonly sentence: string;
        readonly time: number;
      };
    }
  | { readonly type: 'disk'; readonly usedBytes: number; readonly maxBytes: number }
);

/** How the run ended, as Gong said at its end. */
export interface RunOutcome {
  /** The exit code. */
  readonly exit: number;
  readonly interrupted: boolean;
  readonly errors: readonly RunError[];
  /** Gates that were asked and kept; those that failed have an event of their own. */
  readonly gatesKept: readonly string[];
  /** Nodes that did not answer every final read. */
  readonly silentNodes: readonly string[];
  /** Null when clients had all of their time. */
  readonly endedEarly: EarlyEnd | null;
  /** Null without `--expect`. */
  readonly expectations: AppliedExpectations | null;
  /** The violations by kind. Absent in older runs: `findAnomalies` computes them. */
  readonly anomalies?: readonly FoundAnomaly[];
}

/** One line of `cluster.jsonl`; `time` is nanoseconds since the run began. */
export type ClusterEvent = { readonly time: number } & (
  | ({ readonly type: 'status'; readonly node: string } & ObservedStatus)
  | { readonly type: 'unreachable'; readonly node: string; readonly error?: string }
  /** The members are others than before, by the word of the leader. */
  | {
      readonly type: 'members';
      /** Who told. */
      readonly node: string;
      readonly voters: readonly string[];
      readonly outgoing: readonly string[];
      readonly learners: readonly string[];
    }
  /** The first line where something is wrong with every node, on purpose. */
  | { readonly type: typeof PLANTED_BUG; readonly name: string }
  /** The run enters a stage. */
  | { readonly type: 'stage'; readonly stage: string }
  /** The injection of a fault begins; its `start` in the history says that it took effect. */
  | ({
      readonly type: 'inject';
      readonly victims: readonly string[];
      readonly value: Json;
    } & FaultName)
  /** Written once the clients have stopped: the evidence is complete then. */
  | ({ readonly type: 'fault' } & FaultRecord)
  | ({ readonly type: 'gate' } & GateFailure)
  | ({ readonly type: 'unexpected-exit' } & NodeEnd)
  /** The last line; absent when Gong did not get that far. */
  | ({ readonly type: 'outcome' } & RunOutcome)
);

/** Appends to `cluster.jsonl`, in the order of the calls. */
export class ClusterLog implements Disposable {
  readonly #writer: LineWriter;

  /** @param waitMs - as in `LineWriter` */
  constructor(path: string, waitMs?: number) {
    this.#writer = new LineWriter(path, waitMs);
  }

  append(event: ClusterEvent): void {
    this.#writer.append(JSON.stringify(event));
  }

  [Symbol.dispose](): void {
    this.#writer.close();
  }
}

/**
 * Reads `cluster.jsonl`. A last line without its newline is torn (a crash) and left out.
 *
 * @throws UserError (`usage`, GONG-E044) when another line is malformed
 */
export async function* readClusterLog(path: string): AsyncGenerator<ClusterEvent> {
  let number = 0;
  for await (const line of wholeLines(path)) yield parse(line, ++number, path);
}

/** The same of a whole log at once, for those that look for a few of its events. @param text - of the file */
export function parseClusterLog(
  path: string,
  text: string = readFileSync(path, 'utf8'),
): readonly ClusterEvent[] {
  const lines = text.split('\n').slice(0, -1);
  return lines.map((line, i) => parse(line, i + 1, path));
}

function parse(line: string, number: number, path: string): ClusterEvent {
  let cause: unknown;
  try {
    const event: unknown = JSON.parse(line);
    if (typeof event === 'object' && event !== null && 'time' in event && 'type' in event) {
      return event as ClusterEvent;
    }
  } catch (error) {
    cause = error;
  }
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E044',
    what: `${path}, line ${number} is no event of a cluster log`,
    why: cause instanceof Error ? cause.message : 'it has no "time" or no "type"',
    fix: 'the file was changed or damaged after the run: run again',
    cause,
  });
}
