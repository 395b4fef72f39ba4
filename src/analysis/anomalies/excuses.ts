import { ANOMALY_KINDS, type AnomalyKind, type Weakness } from '../../contracts/anomaly.ts';
import type { FaultIdentity } from '../../contracts/fault-record.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import type { KnownViolationsReport, KnownViolationEntry } from '../../results/expectations.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import type { ViolationGroup } from './violation.ts';

export type FaultKindAndShape = Pick<FaultIdentity, 'kind' | 'shape'>;

/** The facts of a run that determine whether an excuse applies to a violation. */
export interface ExpectedViolationContext {
  readonly verdict: Pick<JudgeVerdict, 'failures' | 'transactions'> | undefined;
  readonly faults: readonly FaultKindAndShape[];
}

/**
 * The additional anomaly kinds that an excuse covers. A missed write that is overwritten before any
 * read observes it is indistinguishable from a lost write, and the update after a lost write acts
 * on the old version.
 */
const IMPLIED_ANOMALY_KINDS: Partial<Record<AnomalyKind, readonly AnomalyKind[]>> = {
  'stale-read': ['stale-or-lost'],
  'lost-write': ['stale-or-lost', 'lost-update'],
};

function allowsAnomalyKind(allowed: readonly AnomalyKind[], kind: AnomalyKind): boolean {
  return allowed.some(
    (each) => each === kind || IMPLIED_ANOMALY_KINDS[each]?.includes(kind) === true,
  );
}

/** Whether one of the `wanted` faults (`kill`, or with a shape, `kill:all`) was injected. */
export function wasFaultInjected(
  wanted: readonly string[] | undefined,
  faults: readonly FaultKindAndShape[],
): boolean {
  if (wanted === undefined) return true;
  return faults.some(
    ({ kind, shape }) => wanted.includes(kind) || wanted.includes(`${kind}:${shape}`),
  );
}

/** Whether an `--expect` entry matches the violation, regardless of the entry's expiry date. */
export function matchesKnownViolation(
  entry: KnownViolationEntry,
  violation: ViolationGroup,
  { verdict, faults }: ExpectedViolationContext,
): boolean {
  const { key, f, kinds } = entry;
  if (!wasFaultInjected(entry.faults, faults) || (key !== undefined && key !== violation.key))
    return false;
  if (kinds !== undefined) {
    return allowsAnomalyKind(kinds, violation.kind) && (f === undefined || f === violation.f);
  }
  if (violation.kind === 'value-never-written') return false;
  if (f === undefined) return true;
  // Without kinds, `f` names the first violation of a key, and the entry covers the whole key.
  if (verdict?.transactions !== undefined) return f === 'txn';
  return verdict?.failures.find((each) => each.key === violation.key)?.couldNotPlace.f === f;
}

/** Sums the violations by kind and excuse, the most serious kind first. */
export function summarizeViolations(
  violations: readonly ViolationGroup[],
  context: ExpectedViolationContext & {
    readonly expectations: KnownViolationsReport | null | undefined;
    readonly weaknesses: readonly Weakness[];
  },
): readonly AnomalyKindTally[] {
  const entries = (context.expectations?.entries ?? [])
    .filter(({ isExpired }) => !isExpired)
    .map(({ expectation }) => expectation);
  const weaknesses = context.weaknesses.filter(({ faults }) =>
    wasFaultInjected(faults, context.faults),
  );
  const sums = new Map<string, AnomalyKindTally>();
  for (const violation of violations) {
    const { kind, count, explanation } = violation;
    const entry = entries.find((each) => matchesKnownViolation(each, violation, context));
    const weakness = weaknesses.find(
      ({ allows, needsOldLeader }) =>
        allowsAnomalyKind(allows, kind) &&
        !(needsOldLeader === true && violation.followsLeaderKill === true),
    );
    const excusedBy = entry ? 'expectation' : weakness ? 'promise' : null;
    const excuse = entry?.reason ?? weakness?.note;
    const id = `${kind} ${excusedBy}`;
    const sum = sums.get(id) ?? {
      kind,
      count: 0,
      explanation,
      excusedBy,
      ...(excuse === undefined ? {} : { excuse }),
    };
    sums.set(id, { ...sum, count: sum.count + count });
  }
  const rank = ({ kind, excusedBy }: AnomalyKindTally): number =>
    2 * ANOMALY_KINDS.indexOf(kind) + Number(excusedBy !== null);
  return [...sums.values()].toSorted((a, b) => rank(a) - rank(b));
}
