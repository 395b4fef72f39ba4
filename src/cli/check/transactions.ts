import type { IsolationLevel, IsolationResult } from '../../../checker/index.ts';
import { ISOLATION_LEVELS, judgeIsolation } from '../../../checker/transactions/index.ts';
import type { ReadHistory, ReadHistoryOptions } from '../../histories/read.ts';
import {
  isPipe,
  noTransactions,
  readTransactions,
  type ReadTransactions,
  transactionsIn,
} from '../../histories/transactions.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { isolationText } from '../../report/isolation/text.ts';
import { CHECK_SCHEMA } from '../../rundir/check-line.ts';
import type { TransactionJson } from '../../rundir/transaction-line.ts';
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
}

const WITHOUT_NIL =
  'reads of nil were not judged: for a history of Elle, pass --isolation strict-serializable';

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
  parts: Parts & { readonly history: ReadHistory; readonly readNs: number },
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
    let checked = judge(read, found.lacksNilReads ? WITHOUT_NIL : undefined);
    if (found.lacksNilReads && !isPipe(parts.path)) {
      // Reads of nil are evidence too, but only --isolation lets them overrule the model.
      const whole = judge(await readTransactions(parts.path, parts));
      const isSame = whole.verdict.valid === checked.verdict.valid;
      if (isSame || !hasModel) checked = whole;
      else if (whole.verdict.valid === false) process.stderr.write(nilDecides(file));
    }
    const { valid } = checked.verdict;
    const isDoubtful = valid === 'unknown' || (!valid && found.readsZero);
    return hasModel && isDoubtful ? undefined : checked;
  } catch (error) {
    if (hasModel && error instanceof UserError) return undefined;
    throw error;
  }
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
