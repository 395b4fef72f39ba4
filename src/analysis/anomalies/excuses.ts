import { lookUpNemesis } from '../../../nemesis/index.ts';
import { allowsLoss, type Permission } from '../../contracts/allowance.ts';
import { ANOMALY_KINDS, type AnomalyKind, type Weakness } from '../../contracts/anomaly.ts';
import type { FaultIdentity } from '../../contracts/fault-record.ts';
import type { AnomalyKindTally } from '../../results/anomalies.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import type { KnownViolationsReport } from '../../results/expectations.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { summarizeDiagnoses } from './diagnosis/summarize.ts';
import type { Declaration, ViolationGroup } from './violation.ts';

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
  { kind, suspectedKind }: ViolationGroup,
): boolean {
  return allowed.some(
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
  return faults.some(({ kind, shape, effects, countsAs = kind }) => {
    const kinds = [kind, ...(lookUpNemesis({ kind, shape })?.combines ?? [])];
    const shapes = kinds.map((one) => `${one}:${shape}`);
    const names = [...kinds, ...shapes, countsAs, countsAs.replace(/:.*/, ''), ...effects];
    return names.some((name) => wanted.includes(name));
  });
}

/** An `--expect` entry, a weakness or a `weaker` promise. */
export interface Excuse extends Permission {
  readonly declaration: Declaration;
}

export function toExcuse(declaration: Declaration): Excuse {
  if ('reason' in declaration) {
    const { kinds: allows, reason: note } = declaration;
    return { ...declaration, source: 'expectation', declaration, allows, note };
  }
  const { needsOldLeader, needs = needsOldLeader === true ? 'leader-change' : undefined } =
    declaration;
  return { ...declaration, source: 'promise', declaration, needs };
}

export interface ExcuseContext extends ExpectedViolationContext {
  readonly expectations: Pick<KnownViolationsReport, 'entries'> | null | undefined;
  readonly weaknesses: readonly Weakness[];
}

/** Lists the entries that have not expired, and then the weaknesses. */
export function listExcuses({
  expectations,
  weaknesses,
}: Pick<ExcuseContext, 'expectations' | 'weaknesses'>): readonly Excuse[] {
  const entries = expectations?.entries.flatMap((one) => (one.isExpired ? [] : one.expectation));
  return [...(entries ?? []), ...weaknesses].map(toExcuse);
}

/** Whether the violation has the key, the invariant and the function that the excuse names. */
export function isInScope(
  excuse: Excuse,
  violation: ViolationGroup,
  { verdict }: ExpectedViolationContext,
): boolean {
  const { key = violation.key, f, allows, invariant = violation.invariant } = excuse;
  if (key !== violation.key || invariant !== violation.invariant) return false;
  if (f === undefined || allows !== undefined) return f === undefined || f === violation.f;
  // Without kinds, `f` names the first violation of a key, and the entry covers the whole key.
  const failure = verdict?.failures.find((each) => each.key === violation.key);
  return failure ? failure.couldNotPlace.f === f : violation.key === null && violation.f === f;
}

/** Beside `lost-write`, these kinds name the consequences of the loss. */
const KINDS_OF_LOSS: ReadonlySet<AnomalyKind> = new Set([
  'lost-write',
  'lost-update',
  'dirty-read',
  'duplicate',
  'two-holders',
  'stale-or-lost',
  'other',
]);

/** The rule by kind. It leaves a loss with `faults` or `needs` to the check of the weakened history. */
export function coversByKind(
  excuse: Excuse,
  violation: ViolationGroup,
  context: ExpectedViolationContext,
): boolean {
  const { allows, faults, needs } = excuse;
  if (!mayCover(excuse, violation, context)) return false;
  if (!allowsLoss(excuse) || (faults ?? needs) === undefined) return true;
  if (allows === undefined) return (violation.suspectedKind ?? violation.kind) !== 'lost-write';
  const others = allows.filter((kind) => !KINDS_OF_LOSS.has(kind));
  return allowsAnomalyKind(others, violation);
}

/** Whether the excuse names the kind, and its events occurred at a time that can explain the violation. */
export function mayCover(
  excuse: Excuse,
  violation: ViolationGroup,
  context: ExpectedViolationContext,
): boolean {
  const { allows, faults, needs, needsOldLeader = false } = excuse;
  const { kind, precedingFaults, unmetConditions = [], followsLeaderKill = false } = violation;
  return (
    isInScope(excuse, violation, context) &&
    (allows ? allowsAnomalyKind(allows, violation) : kind !== 'value-never-written') &&
    wasFaultInjected(faults, context.faults.slice(0, precedingFaults)) &&
    (needs === undefined || !unmetConditions.includes(needs)) &&
    !(needsOldLeader && followsLeaderKill)
  );
}

/** A violation counts as expected only if it needs no weakness. */
export function findExcuse(
  violation: ViolationGroup,
  context: ExcuseContext,
): Pick<AnomalyKindTally, 'excusedBy' | 'excuse'> {
  const needed = violation.explainedBy?.map(toExcuse) ?? [];
  const excuse =
    needed.find(({ source }) => source === 'promise') ??
    needed[0] ??
    listExcuses(context).find((one) => coversByKind(one, violation, context));
  return excuse ? { excusedBy: excuse.source, excuse: excuse.note } : { excusedBy: null };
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
