import type { Step } from './anomaly.ts';
import type { Level } from './levels.ts';
import { HEAVY, type Meter, type Task } from './task.ts';

/** The classes of cycles, the most severe first (Adya 1999, with additional names from Elle). */
const CLASSES = ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'] as const;
export type CycleClass = (typeof CLASSES)[number];

/** Orders anomalies of one level: G1a and G1b, then other acyclic anomalies, then cycles. */
export function mildnessOf(name: string): number {
  if (name === 'G1a' || name === 'G1b') return -2;
  return CLASSES.findIndex((its) => name.startsWith(its));
}

export function classOf(cycle: readonly Step[]): CycleClass {
  let missed = 0;
  let hasRead = false;
  for (let i = 0; i < cycle.length; i++) {
    const { type } = cycle[i] as Step;
    hasRead ||= type === 'write-read';
    if (type !== 'read-write') continue;
    if (cycle.at(i - 1)?.type === 'read-write') return 'G2-item';
    missed++;
  }
  if (missed === 0) return hasRead ? 'G1c' : 'G0';
  return missed === 1 ? 'G-single' : 'G-nonadjacent';
}

/** Returns the mildest class of the cycles, since only one of them is certain to exist. */
export function* classify(
  cycles: readonly (readonly Step[])[],
  meter: Meter,
): Task<{ readonly name: string; readonly refutes: readonly Level[] }> {
  const classes = new Set<CycleClass>();
  const types = new Set<Step['type']>();
  yield* meter.each(cycles.length, HEAVY, (i) => {
    const cycle = cycles[i] as readonly Step[];
    classes.add(classOf(cycle));
    for (const { type } of cycle) types.add(type);
    meter.steps += 2 * cycle.length;
  });
  const name = CLASSES.findLast((its) => classes.has(its)) ?? 'G0';
  const isMild = name === 'G2-item';
  if (types.has('real-time')) {
    const level = isMild ? 'strict-serializable' : 'strong-snapshot-isolation';
    return { name: `${name}-realtime`, refutes: [level] };
  }
  if (types.has('session')) {
    const level = isMild ? 'strong-session-serializable' : 'strong-session-snapshot-isolation';
    return { name: `${name}-process`, refutes: [level] };
  }
  if (name === 'G0') return { name, refutes: ['read-uncommitted'] };
  if (name === 'G1c') return { name, refutes: ['read-committed'] };
  return {
    name,
    refutes: isMild ? ['repeatable-read'] : ['snapshot-isolation', 'repeatable-read'],
  };
}

/**
 * The textbook anomalies (Berenson et al. 1995), keyed by their edge types, starting at an
 * anti-dependency, and their number of keys.
 */
const EVERYDAY_NAMES: ReadonlyMap<string, string> = new Map([
  ['read-write write-read 2', 'read skew'],
  ['read-write read-write 2', 'write skew'],
  ['read-write write-read read-write write-read 2', 'long fork'],
]);
const EVERYDAY_EDGES_MAX = 4;

export function everydayName(cycle: readonly Step[]): string | undefined {
  if (cycle.length > EVERYDAY_EDGES_MAX) return undefined;
  const keys = new Set(cycle.map((step) => ('key' in step ? step.key : -1)));
  const types = fromMissed(cycle).map(({ type }) => type);
  return EVERYDAY_NAMES.get(`${types.join(' ')} ${keys.size}`);
}

/** Rotates a cycle to start at its first anti-dependency, if it has one. */
export function fromMissed(cycle: readonly Step[]): readonly Step[] {
  const at = cycle.findIndex(({ type }) => type === 'read-write');
  return at <= 0 ? cycle : cycle.slice(at).concat(cycle.slice(0, at));
}
