// The entry point for the analysis of a recorded history. Most histories are small, so each module
// is loaded when the history turns out to need it.
import { isModulePath } from '../../lib/module-path.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import type { Interpretation } from '../../results/interpretation.ts';
import { Allowance, ReadingStopped } from './allowance.ts';
import type { Analysis, AnalysisRequest, HistoryRequest } from './analysis.ts';
import { type Choice, choiceOf, interpretRun } from './interpretation.ts';
import type { LoadedOperations, LoadRequest } from './load-operations.ts';
import { loadHistory } from './load.ts';
import { Logs } from './logs.ts';

/**
 * Reads a history, decides from flags and from its shape what it is, and checks it. The time budget,
 * the memory budget and the signal apply to every phase.
 *
 * @throws UserError (`usage`) if the files are no history, or if the flags do not fit it
 */
export async function analyze(request: AnalysisRequest): Promise<Analysis> {
  const { choice, known } = planOf(request);
  if (known?.type === 'isolation') {
    const { analyzeRun } = await import('./isolation/analyze-run.ts');
    return analyzeRun(known, request);
  }
  if (choice.model !== undefined && isModulePath(choice.model)) {
    const { judgeByOwnModel } = await import('./own-judge.ts');
    return judgeByOwnModel(choice.model, request);
  }
  return analyzeAs(choice, request);
}

/** `analyze` after the choice of the user or of the run is known. */
export async function analyzeAs(
  choice: LoadRequest['choice'],
  request: AnalysisRequest,
): Promise<Analysis> {
  const allowance = new Allowance(request);
  const { paths, clockErrorNs } = request;
  await using logs = new Logs(request, allowance);
  try {
    // A pipe may stay silent, and then no piece of it reports the signal.
    const loaded = await unlessAborted(
      loadHistory(logs, loadRequestOf(request, choice)),
      request.signal,
    );
    if (loaded === undefined) throw new ReadingStopped('interrupted');
    allowance.endReading();
    const analysis =
      loaded.type === 'operations'
        ? await (
            await import('./analyze-operations.ts')
          ).analyzeOperations(loaded, request, allowance)
        : await (
            await import('./isolation/analyze.ts')
          ).analyzeTransactions(loaded, request, allowance);
    if (paths.length === 1 || clockErrorNs !== undefined) return analysis;
    if (loaded.type === 'transactions' && !loaded.interpretation.hasRealTime) return analysis;
    return { ...analysis, remarks: [...analysis.remarks, CLOCKS_AGREE] };
  } catch (error) {
    if (!(error instanceof ReadingStopped)) throw error;
    allowance.endReading();
    const { unread } = await import('./unread.ts');
    return unread(choice, error.reason, allowance.readNs);
  }
}

/**
 * The first half of `analyze`, for callers that measure a history and do not check it.
 *
 * @returns the operations, or else the name of what the history is, if it is for no built-in model
 * @throws UserError like `analyze`; ReadingStopped
 */
export async function loadOperations(request: HistoryRequest): Promise<LoadedOperations | string> {
  const { choice, known } = planOf(request);
  if (known?.type === 'isolation') return request.run?.model ?? 'transactions';
  if (choice.model !== undefined && isModulePath(choice.model)) return choice.model;
  await using logs = new Logs(request, new Allowance(request));
  const loaded = await loadHistory(logs, loadRequestOf(request, choice));
  return loaded.type === 'operations' ? loaded : 'transactions';
}

const CLOCKS_AGREE =
  'the clocks of all logs were taken to agree; where they may have been apart: --clock-error 5ms';

/** The user's model wins over that of the run. @returns `known` if the run says what the history is */
function planOf(request: HistoryRequest): {
  readonly choice: Choice;
  readonly known?: Interpretation;
} {
  const choice = choiceOf(request);
  if (request.run === undefined || choice.model !== undefined) return { choice };
  const known = interpretRun(request.run, choice);
  return { choice: known.type === 'isolation' ? choice : { model: known.model }, known };
}

function loadRequestOf(request: AnalysisRequest, choice: LoadRequest['choice']): LoadRequest {
  const { name, reading = {}, engine, run } = request;
  // A model that the user names replaces that of the run.
  const isOfRun = run !== undefined && choiceOf(request).model === undefined;
  return { name, reading, engine, choice, isOfRun };
}
