import type { IsolationAnalysisResult } from '../../analysis/judge/analysis.ts';
import { CHECK_SCHEMA_VERSION } from '../../results/check-line.ts';
import { formatAnomaly, forbiddenAnomalies } from '../../results/run-isolation.ts';
import type { TransactionVerdictJson } from '../../results/transaction-line.ts';
import { toFieldsJson } from '../../experiments/history/field-usage.ts';

export function isolationJson(
  file: string,
  analysis: IsolationAnalysisResult,
  notes: readonly string[],
): TransactionVerdictJson {
  const { result, interpretation, undecided, torn, readNs, elapsedNs, verifyNs } = analysis;
  const { valid, completed, crashed } = result;
  return {
    schema: CHECK_SCHEMA_VERSION,
    file,
    torn,
    remarks: notes,
    ...toFieldsJson(analysis.fields),
    readNs,
    elapsedNs,
    verifyNs,
    model: 'transactions',
    ...(interpretation && { interpretation }),
    operations: completed + crashed,
    keys: {
      total: 1,
      valid: Number(valid === true),
      invalid: Number(valid === false),
      unknown: Number(valid === 'unknown'),
    },
    failures: forbiddenAnomalies(result).map((its) => ({
      key: null,
      sentence: formatAnomaly(its),
    })),
    stale: { total: 0, worst: null },
    unknown: undecided === undefined ? [] : [{ key: null, reason: undecided }],
    ...result,
  };
}
