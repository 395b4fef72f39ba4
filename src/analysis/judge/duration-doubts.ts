// A log with one time and a duration leaves two doubts: the time may be the start or the end, and the
// sum of two rounded numbers may put an end before a start that it really followed.
import { formatFieldName } from '../../../checker/startup.ts';
import { formatDuration } from '../../lib/duration.ts';
import { ambiguousTimeError, readAgain } from '../histories/time-meaning.ts';
import type { AnalysisRequest, HistoryAnalysisResult } from './analysis.ts';

type Analyze = (request: AnalysisRequest) => Promise<HistoryAnalysisResult>;

/**
 * Returns a verdict that rests on neither doubt.
 *
 * @param first - the result of `analyze(request)`
 * @throws UserError GONG-E637 if the verdict depends on the meaning of the time
 */
export async function resolveDurationDoubts(
  first: HistoryAnalysisResult,
  request: AnalysisRequest,
  analyze: Analyze,
): Promise<HistoryAnalysisResult> {
  const { assumedStart: field, roundingNs = 0 } = first.fields?.durations ?? {};
  const allowForRounding = async (exact: HistoryAnalysisResult, its: AnalysisRequest) => {
    const isSettled = (its.clockErrorNs ?? 0) >= roundingNs / 2;
    if (isSettled || validityOf(exact) !== false) return exact;
    const widened = await analyze({ ...its, clockErrorNs: roundingNs / 2 });
    if (validityOf(widened) === false) return exact;
    return withNote(
      widened,
      `the times or durations are rounded to ${formatDuration(roundingNs)}, which acts like a clock error; to decide, record them more precisely, or record a start and an end`,
    );
  };
  const asStart = await allowForRounding(first, request);
  if (field === undefined) return asStart;
  const time = { name: request.name, field };
  const other: AnalysisRequest = {
    ...request,
    reading: { ...request.reading, timeIs: 'end' },
    explainNs: 0,
    onProgress: undefined,
  };
  const asEnd = await allowForRounding(await readAgain(time, () => analyze(other)), other);
  const [ifStart, ifEnd] = [validityOf(asStart), validityOf(asEnd)];
  const name = formatFieldName(field);
  if (ifStart === ifEnd) return withNote(asStart, `the verdict is the same if ${name} is the end`);
  const verdicts = `the history is ${describe(ifStart)} if ${name} is the start, and ${describe(ifEnd)} if it is the end`;
  if (ifStart !== 'unknown' && ifEnd !== 'unknown') throw ambiguousTimeError(time, verdicts);
  const undecided = ifStart === 'unknown' ? asStart : asEnd;
  return withNote(undecided, `${verdicts}; pass --time-is start or --time-is end`);
}

function validityOf(analysis: HistoryAnalysisResult): boolean | 'unknown' {
  return analysis.type === 'model' ? analysis.verdict.valid : analysis.result.valid;
}

function describe(valid: boolean | 'unknown'): string {
  return valid === 'unknown' ? 'undecided' : valid ? 'valid' : 'invalid';
}

function withNote(analysis: HistoryAnalysisResult, note: string): HistoryAnalysisResult {
  return { ...analysis, remarks: [...analysis.remarks, note] };
}
