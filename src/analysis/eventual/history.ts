import { type Columns, type Operation, Table } from '../../../checker/index.ts';
import { formatDuration } from '../../lib/duration.ts';
import { FINAL_READS_EVENT_NAME } from '../../results/eventual.ts';
import type { LoadedHistory } from '../histories/read.ts';
import type { Annotations, FailedRead } from './annotations.ts';
import { traceFaults } from './faults.ts';

export interface RecordedOperations {
  /** The operations with the outcome `ok` or `info`, in invocation order. */
  readonly operations: readonly Operation[];
  /** The failed operations, except those named `read`. They have the outcome `info`. */
  readonly failed: readonly Operation[];
  readonly annotations: Annotations;
}

/** A history, and the earliest times at which its reads can be final. */
export interface EventualHistory extends RecordedOperations {
  /** Every read that is invoked at or after this time is final. It may be Infinity. */
  readonly waitedNs: number;
  /** A read with a flag is final only after this time. Infinity if a fault was not healed. */
  readonly healedNs: number;
  /** The nodes that must serve a final read. Empty if the history names no nodes. */
  readonly nodes: ReadonlySet<string>;
  /** Whether a run has marked the start of its final reads. */
  readonly isMarked: boolean;
  /** The reason to give if no read is final. */
  readonly whyNoFinalReads: string;
  readonly hasTimes: boolean;
}

/** The end of the history of one object. */
export interface FinalPhase {
  /** The reads invoked at or after this time are final. */
  readonly startNs: number;
  /** The nodes, or else the clients, that must serve a final read. */
  readonly readers: ReadonlySet<string>;
}

export function readerOf({ node, process }: Pick<Operation, 'node' | 'process'>): string {
  return node ?? `process ${process}`;
}

export function listOperations(columns: Columns | undefined): readonly Operation[] {
  return columns === undefined ? [] : new Table(columns).operations();
}

/**
 * A run marks the start of its final reads. In any other history, a read is final if it begins
 * `waitNs` after the last update and the last nemesis event, and no fault is still active.
 */
export function toEventualHistory(
  { columns, nemesis }: Pick<LoadedHistory, 'columns' | 'nemesis'>,
  recorded: RecordedOperations,
  isUpdate: (operation: Operation) => boolean,
  waitNs: number,
): EventualHistory {
  const nodes = new Set<string>();
  let lastUpdateNs = -Infinity;
  for (const operation of recorded.operations.concat(recorded.failed)) {
    if (operation.node !== undefined) nodes.add(operation.node);
    if (isUpdate(operation)) lastUpdateNs = Math.max(lastUpdateNs, endNsOf(operation));
  }
  const hasTimes = columns.linesForTimes === undefined;
  const marker = nemesis.findLast(({ f }) => f === FINAL_READS_EVENT_NAME);
  const { unhealed, lastEventNs, lastChangeNs } = traceFaults(nemesis, recorded.annotations);
  const quietNs = Math.max(lastEventNs, lastUpdateNs);
  const isHealed = unhealed === undefined;
  const named = Array.isArray(marker?.value) ? marker.value.map(String) : undefined;
  const whyNoFinalReads = !isHealed
    ? `the fault ${unhealed} was not healed, so the nodes had no chance to converge`
    : hasTimes
      ? `no read began ${formatDuration(waitNs)} after the last update and the last fault`
      : 'the history has no timestamps, so its final reads cannot be identified';
  return {
    ...recorded,
    waitedNs: marker?.time ?? (hasTimes && isHealed ? quietNs + waitNs : Infinity),
    healedNs: isHealed ? lastChangeNs : Infinity,
    nodes: new Set(named ?? nodes),
    isMarked: marker !== undefined,
    whyNoFinalReads,
    hasTimes,
  };
}

function endNsOf({ invokeTime, returnTime }: Operation): number {
  return returnTime === Infinity ? invokeTime : returnTime;
}

/** A read of any outcome. `isFinal` is the claim of the test that recorded it. */
export type ReadAttempt = Omit<FailedRead, 'key'>;

/** The final reads of an object also begin with a read that is flagged, if nothing disturbs it later. */
export function findFinalPhase(
  { waitedNs, healedNs, nodes, isMarked }: EventualHistory,
  updates: readonly Operation[],
  attempts: readonly ReadAttempt[],
): FinalPhase {
  const quietNs = updates.reduce((latest, one) => Math.max(latest, endNsOf(one)), healedNs);
  const startNs = attempts
    .filter(({ isFinal, invokeTime }) => isFinal && invokeTime > quietNs)
    .reduce((earliest, { invokeTime }) => Math.min(earliest, invokeTime), waitedNs);
  const final = attempts.filter(({ invokeTime, isFinal }) =>
    Number.isNaN(invokeTime) ? isFinal && startNs < Infinity : invokeTime >= startNs,
  );
  const required = final.length > 0 || isMarked ? nodes : [];
  return { startNs, readers: new Set([...required, ...final.map(readerOf)]) };
}

export function toReadAttempt(operation: Operation, { at }: Annotations): ReadAttempt {
  const { id, process, node, invokeTime } = operation;
  const flags = at(id);
  // Jepsen's consumers seek to the beginning only for their final polls.
  return { process, node, invokeTime, isFinal: flags?.isFinal ?? flags?.seeksToStart ?? false };
}

/** Explains why these successful final reads of one object do not cover every node. */
export function explainMissingReads(
  { whyNoFinalReads }: EventualHistory,
  { readers }: FinalPhase,
  finalReads: readonly Operation[],
): string | undefined {
  if (readers.size === 0) return whyNoFinalReads;
  const silent = readers.difference(new Set(finalReads.map(readerOf)));
  return silent.size === 0 ? undefined : `${listSome([...silent])} served no final read`;
}

const LISTED_NAMES_MAX = 5;

export function listSome(names: readonly string[]): string {
  const more = names.length - LISTED_NAMES_MAX;
  return names.slice(0, LISTED_NAMES_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
