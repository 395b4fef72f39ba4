import { availableParallelism } from 'node:os';
import {
  groupByKey,
  MODELS,
  queueElements,
  setElements,
  type Columns,
  type EngineName,
  type GroupedColumns,
  type Model,
  type QueueElements,
  type SetElements,
} from '../../../checker/linearizability.ts';
import {
  type FirstStates,
  readHistory,
  type ReadHistoryOptions,
  type Reading,
} from '../histories/read.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { BUDGET_NS, MEMORY_BYTES_MAX, monotonicNs } from './allowance.ts';
import { remarkOnTotal } from './bank-remark.ts';
import { beginHistory, type BegunHistory } from './beginnings.ts';
import {
  blamed,
  guessModel,
  lineOf,
  type ModelledHistory,
  modelOf,
  withModel,
} from './choose-model.ts';
import { decideAll, type JudgeProgress, type Sharing } from './decide-all.ts';
import { faultWindows } from './faults.ts';
import { completionsOf } from './part.ts';
import { secondLook } from './second-look.ts';
import { Tally } from './tally.ts';

export interface JudgeOptions {
  /** A model or its name. Absent: guessed from the functions in the history. */
  readonly model?: string | Model | undefined;
  /** Time for the whole history, without reading it. Default 60 s. */
  readonly budgetNs?: number;
  /** Memory for the search, shared by all keys that are decided at the same time. Default 2 GiB. */
  readonly memoryBytesMax?: number;
  /** Forces one engine. Absent: the best one for each key. */
  readonly engine?: EngineName | undefined;
  /** Replays the witness of every valid key with the separate verifier. Default true. */
  readonly isVerified?: boolean | undefined;
  /** Time for each violation to look for a small counterexample. Default: what is left. */
  readonly explainNs?: number | undefined;
  /** How many further threads to use, and when to start them. Default: one for each other core. */
  readonly threads?: Partial<Omit<Sharing, 'history'>> | undefined;
  /** How to read the file. Absent: its format is recognized. */
  readonly reading?: Reading | undefined;
  /** When it aborts, keys that are not decided yet become `unknown`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Looks for flags that would change the verdict and names them in the remarks. This takes up to a
   * twentieth of the budget in addition. Default true.
   */
  readonly isHinting?: boolean | undefined;
  /** Called after each piece of the file was read. */
  readonly onRead?: ReadHistoryOptions['onRead'];
  /** Called after each key was decided. */
  readonly onProgress?: ((progress: JudgeProgress) => void) | undefined;
  /** Monotonic clock in nanoseconds. Default: the clock of the machine. */
  readonly now?: () => number;
}

export interface Judgement {
  readonly verdict: JudgeVerdict;
  /** False when an interruption left the rest of the file unread. */
  readonly isWhole: boolean;
  /**
   * Sentences for people: what was left out of the file, how ambiguous input was read, and which
   * flags would change the verdict.
   */
  readonly remarks: readonly string[];
  /** What became of the elements of queues and sets. Absent for other models. */
  readonly elements?: QueueElements | SetElements;
  /**
   * For each valid key, ids of its operations in a legal order. The key is undefined in a history
   * without keys.
   */
  readonly witnesses: ReadonlyMap<string | undefined, Int32Array>;
}

/**
 * Decides whether the history in a file is linearizable. It decides key by key under one budget and
 * replays the witness of every valid key. The event loop keeps running. It infers nothing but the
 * model: histories of unknown origin go through `analyze`.
 *
 * @param path - path of a history, which may still be growing or may have been cut short
 * @throws UserError (`usage`) `GONG-E101` … `GONG-E106`: unreadable, malformed, unknown model
 * @throws InvariantError when a witness does not replay (a bug in Gong) and no key is invalid
 */
export async function judgeFile(path: string, options: JudgeOptions = {}): Promise<Judgement> {
  const now = options.now ?? monotonicNs;
  const begin = now();
  const model = options.model === undefined ? undefined : modelOf(options.model);
  const history = await readHistory(path, options);
  const modelled = withModel(path, history, { model, firstStates: options.reading?.firstStates });
  return judgeModelled(modelled, { ...options, now, readNs: now() - begin });
}

type ModelledOptions = Omit<JudgeOptions, 'model' | 'onRead'> &
  Pick<ReadHistoryOptions, 'guard'> & { readonly readNs: number };

/** The initial states of a smaller history are prepared within a fraction of a second. */
const GUARDED_OPERATIONS_MIN = 20_000;

