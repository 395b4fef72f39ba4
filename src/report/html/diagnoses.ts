import { capitalize } from '../../lib/text.ts';
import { readExcuseDecision } from '../../results/excuses.ts';
import type { DiagnosisBox } from '../browser/data.ts';
import type { LoadedRunDirectory } from '../record.ts';
import {
  describeDiagnosisFaults,
  formatDiagnosisCounts,
  formatOperationCells,
  listFurtherFacts,
} from '../text/diagnosis.ts';
import { truncateAndSanitize } from './texts.ts';

export function buildDiagnosisBoxes(record: LoadedRunDirectory): readonly DiagnosisBox[] {
  const clean = (text: string): string => truncateAndSanitize(text, 1_000);
  const { coveredBy, isApplied } = readExcuseDecision(record.outcome);
  const failsByCovered = coveredBy !== null && !isApplied;
  return (record.outcome?.diagnoses ?? []).map((diagnosis) => ({
    title: diagnosis.title,
    summary: clean(diagnosis.summary),
    tone: diagnosis.isExcused && !failsByCovered ? 'doubt' : 'bad',
    counts: formatDiagnosisCounts(diagnosis, record),
    explanation: diagnosis.summary.includes(diagnosis.explanation)
      ? null
      : clean(diagnosis.explanation),
    operations: diagnosis.operations.map((operation) => ({
      cells: formatOperationCells(operation).map(clean),
      line: operation.line,
    })),
    facts: listFurtherFacts(diagnosis).map(clean),
    faults: describeDiagnosisFaults(diagnosis, record),
    typicalCause: diagnosis.typicalCause,
    ...(diagnosis.circumstances !== undefined && {
      circumstances: `${capitalize(clean(diagnosis.circumstances))}.`,
    }),
  }));
}
