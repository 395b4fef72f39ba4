import type { HistoryFindings } from '../../results/eventual.ts';
import type { RunEvidence } from './classify.ts';
import { type DiagnosisExample, listFaultIndexes } from './diagnosis/tally.ts';
import type { ViolationGroup } from './violation.ts';

/** The check of a whole history has already named its anomalies. This adds the faults. */
export function listEventualViolations(
  { anomalies, diagnosis = 'eventual-anomaly' }: Pick<HistoryFindings, 'anomalies' | 'diagnosis'>,
  { cluster, conditions }: Pick<RunEvidence, 'cluster' | 'conditions'>,
): readonly ViolationGroup[] {
  const occurrences = anomalies.flatMap(({ others = [], ...first }) => [
    { ...first, count: others.reduce((rest, { count }) => rest - count, first.count) },
    ...others.map((one) => ({ ...first, ...one })),
  ]);
  return occurrences.map((anomaly) => {
    const { name, title, kind, count, key, sentence, operations, line, typicalCause } = anomaly;
    const [first, last] = [operations[0], operations.at(-1)];
    const [fromNs, toNs] = anomaly.periodNs ?? [
      first?.invokeTime ?? 0,
      last?.returnTime ?? Infinity,
    ];
    const example = (): DiagnosisExample => ({
      anomaly: name,
      key,
      summary: sentence,
      explanation: sentence,
      operations,
      line,
      facts: [],
      furtherFacts: [],
      faults: listFaultIndexes({ cluster }, fromNs, toNs),
      ...(typicalCause !== null && { typicalCause }),
    });
    const tally = { name: diagnosis, title, count, rank: 0, example } as const;
    return {
      kind,
      key,
      f: null,
      count,
      explanation: sentence,
      ...(diagnosis === 'lease-timing' && {
        ...conditions.findTiming([{ invokeTime: fromNs, returnTime: toNs }]),
        isUnrelatedToLoss: kind !== 'two-holders',
      }),
      lostAfterNs: anomaly.lastBeforeLoss?.invokeTime,
      ...(diagnosis === 'broken-invariant' && { invariant: name }),
      tallies: [tally],
    };
  });
}
