import { CONSISTENT_READ_LEVELS, type Level, STABLE_READ_LEVELS } from '../levels.ts';
import {
  CYCLE_ANOMALY_CLASSES,
  CYCLE_SUFFIXES,
  type CycleClass,
  type CycleSuffix,
  levelsRefutedByCycle,
} from '../names.ts';
import { levelsRefutedThroughRange } from '../ranges.ts';
import { MISSED_WRITE_CLASSES } from '../visibility/classify.ts';

/** A kind of anomaly, with the method that finds it. */
export type AnomalyKind = {
  readonly name: string;
  /** The weakest levels that forbid some anomalies of this kind. */
  readonly refutes: readonly Level[];
} & (
  | { readonly type: 'operation' }
  /** The order of the appends to a list is unknown, so the check ignores that list. */
  | { readonly type: 'unordered-list' }
  | { readonly type: 'missed-write'; readonly level: Level }
  | CycleKind
);

export interface CycleKind {
  readonly type: 'cycle';
  readonly cycleClass: CycleClass;
  readonly suffix: CycleSuffix;
}

/** `no-append-order` is absent if some order of the appends has no forbidden cycle. */
export const ANOMALY_KINDS: readonly AnomalyKind[] = [
  ...['incompatible-order', 'duplicate-elements', 'unwritten-element', 'wrong-initial-state'].map(
    (name): AnomalyKind => ({ type: 'unordered-list', name, refutes: ['read-uncommitted'] }),
  ),
  ...['G1a', 'G1b', 'dirty-update', 'internal'].map((name): AnomalyKind => ({
    type: 'operation',
    name,
    refutes: ['read-committed'],
  })),
  { type: 'operation', name: 'lost-update', refutes: CONSISTENT_READ_LEVELS },
  { type: 'operation', name: 'phantom', refutes: levelsRefutedThroughRange(STABLE_READ_LEVELS) },
  ...MISSED_WRITE_CLASSES.map(({ name, level }): AnomalyKind => ({
    type: 'missed-write',
    name,
    level,
    refutes: [level],
  })),
  ...CYCLE_SUFFIXES.flatMap((suffix) =>
    CYCLE_ANOMALY_CLASSES.map((cycleClass): AnomalyKind => {
      const refutes = levelsRefutedByCycle(cycleClass, suffix);
      return { type: 'cycle', name: cycleClass + suffix, cycleClass, suffix, refutes };
    }),
  ),
];

/** The names that a report on lists or registers can contain. */
export const ANOMALY_NAMES: readonly string[] = [
  ...ANOMALY_KINDS.map(({ name }) => name),
  'no-append-order',
];