/**
 * Like `judgeFile`, for a history that was already read.
 *
 * @throws UserError GONG-E109 and GONG-E276; InvariantError like `judgeFile`
 */
export async function judgeModelled(
  modelled: ModelledHistory,
  options: ModelledOptions,
): Promise<Judgement> {
  const judgement = await judgeHistory(modelled, options).catch((cause: unknown) => {
    throw blamed(cause, modelled);
  });
  if (modelled.recorded === undefined) return judgement;
  const { size: operations, return: returns } = modelled.recorded.columns;
  const completed = completionsOf(returns);
  const counts = { operations, completed, crashed: operations - completed };
  return { ...judgement, verdict: { ...judgement.verdict, ...counts, isRearranged: true } };
}

async function judgeHistory(
  { name, history, model, isGuessed, recorded }: ModelledHistory,
  options: ModelledOptions,
): Promise<Judgement> {
  const { now = monotonicNs, readNs } = options;
  const { columns } = history;
  // Other threads find their model by its name.
  const isBuiltIn = MODELS.get(model.name) === model;
  const threads = isBuiltIn
    ? { threads: availableParallelism() - 1, ...options.threads }
    : { threads: 0 };
  const isGuessRepeatable = isGuessed && isBuiltIn && recorded === undefined;
  const guess = (its: Columns, states: FirstStates | undefined): Model =>
    guessModel(name, { columns: its }, states);
  const begin = now();
  const grouped = groupByKey(columns);
  const { memoryBytesMax = MEMORY_BYTES_MAX, reading: { firstStates } = {} } = options;
  const prepare = (): BegunHistory => beginHistory(grouped, model, firstStates, memoryBytesMax);
  const isSlow = firstStates !== undefined && columns.size > GUARDED_OPERATIONS_MIN;
  const begun = isSlow && options.guard !== undefined ? options.guard(prepare) : prepare();
  const proved = await decideAll(begun.parts, model, {
    now,
    deadlineNs: begin + (options.budgetNs ?? BUDGET_NS),
    memoryBytesMax,
    signal: options.signal,
    onProgress: options.onProgress,
    engine: options.engine,
    isVerified: options.isVerified,
    explainNs: options.explainNs,
    sharing: { ...threads, history: begun.grouped },
  });
  const witnesses = new Map<string | undefined, Int32Array>();
  const windows = faultWindows(history.nemesis);
  const tally = new Tally(model, lineOf(history));
  const failed = new Set<string | undefined>();
  for (const { part, proved: its } of begun.choose(proved)) {
    if (its.verdict.valid === false) failed.add(part.key);
    const isProved = tally.add(its, part, windows);
    if (isProved && its.verdict.valid === true) witnesses.set(part.key, its.verdict.witness);
  }
  const counts = {
    operations: columns.size,
    completed: completionsOf(columns.return),
    failed: history.failed,
    torn: history.isTorn,
    isWhole: history.isWhole,
    elapsedNs: now() - begin,
    readNs,
  };
  const { isWhole, isRearranged } = history;
  const verdict = {
    ...tally.verdict(counts, windows),
    ...(isRearranged === undefined ? {} : { isRearranged }),
  };
  const isClear = verdict.valid !== 'unknown' && isWhole && options.signal?.aborted !== true;
  const hints =
    options.isHinting === false || !isClear
      ? []
      : await secondLook({
          columns,
          model,
          guess: isGuessed ? (isGuessRepeatable ? guess : () => model) : undefined,
          reading: options.reading,
          valid: verdict.valid === true,
          failed,
          budgetNs: options.budgetNs ?? BUDGET_NS,
          memoryBytesMax,
          now,
          signal: options.signal,
        });
  const ofTotal = firstStates === undefined ? remarkOnTotal(columns, model) : undefined;
  const told = ofTotal === undefined ? [] : [ofTotal];
  const remarks = [...history.remarks, ...begun.remarks, ...told, ...hints];
  // With several possible beginnings it is not known which elements an object held at first.
  const isKnown = begun.parts.length === begun.objects;
  const elements = isKnown ? elementsOf(begun.grouped, model) : {};
  return { witnesses, verdict, isWhole, remarks, ...elements };
}

function elementsOf(grouped: GroupedColumns, { structure }: Model): Pick<Judgement, 'elements'> {
  if (structure === 'queue' || structure === 'bag') return { elements: queueElements(grouped) };
  return structure === 'set' ? { elements: setElements(grouped) } : {};
}
