// The entry point for analyzing a recorded history. Modules are loaded lazily, because most
// histories are small and startup time dominates.
import { usageError } from '../../lib/failure-message.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { UserError } from '../../lib/user-error.ts';
import type { HistoryCheckMode } from '../../results/interpretation.ts';
import { AnalysisBudget, ReadAbortedError } from './analysis-budget.ts';
import type { HistoryAnalysisResult, AnalysisRequest, HistoryFilesAndOptions } from './analysis.ts';
import {
  type ModelOrIsolationChoice,
  parseCheckSelection,
  chooseRunModelOrIsolation,
} from './interpretation.ts';
import {
  type LoadedOperations,
  loadOperationsForModel,
  makeReadOptions,
} from './load-operations.ts';
import { HistoryFiles, type LoadRequest } from './history-files.ts';
import type { LoadedTransactions } from './isolation/load.ts';
import { WHOLE_HISTORY_CHECKS } from '../checks/table.ts';

/**
 * Reads a history, chooses a model or isolation level from the flags and the history's shape, and
 * checks it. The time budget, the memory budget and the signal apply to every phase.
 *
 * @throws UserError (`usage`) if the files are not a history or the flags do not apply to it
 */
export async function analyzeHistory(request: AnalysisRequest): Promise<HistoryAnalysisResult> {
  const { choice, known } = resolveCheckMode(request);
  const { allowsLag = false } = WHOLE_HISTORY_CHECKS.get(choice.model ?? '')?.needs ?? {};
  if (request.convergenceWaitNs !== undefined && !allowsLag) throw needlessWaitError();
  if (known?.type === 'isolation') {
    const { analyzeRunTransactions } = await import('./isolation/analyze-run.ts');
    return analyzeRunTransactions(known, request);
  }
  if (choice.model !== undefined && isModulePath(choice.model)) {
    // SAFETY: a stored run may come from anywhere, so it must never select the code that runs.
    if (known !== undefined) throw unnamedWorkloadError(request.name, choice.model);
    const { judgeWithCustomModel } = await import('./custom-model-judge.ts');
    return judgeWithCustomModel(choice.model, request);
  }
  return analyzeWithChosenCheck(choice, request);
}

/** Like `analyzeHistory`, for a model or isolation level that has already been chosen. */
export async function analyzeWithChosenCheck(
  choice: LoadRequest['choice'],
  request: AnalysisRequest,
): Promise<HistoryAnalysisResult> {
  const allowance = new AnalysisBudget(request);
  await using logs = new HistoryFiles(request, allowance, choice);
  const analyze = (its: AnalysisRequest): Promise<HistoryAnalysisResult> =>
    analyzeFiles(logs, choice, its, allowance);
  const analysis = await analyze(request);
  if (analysis.fields?.durations === undefined) return analysis;
  const { resolveDurationDoubts } = await import('./duration-doubts.ts');
  return await resolveDurationDoubts(analysis, request, analyze);
}

async function analyzeFiles(
  logs: HistoryFiles,
  choice: LoadRequest['choice'],
  request: AnalysisRequest,
  allowance: AnalysisBudget,
): Promise<HistoryAnalysisResult> {
  const { paths, clockErrorNs } = request;
  const model = typeof choice.model === 'string' ? choice.model : '';
  const check = WHOLE_HISTORY_CHECKS.get(model);
  try {
    if (check !== undefined) {
      const { judgeHistoryFiles } = await import('../checks/whole-history.ts');
      return await judgeHistoryFiles({ ...check, model }, logs, request, allowance);
    }
    // An idle pipe yields no chunk, so the reader alone would never notice the signal.
    const loaded = await unlessAborted(
      loadHistory(logs, makeLoadRequest(request, choice)),
      request.signal,
    );
    if (loaded === undefined) throw new ReadAbortedError('interrupted');
    allowance.recordReadTime();
    const analysis = await analyzeLoadedHistory(loaded, request, allowance, () =>
      explainViolationByMapping(loaded, { logs, choice, request, allowance }),
    );
    if (paths.length === 1 || clockErrorNs !== undefined) return analysis;
    if (loaded.type === 'transactions' && !loaded.interpretation.hasRealTime) return analysis;
    return { ...analysis, remarks: [...analysis.remarks, SYNCHRONIZED_CLOCKS_NOTE] };
  } catch (error) {
    if (!(error instanceof ReadAbortedError)) throw error;
    allowance.recordReadTime();
    const { makeAbortedReadAnalysis } = await import('./unread.ts');
    return makeAbortedReadAnalysis(choice, error.reason, allowance.readNs);
  }
}

