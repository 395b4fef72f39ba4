import { availableParallelism } from 'node:os';
import {
  Cursor,
  groupByKey,
  MODELS,
  NEVER,
  queueElements,
  setElements,
  type Columns,
  type GroupedColumns,
  type Model,
  type QueueElements,
  type SetElements,
} from '../../../checker/linearizability.ts';
import { type InitialStates, readHistory, type ReadHistoryOptions } from '../histories/read.ts';
import { isModulePath } from '../../lib/module-path.ts';
import type { JudgeVerdict, KeyOrder } from '../../results/verdict.ts';
import {
  type AnalysisLimits,
  DEFAULT_TIME_BUDGET_NS,
  MEMORY_BYTES_MAX,
  monotonicNs,
} from './analysis-budget.ts';
import { applyInitialStates, type HistoryWithSetupOperations } from './initial-states.ts';
import {
  modelFailureToUserError,
  guessModel,
  createLineMapper,
  type HistoryWithModel,
  resolveModel,
  bindModel,
} from './choose-model.ts';
import { decideAllKeys, type JudgeProgress, type WorkerOptions } from './decide-all.ts';
import { findFaultWindows } from './faults.ts';
import { listKeyOrders, selectTracedKeys } from './key-orders.ts';
import { countCompletions } from './key-partition.ts';
import { suggestCheckFlags } from './hints.ts';
import { listPassNotes } from './pass-notes.ts';
import type { KeyCheckOptions } from './prove.ts';
import { VerdictBuilder } from './verdict-builder.ts';

/** The time budget applies to checking only, and excludes reading. */
export interface JudgeOptions
  extends
    KeyCheckOptions,
    Pick<AnalysisLimits, 'budgetNs' | 'memoryBytesMax' | 'signal' | 'now'>,
    Pick<ReadHistoryOptions, 'reading' | 'onRead'> {
  /** A model or its name. By default it is inferred from the functions in the history. */
  readonly model?: string | Model | undefined;
  /** The number of worker threads and when to start them. Default: one per additional core. */
  readonly threads?: Partial<Omit<WorkerOptions, 'history' | 'modelFile'>> | undefined;
  /** The file of a custom model. Without it, such a model gets no worker threads. */
  readonly modelFile?: string | undefined;
  /** Whether to suggest flags that would change the verdict. Default true. */
  readonly isHinting?: boolean | undefined;
  /** Whether the result lists `orders`. */
  readonly needsOrders?: boolean | undefined;
  /** Called after each key has been checked. */
  readonly onProgress?: ((progress: JudgeProgress) => void) | undefined;
}

export interface VerdictWithNotes {
  readonly verdict: JudgeVerdict;
  /** Notes on skipped or ambiguous input, and on flags that would change the verdict. */
  readonly remarks: readonly string[];
  /** For queues and sets, the accounting of which elements were delivered or lost. */
  readonly elements?: QueueElements | SetElements;
  readonly orders?: readonly KeyOrder[];
}

/**
 * Checks whether the history in a file is linearizable, key by key under one budget, and replays
 * the witness of every valid key. Does not block the event loop. Only the model is inferred; use
 * `analyzeHistory` for histories of unknown origin. The file may be growing or truncated.
 *
 * @throws UserError GONG-E101 to GONG-E106 if the file is unreadable or malformed, or the model
 *   unknown
 * @throws InvariantError if a witness fails to replay (a bug in Gong) and no key is invalid
 */
export async function judgeFile(
  path: string,
  options: JudgeOptions = {},
): Promise<VerdictWithNotes> {
  const now = options.now ?? monotonicNs;
  const begin = now();
  const model = options.model === undefined ? undefined : resolveModel(options.model);
  const history = await readHistory(path, options);
  const modelled = bindModel(path, history, { model, firstStates: options.reading?.firstStates });
  return judgeHistoryWithModel(modelled, { ...options, now, readNs: now() - begin });
}

type InMemoryJudgeOptions = Omit<JudgeOptions, 'model' | 'onRead'> &
  Pick<ReadHistoryOptions, 'guard'> & { readonly readNs: number };

/** Below this size, preparing initial states takes under a second and need not be interruptible. */
const INTERRUPTIBLE_SETUP_OPS_MIN = 20_000;

/** Like `judgeFile`, for a history in memory. May also throw GONG-E109 and GONG-E276. */
export async function judgeHistoryWithModel(
  modelled: HistoryWithModel,
  options: InMemoryJudgeOptions,
): Promise<VerdictWithNotes> {
  const judgement = await judgeHistory(modelled, options).catch((cause: unknown) => {
    throw modelFailureToUserError(cause, modelled);
  });
  if (modelled.recorded === undefined) return judgement;
  const { size: operations, return: returns } = modelled.recorded.columns;
  const completed = countCompletions(returns);
  const counts = { operations, completed, crashed: operations - completed };
  return { ...judgement, verdict: { ...judgement.verdict, ...counts, isRearranged: true } };
}

