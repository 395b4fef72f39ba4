import { NEVER } from '../../../checker/index.ts';
import {
  buildVersionChains,
  computeVersionSpans,
  type CasVersionChains,
  type VersionEventRanks,
} from './chains.ts';
import { eventTimes } from './earlier-reads.ts';
import { MISSING_INDEX, READ_KIND, WRITE_KIND, type EncodedRegisterOperations } from './effects.ts';
import type { Guarantee, ReadGuarantee } from './guarantees.ts';
import { findStaleReads, findOverwritingVersions, type StaleReadEvidence } from './late-reads.ts';
import { findPredecessors, assignSessionIds, type SessionPredecessors } from './session-order.ts';
import { countWriteViolations, findPossiblyInitialReads, findReadViolations } from './sessions.ts';
import { findVersions, type RegisterVersions, INITIAL_VERSION } from './versions.ts';

/** What the linear-time checks establish about one register. Every violation is certain. */
export interface RegisterAnalysis {
  readonly effects: EncodedRegisterOperations;
  /** The timestamp of each event, from `eventTimes`. */
  readonly times: Float64Array | undefined;
  /** Undefined if the effect of an operation depends on the state. */
  readonly versions: RegisterVersions | undefined;
  /** Undefined if there are no versions, or if they have no valid order. */
  readonly chains: CasVersionChains | undefined;
  /** True if the versions describe every operation. Then the absence of a violation is certain too. */
  readonly isExact: boolean;
  /** False if the versions are not linearizable when reads are invoked at these ranks. */
  readonly mayBeLinearizable: (readBegins: Int32Array) => boolean;
  /** False if the versions are not linearizable as recorded. */
  readonly mayBeAtomic: boolean;
  /** False if no order of the writes explains the history, however stale the reads may be. */
  readonly mayHaveOrder: boolean;
  readonly late: readonly StaleReadEvidence[];
  readonly predecessors: Readonly<Record<ReadGuarantee, SessionPredecessors>>;
  /** The rows of the reads that violated each guarantee. */
  readonly violations: Readonly<Record<ReadGuarantee, ReadonlySet<number>>>;
  readonly tested: Readonly<Record<Guarantee, number>>;
  readonly broken: Readonly<Record<Guarantee, number>>;
  /** True if monotonic reads can hold only when the unknown initial value was written again later. */
  readonly needsRepeatedInitial: boolean;
}

const NO_ROWS: ReadonlySet<number> = new Set();

const NO_VIOLATIONS: Pick<
  RegisterAnalysis,
  'late' | 'violations' | 'broken' | 'needsRepeatedInitial'
> = {
  late: [],
  violations: { readYourWrites: NO_ROWS, monotonicReads: NO_ROWS },
  broken: { readYourWrites: 0, monotonicReads: 0, monotonicWrites: 0, writesFollowReads: 0 },
  needsRepeatedInitial: false,
};

/** @param failed - the ids of the values that failed writes attempted */
export function analyzeRegister(
  effects: EncodedRegisterOperations,
  failed: ReadonlySet<number> | undefined,
): RegisterAnalysis {
  const { table } = effects;
  const times = eventTimes(table);
  const sessions = assignSessionIds(table);
  const predecessors = {
    readYourWrites: findPredecessors(effects, sessions, WRITE_KIND),
    monotonicReads: findPredecessors(effects, sessions, READ_KIND),
  };
  const versions = effects.dependsOnState ? undefined : findVersions(effects, failed);
  const swaps = countConfirmedCasOps(effects, versions);
  const tested = {
    readYourWrites: predecessors.readYourWrites.reads,
    monotonicReads: predecessors.monotonicReads.reads,
    monotonicWrites: swaps,
    writesFollowReads: swaps,
  };
  const common = { effects, times, versions, predecessors, tested, ...NO_VIOLATIONS };
  if (versions === undefined) {
    const unknown = { mayBeLinearizable: () => true, mayBeAtomic: true, mayHaveOrder: true };
    return { ...common, ...unknown, chains: undefined, isExact: false };
  }
  const linked = versions.hasImpossibleValue ? undefined : buildVersionChains(versions);
  const spans = computeVersionSpans(versions);
  const mayBeLinearizable = (readBegins: Int32Array): boolean =>
    linked !== undefined && isLinearizableByZones(linked, spans, readBegins);
  const mayBeAtomic = mayBeLinearizable(table.invoke);
  const mayHaveOrder = mayBeAtomic || mayBeLinearizable(new Int32Array(table.size));
  const chains = mayHaveOrder ? linked : undefined;
  const overwriters = findOverwritingVersions(versions);
  const isExact = versionsCoverAllConstraints(versions, overwriters);
  const register = { ...common, chains, isExact, mayBeLinearizable, mayBeAtomic, mayHaveOrder };
  if (mayBeAtomic && !hasSessionOnlyOrdering(register)) return register;
  return {
    ...register,
    late: findStaleReads(versions, overwriters, times),
    ...findSessionViolations(register, versions, sessions),
  };
}

/** Whether a session orders operations that real time does not, so that atomicity proves no guarantee. */
export function hasSessionOnlyOrdering({
  predecessors,
}: Pick<RegisterAnalysis, 'predecessors'>): boolean {
  return predecessors.readYourWrites.hasTies || predecessors.monotonicReads.hasTies;
}