/** Returns the notes of `reviewResultForms`, and throws its error. */
async function explainViolationByMapping(
  loaded: LoadedOperations | LoadedTransactions,
  context: {
    readonly logs: HistoryFiles;
    readonly choice: LoadRequest['choice'];
    readonly request: AnalysisRequest;
    readonly allowance: AnalysisBudget;
  },
): Promise<readonly string[]> {
  const { logs, choice, request, allowance } = context;
  const { name, reading, run } = request;
  if (run !== undefined) return [];
  const { reviewResultForms } = await import('./unchecked/result-forms.ts');
  return reviewResultForms({ name, mapping: reading?.mapping }, loaded, async (mapping) => {
    const other: AnalysisRequest = {
      ...request,
      reading: { writeResults: 'ignore', ...reading, mapping },
      explainNs: 0,
      needsModelVerdict: false,
      needsOrders: false,
      onProgress: undefined,
    };
    try {
      const reloaded = await loadHistory(logs, makeLoadRequest(other, choice));
      const analysis = await analyzeLoadedHistory(reloaded, other, allowance);
      const { valid } = analysis.type === 'model' ? analysis.verdict : analysis.result;
      return valid === 'unknown' ? undefined : valid;
    } catch (error) {
      // The violation stands if the mapping does not fit, or if the budget ends.
      if (error instanceof UserError || error instanceof ReadAbortedError) return undefined;
      throw error;
    }
  });
}

/** Checks a history, and then accounts for the evidence that the check did not use. */
async function analyzeLoadedHistory(
  loaded: LoadedOperations | LoadedTransactions,
  request: AnalysisRequest,
  allowance: AnalysisBudget,
  explainViolation?: () => Promise<readonly string[]>,
): Promise<HistoryAnalysisResult> {
  const explain = async (valid: boolean | 'unknown'): Promise<readonly string[]> =>
    (valid === false ? await explainViolation?.() : undefined) ?? [];
  if (loaded.type === 'transactions') {
    const { analyzeTransactions } = await import('./isolation/analyze.ts');
    const { reviewSessions } = await import('./unchecked/sessions.ts');
    const analysis = await analyzeTransactions(loaded, request, allowance);
    const notes = [
      ...(await explain(analysis.result.valid)),
      ...reviewSessions(request.name, loaded.read, analysis.result),
    ];
    return { ...analysis, remarks: [...analysis.remarks, ...notes], fields: loaded.read.fields };
  }
  const { analyzeOperations } = await import('./analyze-operations.ts');
  const { reviewUncheckedEvidence } = await import('./unchecked/operations.ts');
  const analysis = await analyzeOperations(loaded, request, allowance);
  const { valid } = analysis.verdict;
  const claim = valid === 'unknown' ? 'measurement' : valid ? 'pass' : 'violation';
  const notes = [...(await explain(valid)), ...reviewUncheckedEvidence(loaded, claim)];
  const { fields } = loaded.modelled.history;
  return { ...analysis, remarks: [...analysis.remarks, ...notes], fields };
}

/**
 * Loads a history like `analyzeHistory`, for callers that measure it without checking it.
 *
 * @returns the operations or, if no built-in model applies, the name of the kind of history. If the
 *   time beside a duration may be the start or the end, `asEnd` has the second reading
 * @throws UserError like `analyzeHistory`; ReadAbortedError
 */
