import { ANOMALY_KINDS, type AnomalyKind } from '../../../contracts/anomaly.ts';
import type { Diagnosis, DiagnosisName } from '../../../results/diagnosis.ts';
import type { ViolationGroup } from '../violation.ts';
import { DIAGNOSIS_TEXTS, UNDIAGNOSED_TITLES } from './catalog.ts';
import { stateLossInterval } from './facts.ts';
import { type DiagnosisTally, mergeTallies } from './tally.ts';

interface ClassifiedTally {
  readonly kind: AnomalyKind;
  readonly isExcused: boolean;
  readonly tally: DiagnosisTally;
}

/**
 * Groups the violations of a run by diagnosis. Violations that fail the run come first, then the
 * most serious kind, and then the most frequent pattern.
 */
export function summarizeDiagnoses(
  violations: readonly ViolationGroup[],
  isExcused: (violation: ViolationGroup) => boolean,
): readonly Diagnosis[] {
  const all = violations.flatMap((violation) =>
    violation.tallies.map((tally) => ({
      kind: violation.kind,
      isExcused: isExcused(violation),
      tally,
    })),
  );
  return [...Map.groupBy(all, (one) => one.isExcused).values()]
    .flatMap((some) => [...Map.groupBy(some, titleOf)])
    .flatMap(([title, members]) => buildDiagnosis(title, members) ?? [])
    .toSorted((a, b) => rankOf(a) - rankOf(b) || totalOf(b) - totalOf(a));
}

function titleOf({ kind, tally: { name, title } }: ClassifiedTally): string {
  return isPattern(name) ? DIAGNOSIS_TEXTS[name].title : (title ?? UNDIAGNOSED_TITLES[kind]);
}

function isPattern(name: DiagnosisName): name is keyof typeof DIAGNOSIS_TEXTS {
  return name in DIAGNOSIS_TEXTS;
}

function buildDiagnosis(title: string, members: readonly ClassifiedTally[]): Diagnosis | undefined {
  const merge = (some: readonly ClassifiedTally[]): DiagnosisTally | undefined =>
    some.map(({ tally }) => tally).reduce<DiagnosisTally | undefined>(mergeTallies, undefined);
  const byKind = ANOMALY_KINDS.flatMap((kind) => {
    const tally = merge(members.filter((member) => member.kind === kind));
    return tally === undefined ? [] : { kind, tally };
  });
  const lost = byKind.find(({ kind }) => kind === 'lost-write')?.tally;
  const chosen = lost ?? merge(members);
  if (chosen === undefined) return undefined;
  const { name } = chosen;
  const example = chosen.example();
  const interval = lost?.acknowledgedNs
    ? [stateLossInterval(lost.count, ...lost.acknowledgedNs)]
    : [];
  const ownCause = name === 'undiagnosed' ? undefined : example.typicalCause;
  return {
    name,
    title: chosen.title ?? title,
    counts: byKind.map(({ kind, tally }) => ({ kind, count: tally.count })),
    isExcused: members.every(({ isExcused }) => isExcused),
    ...example,
    summary: [example.summary, ...interval].join('; '),
    facts: [...example.facts, ...interval],
    typicalCause: ownCause ?? (isPattern(name) ? DIAGNOSIS_TEXTS[name].typicalCause : null),
  };
}

function rankOf({ isExcused, counts, name }: Diagnosis): number {
  const kind = counts[0]?.kind ?? 'other';
  const { length } = ANOMALY_KINDS;
  const isVague = name === 'undiagnosed';
  // Both kinds describe the same reads, so the number of reads orders their diagnoses.
  const severity = ANOMALY_KINDS.indexOf(kind === 'stale-or-lost' ? 'stale-read' : kind);
  // Without a pattern, a sum that is too high is usually a result of a duplicate, and the kind
  // `other` of any other violation.
  const isHighSum = kind === 'value-never-written' || kind === 'failed-write-visible';
  const vagueOrder = isHighSum
    ? ANOMALY_KINDS.indexOf('duplicate')
    : kind === 'other'
      ? length
      : severity;
  const order = isVague ? vagueOrder : severity;
  return 2 * (Number(isExcused) * (length + 1) + order) + Number(isVague);
}

function totalOf({ counts }: Diagnosis): number {
  return counts.reduce((sum, { count }) => sum + count, 0);
}
