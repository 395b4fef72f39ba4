import { READ_WRITE, REAL_TIME_EDGE, SESSION_EDGE, WRITE_READ, WRITE_WRITE } from './edges.ts';

/** The isolation levels. Each is listed after the levels that it implies. */
export const LEVELS = [
  'read-uncommitted',
  'read-committed',
  'strong-session-read-committed',
  'monotonic-atomic-view',
  'strong-session-monotonic-atomic-view',
  'read-atomic',
  'causal',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-snapshot-isolation',
  'strong-session-serializable',
  'strong-snapshot-isolation',
  'strict-serializable',
] as const;

export type Level = (typeof LEVELS)[number];

/** The levels that a check decides and reports only if one of them is requested. */
export const OPTIONAL_LEVELS = [
  'strong-session-read-committed',
  'monotonic-atomic-view',
  'strong-session-monotonic-atomic-view',
  'read-atomic',
  'causal',
] as const;

export type DefaultLevel = Exclude<Level, (typeof OPTIONAL_LEVELS)[number]>;

/** The levels that every check decides and reports. */
export const DEFAULT_LEVELS: readonly DefaultLevel[] = LEVELS.filter(isDefaultLevel);

/** A value for each level that a check reports. */
export type ByLevel<T> = Readonly<Record<DefaultLevel, T> & Partial<Record<Level, T>>>;

function isDefaultLevel(level: Level): level is DefaultLevel {
  return !OPTIONAL_LEVELS.some((optional) => optional === level);
}

export function reportedLevels(requested: Level | undefined): readonly Level[] {
  return requested === undefined || isDefaultLevel(requested) ? DEFAULT_LEVELS : LEVELS;
}

/** The weakest levels at which a transaction reads from a single state of the database. */
export const CONSISTENT_READ_LEVELS: readonly Level[] = ['snapshot-isolation', 'repeatable-read'];

/** The weakest levels at which a key does not change between two reads of a transaction. */
export const STABLE_READ_LEVELS: readonly Level[] = ['read-atomic', ...CONSISTENT_READ_LEVELS];

/**
 * The transactions that are visible to a read. The read must return the write of each visible
 * transaction to its key, or a newer one (Biswas and Enea 2019, On the complexity of checking
 * transactional consistency, figure 2).
 *
 * - `earlier-reads`: those from which earlier reads of the same transaction have read.
 * - `direct`: those from which its transaction reads, and the earlier ones of its session.
 * - `transitive`: the directly visible ones, and all that are visible to those.
 */
export type Visibility = 'earlier-reads' | 'direct' | 'transitive';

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
  /** If present, the order of the writes must also keep each read from missing a visible write. */
  readonly visibility?: Visibility;
}

const COMMIT_ORDER_EDGES = WRITE_WRITE | WRITE_READ;
export const DATA_DEPENDENCY_EDGES: number = WRITE_WRITE | WRITE_READ | READ_WRITE;

/** Repeatable read (Adya's PL-2.99) differs from serializability only in its range reads. */
export const ISOLATION_LEVEL_RULES: Readonly<Record<Level, IsolationLevelRule>> = {
  'read-uncommitted': { includes: [], edges: WRITE_WRITE },
  'read-committed': { includes: ['read-uncommitted'], edges: COMMIT_ORDER_EDGES },
  'strong-session-read-committed': {
    includes: ['read-committed'],
    edges: COMMIT_ORDER_EDGES | SESSION_EDGE,
  },
  'monotonic-atomic-view': {
    includes: ['read-committed'],
    edges: COMMIT_ORDER_EDGES,
    visibility: 'earlier-reads',
  },
  'strong-session-monotonic-atomic-view': {
    includes: ['monotonic-atomic-view', 'strong-session-read-committed'],
    edges: COMMIT_ORDER_EDGES | SESSION_EDGE,
    visibility: 'earlier-reads',
  },
  'read-atomic': {
    includes: ['strong-session-monotonic-atomic-view'],
    edges: COMMIT_ORDER_EDGES | SESSION_EDGE,
    visibility: 'direct',
  },
  causal: {
    includes: ['read-atomic'],
    edges: COMMIT_ORDER_EDGES | SESSION_EDGE,
    visibility: 'transitive',
  },
  'snapshot-isolation': {
    includes: ['monotonic-atomic-view'],
    edges: DATA_DEPENDENCY_EDGES,
    usesSnapshots: true,
  },
  'repeatable-read': { includes: ['monotonic-atomic-view'], edges: DATA_DEPENDENCY_EDGES },
  serializable: {
    includes: ['repeatable-read', 'snapshot-isolation'],
    edges: DATA_DEPENDENCY_EDGES,
  },
  'strong-session-snapshot-isolation': {
    includes: ['snapshot-isolation', 'causal'],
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

/** Returns the levels that no other of these levels implies. */
export function strongestLevels(levels: readonly Level[]): readonly Level[] {
  return levels.filter(
    (level) => !levels.some((other) => other !== level && impliesLevel(other, level)),
  );
}

/** Returns the weakest of the `candidates` that imply one of the `refuted` levels. */
export function weakestRefutedLevels(
  refuted: readonly Level[],
  candidates: readonly Level[],
): readonly Level[] {
  const all = candidates.filter((level) => refuted.some((other) => impliesLevel(level, other)));
  return all.filter((level) => !all.some((other) => other !== level && impliesLevel(level, other)));
}
