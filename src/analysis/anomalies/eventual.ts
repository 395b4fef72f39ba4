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
    const { lastBeforeLoss } = anomaly;
    // Reads may lag, so a loss is evident only at the end of the run.
    const unmetConditions = conditions.listUnmetBetween(
      lastBeforeLoss?.invokeTime ?? -Infinity,
      Infinity,
    );
    const facts =
      lastBeforeLoss &&
      lastBeforeLoss.line !== first?.line &&
      unmetConditions.length > conditions.listUnmet([]).length
        ? [
            `the last loss occurred at or after ${lastBeforeLoss.description} (line ${lastBeforeLoss.line})`,
          ]
        : [];
    const example = (): DiagnosisExample => ({
      anomaly: name,
      key,
      summary: sentence,
      explanation: sentence,
      operations,
      line,
      facts,
      furtherFacts: facts,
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
      ...(diagnosis === 'lease-timing'
        ? conditions.findTiming([{ invokeTime: fromNs, returnTime: toNs }])
        : {
            unmetConditions,
            recoveredFaults: conditions.listRecoveredBefore(
              lastBeforeLoss?.invokeTime ?? -Infinity,
            ),
          }),
      ...(diagnosis === 'broken-invariant' && { invariant: name }),
      tallies: [tally],
    };
  });
}
