import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE, WRITE_READ, WRITE_WRITE } from './edges.ts';

/** The isolation levels. Each is listed after the levels that it implies. */
export const LEVELS = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-snapshot-isolation',
  'strong-session-serializable',
  'strong-snapshot-isolation',
  'strict-serializable',
] as const;

export type Level = (typeof LEVELS)[number];

/** The weakest levels at which a transaction reads from a single state of the database. */
export const CONSISTENT_READ_LEVELS: readonly Level[] = ['snapshot-isolation', 'repeatable-read'];

/** The definition of an isolation level by the dependency cycles that it forbids. */
interface IsolationLevelRule {
  /** The levels that this level directly implies. */
  readonly includes: readonly Level[];
  /** A bit mask of the edge kinds that must not form a cycle. */
  readonly edges: number;
  /**
   * If true, only cycles without two adjacent anti-dependencies are forbidden. This characterizes
   * snapshot isolation (Cerone and Gotsman 2018, Analysing snapshot isolation, theorem 10).
   */
  readonly usesSnapshots?: boolean;
}

export const DATA_DEPENDENCY_EDGES: number = WRITE_WRITE | WRITE_READ | READ_WRITE;

/** There are no predicate reads, so repeatable read (Adya's PL-2.99) implies serializability. */
export const ISOLATION_LEVEL_RULES: Readonly<Record<Level, IsolationLevelRule>> = {
  'read-uncommitted': { includes: [], edges: WRITE_WRITE },
  'read-committed': { includes: ['read-uncommitted'], edges: WRITE_WRITE | WRITE_READ },
  'snapshot-isolation': {
    includes: ['read-committed'],
    edges: DATA_DEPENDENCY_EDGES,
    usesSnapshots: true,
  },
  'repeatable-read': { includes: ['read-committed'], edges: DATA_DEPENDENCY_EDGES },
  serializable: {
    includes: ['repeatable-read', 'snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES,
  },
  'strong-session-snapshot-isolation': {
    includes: ['snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES | SESSION_EDGE,
    usesSnapshots: true,
  },
  'strong-session-serializable': {
    includes: ['serializable', 'strong-session-snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES | SESSION_EDGE,
  },
  'strong-snapshot-isolation': {
    includes: ['strong-session-snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES | SESSION_EDGE | REAL_TIME_EDGE,
    usesSnapshots: true,
  },
  'strict-serializable': {
    includes: ['strong-session-serializable', 'strong-snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES | SESSION_EDGE | REAL_TIME_EDGE,
  },
};

export function needsRealTime(level: Level): boolean {
  return (ISOLATION_LEVEL_RULES[level].edges & REAL_TIME_EDGE) !== 0;
}

/** Returns true if `level` equals or implies `weaker`. */
export function impliesLevel(level: Level, weaker: Level): boolean {
  return (
    level === weaker ||
    ISOLATION_LEVEL_RULES[level].includes.some((next) => impliesLevel(next, weaker))
  );
}
