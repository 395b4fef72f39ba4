import type { Step } from './anomaly.ts';
import { CONSISTENT_READ_LEVELS, type Level } from './levels.ts';
import { HEAVY_STEP_COST, type WorkMeter, type Task } from './task.ts';

/** The classes of cycles, the most severe first (Adya 1999, with additional names from Elle). */
export const CYCLE_ANOMALY_CLASSES = ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'] as const;
export type CycleClass = (typeof CYCLE_ANOMALY_CLASSES)[number];

/** The suffix of a cycle's name, by the weakest order that the cycle needs. */
export const CYCLE_SUFFIXES = ['', '-process', '-realtime'] as const;
export type CycleSuffix = (typeof CYCLE_SUFFIXES)[number];

/** Orders anomalies of one level: G1a and G1b, then other acyclic anomalies, then cycles. */
export function anomalySortRank(name: string): number {
  if (name === 'G1a' || name === 'G1b') return -2;
  return CYCLE_ANOMALY_CLASSES.findIndex((cycleClass) => name.startsWith(cycleClass));
}

export function classifyCycle(cycle: readonly Pick<Step, 'type'>[]): CycleClass {
  let antiDependencies = 0;
  let hasRead = false;
  for (let i = 0; i < cycle.length; i++) {
    const { type } = cycle[i] as Pick<Step, 'type'>;
    hasRead ||= type === 'write-read';
    if (type !== 'read-write') continue;
    if (cycle.at(i - 1)?.type === 'read-write') return 'G2-item';
    antiDependencies++;
  }
  if (antiDependencies === 0) return hasRead ? 'G1c' : 'G0';
  return antiDependencies === 1 ? 'G-single' : 'G-nonadjacent';
}

/** Returns the mildest class of the cycles, since only one of them is certain to exist. */
export function* leastSevereCycleClass(
  cycles: readonly (readonly Step[])[],
  meter: WorkMeter,
): Task<{ readonly name: string; readonly refutes: readonly Level[] }> {
  const classes = new Set<CycleClass>();
  const types = new Set<Step['type']>();
  yield* meter.forEach(cycles.length, HEAVY_STEP_COST, (i) => {
    const cycle = cycles[i] as readonly Step[];
    classes.add(classifyCycle(cycle));
    for (const { type } of cycle) types.add(type);
    meter.steps += 2 * cycle.length;
  });
  const name = CYCLE_ANOMALY_CLASSES.findLast((cycleClass) => classes.has(cycleClass)) ?? 'G0';
  const suffix = cycleSuffixOf(types);
  return { name: name + suffix, refutes: levelsRefutedByCycle(name, suffix) };
}

export function cycleSuffixOf(types: ReadonlySet<Step['type']>): CycleSuffix {
  return types.has('real-time') ? '-realtime' : types.has('session') ? '-process' : '';
}

/** Returns the weakest levels that forbid a class of cycles. */
export function levelsRefutedByCycle(name: CycleClass, suffix: CycleSuffix): readonly Level[] {
  const isMild = name === 'G2-item';
  if (suffix === '-realtime') return [isMild ? 'strict-serializable' : 'strong-snapshot-isolation'];
  if (suffix === '-process') {
    if (name === 'G0' || name === 'G1c') return ['strong-session-read-committed'];
    return [isMild ? 'strong-session-serializable' : 'strong-session-snapshot-isolation'];
  }
  if (name === 'G0') return ['read-uncommitted'];
  if (name === 'G1c') return ['read-committed'];
  return isMild ? ['repeatable-read'] : CONSISTENT_READ_LEVELS;
}

/**
 * The textbook anomalies (Berenson et al. 1995), keyed by their edge types, starting at an
 * anti-dependency, and their number of keys.
 */
const TEXTBOOK_ANOMALY_NAMES: ReadonlyMap<string, string> = new Map([
  ['read-write write-read 2', 'read skew'],
  ['read-write read-write 2', 'write skew'],
  ['read-write write-read read-write write-read 2', 'long fork'],
]);
const TEXTBOOK_CYCLE_EDGES_MAX = 4;

export function textbookAnomalyName(cycle: readonly Step[]): string | undefined {
  if (cycle.length > TEXTBOOK_CYCLE_EDGES_MAX) return undefined;
  const keys = new Set(cycle.map((step) => ('key' in step ? step.key : -1)));
  const types = rotateToAntiDependency(cycle).map(({ type }) => type);
  return TEXTBOOK_ANOMALY_NAMES.get(`${types.join(' ')} ${keys.size}`);
}

/** Rotates a cycle to start at its first anti-dependency, if it has one. */
export function rotateToAntiDependency(cycle: readonly Step[]): readonly Step[] {
  const at = cycle.findIndex(({ type }) => type === 'read-write');
  return at <= 0 ? cycle : cycle.slice(at).concat(cycle.slice(0, at));
}