export async function loadOperations(
  request: HistoryFilesAndOptions,
): Promise<(LoadedOperations & { readonly asEnd?: LoadedOperations }) | string> {
  const { choice, known } = resolveCheckMode(request);
  if (known?.type === 'isolation') return request.run?.model ?? 'transactions';
  const { model = '' } = choice;
  if (isModulePath(model) || WHOLE_HISTORY_CHECKS.has(model)) return model;
  await using logs = new HistoryFiles(request, new AnalysisBudget(request), choice);
  const loaded = await loadHistory(logs, makeLoadRequest(request, choice));
  if (loaded.type !== 'operations') return 'transactions';
  const field = loaded.modelled.history.fields?.durations?.assumedStart;
  if (field === undefined) return loaded;
  const { readAgain } = await import('../histories/time-meaning.ts');
  const other = { ...request, reading: { ...request.reading, timeIs: 'end' } } as const;
  const asEnd = await readAgain({ name: request.name, field }, () =>
    loadHistory(logs, makeLoadRequest(other, choice)),
  );
  return asEnd.type === 'operations' ? { ...loaded, asEnd } : 'transactions';
}

function unnamedWorkloadError(history: string, file: string): Error {
  return usageError({
    code: 'GONG-E784',
    what: `${history} needs the model of the workload ${file}`,
    why: 'Gong executes only the files that the command line names',
    fix: 'pass the path of that file as --workload',
  });
}

function needlessWaitError(): Error {
  return usageError({
    code: 'GONG-E392',
    what: '--convergence-wait needs an eventual model',
    why: 'without one, Gong checks a history for linearizability or isolation',
    fix: 'pass --model eventual-set or --model eventual-counter',
  });
}

const SYNCHRONIZED_CLOCKS_NOTE =
  'the clocks of all logs are assumed to be synchronized; to allow for clock skew, pass --clock-error 5ms';

/** The user's model overrides the run's. `known` is set if the run decides the interpretation. */
function resolveCheckMode(request: HistoryFilesAndOptions): {
  readonly choice: ModelOrIsolationChoice;
  readonly known?: HistoryCheckMode;
} {
  const choice = parseCheckSelection(request);
  if (request.run === undefined || choice.model !== undefined) return { choice };
  const known = chooseRunModelOrIsolation(request.run, choice);
  return { choice: known.type === 'isolation' ? choice : { model: known.model }, known };
}

function makeLoadRequest(request: AnalysisRequest, choice: LoadRequest['choice']): LoadRequest {
  const { name, reading = {}, engine, run } = request;
  const isFromRun = run !== undefined && parseCheckSelection(request).model === undefined;
  return { name, reading, engine, choice, isFromRun };
}

/**
 * Reads a history and classifies it as operations or transactions, without checking it.
 *
 * @throws UserError if the input is invalid or ambiguous or the flags do not apply; ReadAbortedError
 */
async function loadHistory(
  logs: HistoryFiles,
  request: LoadRequest,
): Promise<LoadedOperations | LoadedTransactions> {
  const { choice } = request;
  // Resolve the model first, so that a wrong name is reported without waiting for a pipe.
  const model =
    choice.model === undefined
      ? undefined
      : (await import('./choose-model.ts')).resolveModel(choice.model);
  await logs.open();
  if (model !== undefined)
    return loadOperationsForModel(logs, request, makeReadOptions(request, model), { model });
  const isRequired = (choice.isolation ?? choice.allow ?? choice.objects) !== undefined;
  if (!isRequired && !logs.mayHaveTransactions) {
    const reading = makeReadOptions(request);
    const { shape } = await logs.read(reading);
    if (shape?.isTransactional !== true) return loadOperationsForModel(logs, request, reading);
  }
  const { loadTransactions } = await import('./isolation/load.ts');
  return loadTransactions(logs, request, isRequired);
}
