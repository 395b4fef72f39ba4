import type { OmittedRequest } from '../contracts/absent-keys.ts';
import type { ExitCode } from '../lib/exit-codes.ts';
import { readFileSync } from 'node:fs';
import type { Json } from '../../checker/index.ts';
import { lookUpEffects } from '../../nemesis/index.ts';
import type { FaultIdentity, FaultRecord } from '../contracts/fault-record.ts';
import type { StorageUsage } from '../contracts/storage.ts';
import { usageError } from '../lib/failure-message.ts';
import type { AnomalyKindTally } from './anomalies.ts';
import type { AuditRecord } from './audit.ts';
import type { Diagnosis } from './diagnosis.ts';
import type { KnownViolationsReport } from './expectations.ts';
import type { NodeExitDetails } from './node-exit.ts';
import { LineWriter } from './line-writer.ts';
import type { PLANTED_BUG_EVENT_NAME } from './planted-bug.ts';
import { readCompleteLines } from './complete-lines.ts';
import type { CatchUpRecord } from './catch-up.ts';
import type { ExcuseDecision, LossCheck } from './excuses.ts';

/** The status that a node reported. Fields that it did not report are null. */
export interface ObservedStatus {
  readonly role: string | null;
  readonly term: number | null;
  readonly leader: string | null;
  readonly commitIndex: number | null;
  readonly lastApplied: number | null;
  readonly pid: number | null;
  /** Absent unless the node has evicted keys. */
  readonly evictedKeys?: number;
}

/** A failed sanity check (gate), which means that the run proves too little. Causes exit code 5. */
export interface SanityCheckFailure {
  /** The gate's stable id, such as `fault-2-election` or `enough-cas`. */
  readonly gate: string;
  /** A message that states what was expected, what was observed and what to change. */
  readonly sentence: string;
}

/** Fails if a run ends without a result while the store is not serving, although no fault is active. */
export const OUTAGE_GATE = 'serving-at-end';

/** A role and term that two consecutive probes of one process reported. */
export interface ConfirmedStatus {
  readonly node: string;
  readonly role: string;
  readonly term: number;
  /** When the first probe was sent, and when the second one ended. */
  readonly fromNs: number;
  readonly untilNs: number;
}

/** A problem that the status probes show, regardless of whether the history is linearizable. */
export interface ClusterFinding {
  readonly check: 'two-leaders' | 'term-decreased' | 'no-progress' | 'data-vanished';
  /** A violation causes exit code 1, and a stall exit code 3. */
  readonly severity: 'violation' | 'stall' | 'warning';
  readonly atNs: number;
  readonly sentence: string;
  /** For a rule of Raft, the statuses that contradict each other. */
  readonly statuses: readonly ConfirmedStatus[];
}

export interface InstalledSnapshot {
  readonly node: string;
  readonly atNs: number;
}

export { NODE_CRASHED, type NodeExitDetails, type TimestampedNodeExit } from './node-exit.ts';

/** An error outside the system under test, as it was reported to the user. */
export interface HarnessErrorRecord {
  /** The error code, such as `GONG-E033`; `GONG-E070` for a bug in Gong. */
  readonly code: string;
  readonly what: string;
  readonly why: string;
  /** In the outcome of a run: the exit code that the error causes. Absent in older runs. */
  readonly exit?: ExitCode;
}

/** Why a run was stopped early without an error. */
export type EarlyStopReason = {
  /** The time of the stop, in nanoseconds since the run began. */
  readonly atNs: number;
} & (
  | {
      readonly type: 'violation';
      /** The first violation found. `time` is the completion time of its operation. */
      readonly violation: {
        readonly key: string | null;
        readonly sentence: string;
        readonly time: number;
      };
    }
  | { readonly type: 'crash'; readonly node: string }
  | { readonly type: 'stall' }
  | { readonly type: 'disk'; readonly usedBytes: number; readonly maxBytes: number }
  | { readonly type: 'requests' }
);

/** Whether a limit of the user has ended the load, instead of a failure. The final reads then follow. */
export function isStopAtLimit({ type }: EarlyStopReason): boolean {
  return type === 'disk' || type === 'requests';
}

/** The final outcome of a run, as Gong reported it. */
export interface RunOutcome {
  /** The exit code. */
  readonly exit: number;
  readonly interrupted: boolean;
  readonly errors: readonly HarnessErrorRecord[];
  /** The skipped checks, and the failures of the live checker. Absent in older runs. */
  readonly notes?: readonly string[];
  /** The requests on absent keys that the workload could not test. Absent without any. */
  readonly omittedRequests?: readonly OmittedRequest[];
  /** The gates that passed. Each failed gate has its own event. */
  readonly gatesKept: readonly string[];
  /** The nodes that did not respond to every final read. */
  readonly silentNodes: readonly string[];
  /** Null if the clients ran for the full duration. */
  readonly endedEarly: EarlyStopReason | null;
  /** The outcome of the `--expect` entries; null without that flag. */
  readonly expectations: KnownViolationsReport | null;
  /** The violations by kind and by diagnosis. `readRunRecord` adds them to older runs. */
  readonly anomalies?: readonly AnomalyKindTally[];
  readonly diagnoses?: readonly Diagnosis[];
  /** Absent without violations, and in older runs; see `readExcuseDecision`. */
  readonly excuses?: ExcuseDecision;
  /** Present if a violation may be a documented or known loss. */
  readonly losses?: LossCheck;
  /** Why no write had to survive the events of an excused loss, unless a sanity check failed for that. */
  readonly untestedDurability?: string;
}

