import type { Step } from './anomaly.ts';
import type { Level } from './levels.ts';

/** Classes of cycles, the worst first (Adya 1999; the further names are Elle's). */
const CLASSES = ['G0', 'G1c', 'G-single', 'G-nonadjacent', 'G2-item'] as const;
export type CycleClass = (typeof CLASSES)[number];

/** Orders anomalies that break the same level: G1a and G1b, other anomalies without a cycle, cycles. */
export function mildnessOf(name: string): number {
  if (name === 'G1a' || name === 'G1b') return -2;
  return CLASSES.findIndex((its) => name.startsWith(its));
}

function classOf(cycle: readonly Step[]): CycleClass {
  const isMissed = cycle.map(({ type }) => type === 'read-write');
  const missed = isMissed.filter(Boolean).length;
  if (missed === 0) return cycle.some(({ type }) => type === 'write-read') ? 'G1c' : 'G0';
  if (missed === 1) return 'G-single';
  return isMissed.some((its, i) => its && isMissed.at(i - 1)) ? 'G2-item' : 'G-nonadjacent';
}

/**
 * Names the anomaly of a history that has at least one of these cycles. Which one is unknown, so
 * the mildest counts.
 */
export function classify(cycles: readonly (readonly Step[])[]): {
  readonly name: string;
  readonly refutes: readonly Level[];
} {
  const classes = new Set(cycles.map(classOf));
  const name = CLASSES.findLast((its) => classes.has(its)) ?? 'G0';
  const types = new Set(cycles.flat().map(({ type }) => type));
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

/** The textbook cycles (Berenson et al. 1995), from an anti-dependency on, and their number of keys. */
const EVERYDAY_NAMES: ReadonlyMap<string, string> = new Map([
  ['read-write write-read 2', 'read skew'],
  ['read-write read-write 2', 'write skew'],
  ['read-write write-read read-write write-read 2', 'long fork'],
]);

export function everydayName(cycle: readonly Step[]): string | undefined {
  const keys = new Set(cycle.map((step) => ('key' in step ? step.key : -1)));
  const types = fromMissed(cycle).map(({ type }) => type);
  return EVERYDAY_NAMES.get(`${types.join(' ')} ${keys.size}`);
}

/** The same cycle, beginning with its first anti-dependency if it has one. */
export function fromMissed(cycle: readonly Step[]): readonly Step[] {
  const at = cycle.findIndex(({ type }) => type === 'read-write');
  return at <= 0 ? cycle : [...cycle.slice(at), ...cycle.slice(0, at)];
}