/** Counts the compare-and-set operations that certainly took effect. */
function countConfirmedCasOps(
  { table, kind, expected }: EncodedRegisterOperations,
  versions: RegisterVersions | undefined,
): number {
  let swaps = 0;
  for (let row = 0; row < table.size; row++) {
    if (kind[row] !== WRITE_KIND || expected[row] === MISSING_INDEX) continue;
    const shownAt = versions?.confirmedAt[versions.of[row] as number] ?? table.return[row];
    if (shownAt !== NEVER) swaps++;
  }
  return swaps;
}

function findSessionViolations(
  { effects, chains, predecessors }: Pick<RegisterAnalysis, 'effects' | 'chains' | 'predecessors'>,
  versions: RegisterVersions,
  sessions: Int32Array,
): Pick<RegisterAnalysis, 'violations' | 'broken' | 'needsRepeatedInitial'> {
  const ownWrites = findReadViolations(versions, predecessors.readYourWrites, { chains });
  const apparent = findReadViolations(versions, predecessors.monotonicReads, { chains });
  const monotonic =
    apparent.isBroken && effects.initial === MISSING_INDEX
      ? findReadViolations(versions, predecessors.monotonicReads, {
          chains,
          ignored: findPossiblyInitialReads(effects, predecessors.monotonicReads),
        })
      : apparent;
  return {
    violations: { readYourWrites: ownWrites.rows, monotonicReads: monotonic.rows },
    broken: {
      ...NO_VIOLATIONS.broken,
      // A valid write order satisfies both monotonic writes and writes follow reads.
      ...(chains === undefined ? countWriteViolations(versions, sessions) : {}),
      readYourWrites: Math.max(ownWrites.rows.size, Number(ownWrites.isBroken)),
      monotonicReads: Math.max(monotonic.rows.size, Number(monotonic.isBroken)),
    },
    needsRepeatedInitial: apparent.isBroken && !monotonic.isBroken,
  };
}

/**
 * Whether the versions capture every constraint of a register's history. If so, the measures
 * derived from them are exact; otherwise they are lower bounds.
 *
 * A compare-and-set that failed to find version `v` requires that `v` was not current at some
 * instant during it. Every order satisfies this if the write of `v` was invoked later, or may not
 * have taken effect, or if `v` was certainly overwritten before the compare-and-set ended.
 */
function versionsCoverAllConstraints(versions: RegisterVersions, overwriters: Int32Array): boolean {
  const { table, notFound, writer, confirmedAt, isWhole } = versions;
  if (!isWhole) return false;
  return notFound.every(({ row, version }) => {
    const write = writer[version] as number;
    if (write > row || confirmedAt[version] === NEVER) return true;
    const by = overwriters[version] as number;
    return by !== MISSING_INDEX && (confirmedAt[by] as number) < (table.return[row] as number);
  });
}

/**
 * Decides linearizability of a register with unique values in one pass (Gibbons & Korach 1997,
 * extended to compare-and-set; the proof is in `checker/engines/zones.ts`).
 *
 * Within a chain, no operation may end before an operation on an earlier version begins. Each chain
 * has a zone between its first completion `f` and its last invocation `s`. If `f < s` the zone is
 * *forward*: the register held that chain throughout. Forward zones must not overlap or contain
 * another zone.
 *
 * @param readBegins - per row: the rank at which a read counts as invoked; ascending
 */
function isLinearizableByZones(
  chains: CasVersionChains,
  spans: VersionEventRanks,
  readBegins: Int32Array,
): boolean {
  const { order, starts } = chains;
  const { writeBegins, firstEnds, lastReads } = spans;
  const zones = starts.length - 1;
  const ends = new Float64Array(zones);
  const begins = new Float64Array(zones);
  for (let chain = 0; chain < zones; chain++) {
    let firstEnd = Infinity;
    let lastBegin = -Infinity;
    const stop = starts[chain + 1] as number;
    for (let at = starts[chain] as number; at < stop; at++) {
      const version = order[at] as number;
      const end = firstEnds[version] as number;
      if (version !== INITIAL_VERSION && end < lastBegin) return false;
      const read = lastReads[version] as number;
      const readBegin = read === MISSING_INDEX ? -Infinity : (readBegins[read] as number);
      firstEnd = Math.min(firstEnd, end);
      lastBegin = Math.max(lastBegin, writeBegins[version] as number, readBegin);
    }
    ends[chain] = firstEnd;
    begins[chain] = lastBegin;
  }
  return areZonesCompatible(ends, begins);
}

/** Whether no zones conflict, given each zone's `f` (ascending) in `ends` and `s` in `begins`. */
function areZonesCompatible(ends: Float64Array, begins: Float64Array): boolean {
  // The forward zones so far are disjoint, so only the last one can reach the next zone.
  let heldFrom = -Infinity;
  let heldUntil = -Infinity;
  for (let zone = 0; zone < ends.length; zone++) {
    const end = ends[zone] as number;
    const begin = begins[zone] as number;
    if (end < begin) {
      if (end < heldUntil) return false;
      heldFrom = end;
      heldUntil = begin;
    } else if (heldFrom < begin && end < heldUntil) {
      return false;
    }
  }
  return true;
}
