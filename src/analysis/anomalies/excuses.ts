import { ANOMALY_KINDS, type AnomalyKind, type Weakness } from '../../contracts/anomaly.ts';
import type { FaultIdentity } from '../../contracts/fault-record.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import type { KnownViolationsReport, KnownViolationEntry } from '../../results/expectations.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { summarizeDiagnoses } from './diagnosis/summarize.ts';
import type { ViolationGroup } from './violation.ts';

export type FaultDescription = Pick<FaultIdentity, 'kind' | 'shape' | 'effects' | 'countsAs'>;

/** The facts of a run that determine whether an excuse applies to a violation. */
export interface ExpectedViolationContext {
  readonly verdict: Pick<JudgeVerdict, 'failures' | 'transactions'> | undefined;
  readonly faults: readonly FaultDescription[];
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

function allowsAnomalyKind(
  allowed: readonly AnomalyKind[],
  { kind, suspectedKind, isLossRefuted = false }: ViolationGroup,
): boolean {
  const applicable = allowed.filter((each) => !isLossRefuted || each !== 'lost-write');
  return applicable.some(
    (each) =>
      each === kind ||
      each === suspectedKind ||
      IMPLIED_ANOMALY_KINDS[each]?.includes(kind) === true,
  );
}

/** Whether one of the `wanted` faults (`kill`, `kill:all`, or an effect) was injected. */
export function wasFaultInjected(
  wanted: readonly string[] | undefined,
  faults: readonly FaultDescription[],
): boolean {
  if (wanted === undefined) return true;
  return faults.some(({ kind, shape, effects, countsAs = kind }) =>
    [kind, `${kind}:${shape}`, countsAs, countsAs.replace(/:.*/, ''), ...effects].some((name) =>
      wanted.includes(name),
    ),
  );
}

/** The limits of an `--expect` entry or of a documented weakness. Without `allows`, any kind fits. */
type Excuse = Pick<KnownViolationEntry, 'key' | 'f' | 'invariant'> &
  Omit<Weakness, 'allows' | 'note'> & { readonly allows: readonly AnomalyKind[] | undefined };

/** Whether an `--expect` entry matches the violation, regardless of the entry's expiry date. */
export function matchesKnownViolation(
  entry: KnownViolationEntry,
  violation: ViolationGroup,
  context: ExpectedViolationContext,
): boolean {
  return coversViolation({ ...entry, allows: entry.kinds }, violation, context);
}

/** Whether the events that the excuse requires occurred at a time that can explain the violation. */
function hasCause(
  {
    allows,
    faults,
    needsOldLeader = false,
    needs = needsOldLeader ? 'leader-change' : undefined,
  }: Excuse,
  violation: ViolationGroup,
  injected: readonly FaultDescription[],
): boolean {
  const { precedingFaults, recoveredFaults = [], unmetConditions = [] } = violation;
  // A restart cannot lose a write that began after the recovery, but a restarted replica may still lag.
  const isLoss = isAllowedOnlyAsLoss(allows, violation);
  const causes = injected
    .slice(0, precedingFaults)
    .filter((_, i) => !isLoss || !recoveredFaults.includes(i));
  return (
    wasFaultInjected(faults, causes) &&
    (needs === undefined || !unmetConditions.includes(needs)) &&
    !(needsOldLeader && violation.followsLeaderKill === true)
  );
}

function isAllowedOnlyAsLoss(allows: Excuse['allows'], violation: ViolationGroup): boolean {
  if (allows === undefined) return violation.kind === 'lost-write';
  const others = allows.filter((kind) => kind !== 'lost-write' && kind !== 'lost-update');
  return allows.includes('lost-write') && !allowsAnomalyKind(others, violation);
}

function coversViolation(
  excuse: Excuse,
  violation: ViolationGroup,
  { verdict, faults }: ExpectedViolationContext,
): boolean {
  const { key = violation.key, f, allows, invariant = violation.invariant } = excuse;
  if (key !== violation.key || invariant !== violation.invariant) return false;
  if (!hasCause(excuse, violation, faults)) return false;
  if (allows !== undefined) {
    return allowsAnomalyKind(allows, violation) && (f === undefined || f === violation.f);
  }
  if (violation.kind === 'value-never-written') return false;
  if (f === undefined) return true;
  // Without kinds, `f` names the first violation of a key, and the entry covers the whole key.
  const failure = verdict?.failures.find((each) => each.key === violation.key);
  return failure ? failure.couldNotPlace.f === f : violation.key === null && violation.f === f;
}

interface ExcuseContext extends ExpectedViolationContext {
  readonly expectations: KnownViolationsReport | null | undefined;
  readonly weaknesses: readonly Weakness[];
}

function findExcuse(
  violation: ViolationGroup,
  context: ExcuseContext,
): Pick<AnomalyKindTally, 'excusedBy' | 'excuse'> {
  const entry = context.expectations?.entries.find(
    ({ isExpired, expectation }) =>
      !isExpired && matchesKnownViolation(expectation, violation, context),
  );
  if (entry !== undefined) return { excusedBy: 'expectation', excuse: entry.expectation.reason };
  const weakness = context.weaknesses.find((one) => coversViolation(one, violation, context));
  return weakness === undefined
    ? { excusedBy: null }
    : { excusedBy: 'promise', excuse: weakness.note };
}

/** Sums the violations by kind and excuse, the most serious kind first. */
export function summarizeViolations(
  violations: readonly ViolationGroup[],
  context: ExcuseContext,
): readonly AnomalyKindTally[] {
  const sums = new Map<string, AnomalyKindTally>();
  for (const violation of violations) {
    const { kind, count, explanation } = violation;
    const excuse = findExcuse(violation, context);
    const id = `${kind} ${excuse.excusedBy}`;
    const sum = sums.get(id) ?? { kind, count: 0, explanation, ...excuse };
    sums.set(id, { ...sum, count: sum.count + count });
  }
  const rank = ({ kind, excusedBy }: AnomalyKindTally): number =>
    2 * ANOMALY_KINDS.indexOf(kind) + Number(excusedBy !== null);
  return [...sums.values()].toSorted((a, b) => rank(a) - rank(b));
}

/** Groups the violations both by kind and by diagnosis. */
export function summarizeByKindAndDiagnosis(
  violations: readonly ViolationGroup[],
  context: ExcuseContext,
): { readonly anomalies: readonly AnomalyKindTally[]; readonly diagnoses: readonly Diagnosis[] } {
  return {
    anomalies: summarizeViolations(violations, context),
    diagnoses: summarizeDiagnoses(
      violations,
      (each) => findExcuse(each, context).excusedBy !== null,
    ),
  };
}