async function judgeHistory(
  { name, history, model, isGuessed, recorded }: HistoryWithModel,
  options: InMemoryJudgeOptions,
): Promise<VerdictWithNotes> {
  const { now = monotonicNs, budgetNs = DEFAULT_TIME_BUDGET_NS, readNs, reading, signal } = options;
  const { columns, isWhole, isRearranged } = history;
  const isBuiltIn = MODELS.get(model.name) === model;
  // Workers look up a built-in model by its name, and load a custom one from its file.
  const modelFile =
    !isBuiltIn && isModulePath(options.modelFile ?? '') ? options.modelFile : undefined;
  const threads =
    isBuiltIn || modelFile !== undefined
      ? { threads: availableParallelism() - 1, modelFile, ...options.threads }
      : { threads: 0 };
  const isGuessRepeatable = isGuessed && isBuiltIn && recorded === undefined;
  const guess = (its: Columns, states: InitialStates | undefined): Model =>
    guessModel(name, { columns: its }, states);
  const begin = now();
  const grouped = groupByKey(columns);
  const { memoryBytesMax = MEMORY_BYTES_MAX, reading: { firstStates } = {} } = options;
  const prepare = (): HistoryWithSetupOperations =>
    applyInitialStates(grouped, model, firstStates, memoryBytesMax);
  const isSlow = firstStates !== undefined && columns.size > INTERRUPTIBLE_SETUP_OPS_MIN;
  const initialized =
    isSlow && options.guard !== undefined ? await options.guard(prepare) : prepare();
  const proved = await decideAllKeys(initialized.parts, model, {
    ...options,
    now,
    deadlineNs: begin + budgetNs,
    memoryBytesMax,
    tracedKeys: options.needsOrders === true ? selectTracedKeys(initialized.parts) : undefined,
    sharing: { ...threads, history: initialized.grouped },
  });
  const windows = findFaultWindows(history.nemesis);
  const lineOf = createLineMapper(history);
  const tally = new VerdictBuilder(model, lineOf);
  const results = initialized.chooseResults(proved);
  const failed = new Set<string | undefined>();
  for (const { part, proved: its } of results) {
    if (its.verdict.valid === false) failed.add(part.key);
    tally.addKeyResult(its, part, windows);
  }
  const counts = {
    operations: columns.size,
    completed: countCompletions(columns.return),
    failed: history.failed,
    torn: history.isTorn,
    isWhole,
    elapsedNs: now() - begin,
    readNs,
  };
  const verdict = {
    ...tally.verdict(counts, windows),
    ...(isRearranged === undefined ? {} : { isRearranged }),
  };
  const isClear = verdict.valid !== 'unknown' && isWhole && signal?.aborted !== true;
  const hints =
    options.isHinting === false || !isClear
      ? []
      : await suggestCheckFlags({
          columns,
          model,
          guess: isGuessed ? (isGuessRepeatable ? guess : () => model) : undefined,
          reading,
          valid: verdict.valid === true,
          failed,
          budgetNs,
          memoryBytesMax,
          now,
          signal,
        });
  const ofTotal = firstStates === undefined ? describeInferredTotal(columns, model) : undefined;
  const totalNotes = ofTotal === undefined ? [] : [ofTotal];
  const remarks = [...history.remarks, ...initialized.remarks, ...totalNotes, ...hints];
  remarks.push(...listPassNotes(verdict, columns, model), ...suggestCounter(verdict, model));
  // With several candidate initial states, an object's initial elements are unknown.
  const isKnown = initialized.parts.length === initialized.objects;
  const elements = isKnown ? tallyCollectionElements(initialized.grouped, model) : {};
  const orders = options.needsOrders === true && {
    orders: listKeyOrders(results, { model, lineOf }),
  };
  return { verdict, remarks, ...elements, ...orders };
}

function suggestCounter({ unknown }: JudgeVerdict, { words, counter }: Model): readonly string[] {
  const isStuck = unknown.some(({ stoppedAt }) => stoppedAt?.rejection);
  // A custom model has no `words`.
  if (!isStuck || words !== undefined || counter !== undefined) return [];
  return [
    'if the responses reveal a number that never falls, such as a revision, declare it as `counter` in the model',
  ];
}

function tallyCollectionElements(
  grouped: GroupedColumns,
  { structure }: Model,
): Pick<VerdictWithNotes, 'elements'> {
  if (structure === 'queue' || structure === 'bag') return { elements: queueElements(grouped) };
  return structure === 'set' ? { elements: setElements(grouped) } : {};
}

/**
 * Returns a note with the bank's total balance, which without `--total` is taken from the first
 * read and which only the user can confirm. Undefined for other models, or if no read completed.
 */
function describeInferredTotal(columns: Columns, { structure }: Model): string | undefined {
  if (structure !== 'bank') return undefined;
  const cursor = new Cursor(columns);
  const read = columns.functions.indexOf('read');
  let first: number | undefined;
  for (let row = 0; row < columns.size; row++) {
    const end = columns.return[row] as number;
    if (columns.f[row] !== read || end === NEVER) continue;
    if (first === undefined || end < (columns.return[first] as number)) first = row;
  }
  if (first === undefined) return undefined;
  const { output, key } = cursor.at(first);
  const balances = typeof output === 'object' && output !== null ? Object.values(output) : [output];
  const sum = balances.reduce<number>(
    (all, each) => all + Number(Array.isArray(each) ? each[1] : each),
    0,
  );
  const where = key === undefined ? '' : ` of ${key.slice(0, 80)}`;
  return (
    `the total balance is taken from the first read${where} (${sum}); pass --total to set the ` +
    'expected total'
  );
}