interface ProbedNode {
  readonly node: string;
  /** The size of the node's log, if the log has grown since the previous probe. */
  readonly logBytes?: number;
}

/** One line of `cluster.jsonl`; `time` is nanoseconds since the run began. */
export type ClusterEvent = { readonly time: number } & (
  | ({ readonly type: 'status' } & ProbedNode & ObservedStatus)
  | ({ readonly type: 'unreachable'; readonly error?: string } & ProbedNode)
  /** The store or one of its operations reported a change of membership. */
  | {
      readonly type: 'members';
      /** The leader, or without one a member. */
      readonly node: string;
      readonly voters: readonly string[];
      readonly outgoing: readonly string[];
      readonly learners: readonly string[];
    }
  /** The log of a node shows that it has installed a snapshot from another node. */
  | { readonly type: 'snapshot'; readonly node: string }
  /** The bytes that the link proxies forwarded, in both directions. Idle links are absent. */
  | {
      readonly type: 'traffic';
      readonly sinceNs: number;
      readonly links: readonly {
        readonly from: string;
        readonly to: string;
        readonly bytes: number;
      }[];
    }
  /** The first event of a run whose nodes have a planted bug. */
  | { readonly type: typeof PLANTED_BUG_EVENT_NAME; readonly name: string }
  /** The run enters a stage. */
  | { readonly type: 'stage'; readonly stage: string }
  /** A fault's injection begins. Its `start` event in the history marks when it took effect. */
  | ({
      readonly type: 'inject';
      readonly victims: readonly string[];
      readonly value: Json;
    } & FaultIdentity)
  /** Written after the clients have stopped, when the fault's evidence is complete. */
  | ({ readonly type: 'fault' } & FaultRecord)
  /** Written after the final reads of a run that waits for its nodes to catch up. */
  | ({ readonly type: 'catch-up' } & CatchUpRecord)
  /** The repeated final reads of transactions on these keys still missed a write when they ended. */
  | { readonly type: 'missing-writes'; readonly keys: readonly string[] }
  /** Written when the audit has ended. */
  | ({ readonly type: 'audit' } & AuditRecord)
  /** Written before the cluster stops, if the nodes ran under the system call filter. */
  | ({ readonly type: 'storage' } & StorageUsage)
  | ({ readonly type: 'finding' } & ClusterFinding)
  | ({ readonly type: 'gate' } & SanityCheckFailure)
  | ({ readonly type: 'unexpected-exit' } & NodeExitDetails)
  /** The last event; absent if Gong did not finish the run. */
  | ({ readonly type: 'outcome' } & RunOutcome)
);

/** Appends to `cluster.jsonl`, in the order of the calls. */
export class ClusterEventLogWriter implements Disposable {
  readonly #writer: LineWriter;

  /** @param waitMs - the flush delay; see `LineWriter` */
  constructor(path: string, waitMs?: number) {
    this.#writer = new LineWriter(path, waitMs);
  }

  append(event: ClusterEvent): void {
    this.#writer.append(JSON.stringify(event));
  }

  flush(): void {
    this.#writer.flush();
  }

  [Symbol.dispose](): void {
    this.#writer.close();
  }
}

/**
 * Streams `cluster.jsonl`, skipping a torn last line. Throws GONG-E044 for any other malformed
 * line.
 */
export async function* readClusterLog(path: string): AsyncGenerator<ClusterEvent> {
  let number = 0;
  for await (const line of readCompleteLines(path)) yield parseClusterEvent(line, ++number, path);
}

/** Like `readClusterLog`, but synchronous. `text` is the content of the file, if already read. */
export function parseClusterLog(
  path: string,
  text: string = readFileSync(path, 'utf8'),
): readonly ClusterEvent[] {
  const lines = text.split('\n').slice(0, -1);
  return lines.map((line, i) => parseClusterEvent(line, i + 1, path));
}

/** Older runs did not record the effects of their faults. */
function addMissingEffects(event: ClusterEvent): ClusterEvent {
  if (event.type !== 'inject' && event.type !== 'fault') return event;
  return Array.isArray(event.effects) ? event : { ...event, effects: lookUpEffects(event) };
}

function parseClusterEvent(line: string, number: number, path: string): ClusterEvent {
  let cause: unknown;
  try {
    const event: unknown = JSON.parse(line);
    if (typeof event === 'object' && event !== null && 'time' in event && 'type' in event) {
      return addMissingEffects(event as ClusterEvent);
    }
  } catch (error) {
    cause = error;
  }
  throw usageError({
    code: 'GONG-E044',
    what: `${path}, line ${number} is not a valid cluster log event`,
    why: cause instanceof Error ? cause.message : 'the event lacks "time" or "type"',
    fix: 'the file was modified or damaged after the run; repeat the run',
    cause,
  });
}
