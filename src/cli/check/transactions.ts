import type { IsolationLevel, IsolationResult } from '../../../checker/index.ts';
import { ISOLATION_LEVELS, judgeIsolation } from '../../../checker/transactions/index.ts';
import type { ReadHistory, ReadHistoryOptions } from '../../histories/read.ts';
import {
  isPipe,
  noTransactions,
  type PipeCopy,
  readTransactions,
  type ReadTransactions,
  transactionsIn,
} from '../../histories/transactions.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { isolationText } from '../../report/isolation/text.ts';
import { CHECK_SCHEMA } from '../../rundir/check-line.ts';
import type { TransactionJson } from '../../rundir/transaction-line.ts';
import type { JudgeVerdict } from '../../rundir/verdict.ts';
import { coloured } from '../coloured.ts';
import { usageError } from '../failure-message.ts';
import type { CheckFlags } from './check.ts';
import { nilDecides } from './notes.ts';
import { CheckProgress } from './progress.ts';

interface Parts extends ReadHistoryOptions {
  readonly path: string;
  readonly budgetNs: number;
}

export interface CheckedTransactions {
  readonly verdict: TransactionJson;
  readonly isWhole: boolean;
  readonly text: string;
  /** For registers: the same verdict from the model `multi-register`, and what it was made from. */
  readonly byModel?: Pick<Parts, 'reading'> & {
    readonly verdict: JudgeVerdict;
    readonly history: string;
  };
}

const WITHOUT_NIL =
  'reads of nil were not judged: for a history of Elle, pass --isolation strict-serializable';

/** The model's search can take exponential time, and the verdict is known without it. */
const MODEL_NS_MAX = 5_000 * MILLISECOND;

const now = (): number => performance.now() * MILLISECOND;

/** Reads transactions, and judges their isolation. */
export async function checkTransactionFile(
  file: string,
  flags: CheckFlags,
  parts: Parts & {
    /** Of a run, or of `--model`. */
    readonly model: string | undefined;
  },
): Promise<CheckedTransactions> {
  const { path, model, reading, signal } = parts;
  const isolation = levelOf(flags.isolation);
  requireFitting(file, flags, model);
  using progress = new CheckProgress(file, flags);
  const begin = now();
  const read = await readTransactions(path, {
    reading,
    signal,
    onRead: progress.read.bind(progress),
  });
  return judged(file, flags, { ...parts, isolation, read, readNs: now() - begin });
}

/**
 * The same for a history that was read before anybody knew what it holds.
 *
 * @returns undefined when a model must judge it. For registers that is `multi-register`: it asks for
 *   strict serializability too, and can do with repeated values, initial values and 0 for nil.
 */
export async function checkIfTransactions(
  file: string,
  flags: CheckFlags,
  parts: Parts & {
    readonly history: ReadHistory;
    readonly copy: PipeCopy;
    readonly readNs: number;
  },
): Promise<CheckedTransactions | undefined> {
  const { recognize } = await import('./recognize.ts');
  const found = recognize(parts.history);
  if (found === undefined) return undefined;
  const hasModel = found.objects === 'registers';
  try {
    requireFitting(file, flags, undefined);
    const read = await transactionsIn(parts.path, parts.history);
    const judge = (its: ReadTransactions, caveat?: string): CheckedTransactions =>
      judged(file, flags, { ...parts, isolation: levelOf(), read: its, caveat });
    const asRead = judge(read, found.lacksNilReads ? WITHOUT_NIL : undefined);
    if (hasModel && found.readsZero && asRead.verdict.valid === false) return undefined;
    // For Elle a read of nil found the key absent, so the history is read again with those.
    await using source = await parts.copy.open();
    const isReread = found.lacksNilReads && (source !== undefined || !isPipe(parts.path));
    const checked = isReread
      ? judge(await readTransactions(parts.path, { ...parts, source }))
      : asRead;
    if (!hasModel) return checked;
    const { valid } = checked.verdict;
    if (valid === 'unknown') return isReread ? checked : undefined;
    if (!valid && asRead.verdict.valid === true) process.stderr.write(nilDecides(file));
    return await withModelVerdict(checked, flags, parts);
  } catch (error) {
    if (hasModel && error instanceof UserError) return undefined;
    throw error;
  }
}

