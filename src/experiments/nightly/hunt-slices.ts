import { SECOND } from '../../lib/duration.ts';
import { TURN_RECORD_SCHEMA } from '../hunt/turn-record-schema.ts';
import { mergeTurnRecords, type TurnRecord } from '../hunt/turn-record.ts';
import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log-line.ts';

/** The least share of the budget for hunts. */
const HUNT_BUDGET_SHARE = 0.5;
/** A killed hunt loses at most `most` of its turns. A hunt shorter than `least` spends most of its time starting. */
const SLICE_SECONDS = { least: 15, shared: 60, most: 300 };
/** The last trials of a hunt end about this long after its budget. */
const OVERRUN_SECONDS = 6;
/** A record includes all that it continues, so only those of the latest shards must be merged. */
const MERGED_NIGHTS = 2;

/** The time of a nightly run, in seconds. */
export interface NightlyClock {
  readonly budget: number;
  readonly spent: number;
  /** The part of `spent` that went to hunts. */
  readonly hunted: number;
}

/** Returns the time that other jobs must leave to the hunts. */
export function measureOwedSeconds({ budget, hunted }: NightlyClock): number {
  return Math.max(0, HUNT_BUDGET_SHARE * budget - hunted);
}

/** Hunts and other jobs alternate, so that an interrupted nightly run has had both. */
export function isHuntDue(clock: NightlyClock): boolean {
  return measureOwedSeconds(clock) > 0 && 2 * clock.hunted <= clock.spent;
}

/**
 * Chooses the hunt that has waited longest, and its time. Returns undefined if none fits.
 *
 * @param past - the runs of the suite, in order
 * @param isLast - whether no other job fits, so that the hunts get the rest of the budget
 */
export function chooseHuntSlice(
  hunts: readonly Combination[],
  past: readonly LoggedRun[],
  now: { readonly night: string; readonly clock: NightlyClock; readonly isLast: boolean },
): { readonly cell: Combination; readonly budgetNs: number; readonly limitNs: number } | undefined {
  const { clock, isLast, night } = now;
  const last = new Map(past.filter(({ hunt }) => hunt !== undefined).map((run) => [run.cell, run]));
  const lastAt = ({ id }: Combination): string => last.get(id)?.at ?? '';
  const [cell] = hunts.toSorted(
    (a, b) => Number(lastAt(a) > lastAt(b)) - Number(lastAt(a) < lastAt(b)),
  );
  const [left, owed] = [clock.budget - clock.spent, measureOwedSeconds(clock)];
  const { least, shared, most } = SLICE_SECONDS;
  if (cell === undefined || left < (owed > 0 ? 1 : least + OVERRUN_SECONDS)) return undefined;
  const waiting = hunts.filter(({ id }) => last.get(id)?.night !== night).length;
  const available = Math.min(left, Math.max(owed, least, isLast ? left - OVERRUN_SECONDS : 0));
  const parts = Math.max(
    Math.ceil(available / most),
    Math.min(waiting, Math.floor(available / shared)),
  );
  return {
    cell,
    budgetNs: Math.round((SECOND * available) / parts),
    limitNs: Math.round(SECOND * left),
  };
}

/** Returns the record of turns from which the next hunt of a combination continues. */
export function findTurnRecord(past: readonly LoggedRun[], cell: string): TurnRecord | undefined {
  const own = past
    .filter((run) => run.cell === cell && run.hunt?.turns !== undefined)
    .toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
  const nights = [...new Set(own.map(({ night }) => night).toReversed())].slice(0, MERGED_NIGHTS);
  return own
    .filter(({ night }) => nights.includes(night))
    .flatMap(({ hunt }) => TURN_RECORD_SCHEMA.safeParse(hunt?.turns).data ?? [])
    .reduce<TurnRecord | undefined>(
      (all, one) => (all ? mergeTurnRecords(all, one) : one),
      undefined,
    );
}