/** Programs read the JSON and the files of the model `multi-register`, so those stay where it agrees. */
async function withModelVerdict(
  checked: CheckedTransactions,
  flags: CheckFlags,
  parts: Parts & { readonly history: ReadHistory; readonly readNs: number },
): Promise<CheckedTransactions> {
  const isExplained = flags.explain === true || flags.explainDir !== undefined;
  if (flags.json !== true && !isExplained) return checked;
  const { judgeRead } = await import('../../judge/judge.ts');
  const budgetNs = Math.min(parts.budgetNs, MODEL_NS_MAX);
  const { verdict, remarks } = await judgeRead(parts.path, parts.history, { ...parts, budgetNs });
  if (verdict.valid !== checked.verdict.valid) return checked;
  const json = { ...checked.verdict, ...verdict, remarks };
  const text = flags.json === true ? `${JSON.stringify(json)}\n` : checked.text;
  return { ...checked, text, byModel: { verdict, history: parts.path, reading: parts.reading } };
}

function judged(
  file: string,
  flags: CheckFlags,
  parts: Parts & {
    readonly isolation: IsolationLevel;
    readonly read: ReadTransactions;
    readonly caveat?: string | undefined;
    readonly readNs: number;
  },
): CheckedTransactions {
  const { history, isTorn, isWhole, remarks } = parts.read;
  const begin = now();
  let decided = begin;
  const found = judgeIsolation(history, parts.isolation, {
    isVerified: flags.verify,
    isOver: () => now() - begin > parts.budgetNs,
    onDecided: () => {
      decided = now();
    },
  });
  if ('message' in found) throw noTransactions(parts.path, found);
  const result = parts.caveat === undefined ? found : { ...found, caveat: parts.caveat };
  const end = now();
  const times = { readNs: parts.readNs, elapsedNs: end - begin, verifyNs: end - decided };
  const verdict = reported(result, { file, torn: isTorn, remarks, ...times });
  const notes = [...remarks, ...(isTorn ? ['the last event is cut off, and was left out'] : [])];
  const text =
    flags.json === true
      ? `${JSON.stringify(verdict)}\n`
      : coloured(`${file}\n${isolationText(result, { ...times, notes })}`, process.stdout);
  return { verdict, isWhole, text };
}

function reported(
  result: IsolationResult,
  beside: Pick<TransactionJson, 'file' | 'torn' | 'remarks' | 'readNs' | 'elapsedNs' | 'verifyNs'>,
): TransactionJson {
  const { valid, anomalies, completed, crashed } = result;
  const told = anomalies
    .filter(({ isAllowed }) => !isAllowed)
    .map(({ name, sentences }) => `${name}: ${sentences.join('; ')}`);
  return {
    schema: CHECK_SCHEMA,
    ...beside,
    model: 'transactions',
    operations: completed + crashed,
    keys: {
      total: 1,
      valid: Number(valid === true),
      invalid: Number(valid === false),
      unknown: Number(valid === 'unknown'),
    },
    failures: told.map((sentence) => ({ key: null, sentence })),
    stale: { total: 0, worst: null },
    unknown: valid === 'unknown' ? [{ key: null, reason: 'budget' }] : [],
    ...result,
  };
}

/** @throws UserError GONG-E390 */
export function levelOf(name: string = 'strict-serializable'): IsolationLevel {
  const level = ISOLATION_LEVELS.find((its) => its === name);
  if (level !== undefined) return level;
  throw usageError({
    code: 'GONG-E390',
    what: `there is no isolation level "${name}"`,
    why: `known levels: ${ISOLATION_LEVELS.join(', ')}`,
    fix: 'pass one of them with --isolation',
  });
}

/** @throws UserError GONG-E392 for what has no meaning here: to ignore it could change the verdict */
export function requireFitting(file: string, flags: CheckFlags, model: string | undefined): void {
  const unfit = {
    '--engine': flags.engine !== 'auto',
    '--merge': flags.merge === true,
    '--clock-error': flags.clockError !== undefined,
    '--expect': flags.expect !== undefined,
    '--initial': flags.initial !== undefined || flags.total !== undefined,
    '--nil': flags.nil === 'unknown',
  };
  const flag = Object.entries(unfit).find(([, isGiven]) => isGiven)?.[0];
  if (flag === undefined && model === undefined) return;
  throw usageError({
    code: 'GONG-E392',
    what:
      flag === undefined
        ? `--isolation does not go with ${file}, which is judged by the model ${model}`
        : `${flag} does not go with ${file}, whose transactions are judged by their isolation`,
    why: 'isolation is judged from one history of transactions whose keys are empty at first',
    fix: flag === undefined ? 'leave --isolation out' : `leave ${flag} out`,
  });
}
