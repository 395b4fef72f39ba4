import {
  ISOLATION_LEVELS,
  judgeIsolation,
  type IsolationLevel,
  type IsolationResult,
} from '../../../checker/index.ts';
import { noTransactions, readTransactions } from '../../histories/transactions.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { isolationText } from '../../report/isolation/text.ts';
import { CHECK_SCHEMA } from '../../rundir/check-line.ts';
import type { TransactionJson } from '../../rundir/transaction-line.ts';
import { coloured } from '../coloured.ts';
import { usageError } from '../failure-message.ts';
import type { CheckFlags } from './check.ts';
import { CheckProgress } from './progress.ts';

interface Parts {
  readonly path: string;
  /** Of a run, or of `--model`. */
  readonly model: string | undefined;
  readonly signal: AbortSignal;
}

/** Judges the isolation of transactions that append to lists. */
export async function checkTransactionFile(
  file: string,
  flags: CheckFlags,
  { path, model, signal }: Parts,
): Promise<{
  readonly verdict: TransactionJson;
  readonly isWhole: boolean;
  readonly text: string;
}> {
  const isolation = levelOf(flags.isolation);
  requireFitting(file, flags, model);
  const now = (): number => performance.now() * MILLISECOND;
  using progress = new CheckProgress(file, flags);
  const begin = now();
  const onRead = progress.read.bind(progress);
  const { history, isTorn, isWhole } = await readTransactions(path, { signal, onRead });
  const read = now();
  let decided = read;
  const result = judgeIsolation(history, isolation, {
    isVerified: flags.verify,
    onDecided: () => {
      decided = now();
    },
  });
  if ('message' in result) throw noTransactions(path, result);
  const end = now();
  const times = { readNs: read - begin, elapsedNs: end - read, verifyNs: end - decided };
  const verdict = reported(result, { file, torn: isTorn, ...times });
  const notes = isTorn ? ['the last event is cut off, and was left out'] : [];
  const text =
    flags.json === true
      ? `${JSON.stringify(verdict)}\n`
      : coloured(`${file}\n${isolationText(result, { ...times, notes })}`, process.stdout);
  return { verdict, isWhole, text };
}

function reported(
  result: IsolationResult,
  beside: Pick<TransactionJson, 'file' | 'torn' | 'readNs' | 'elapsedNs' | 'verifyNs'>,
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
function levelOf(name: string = 'strict-serializable'): IsolationLevel {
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
function requireFitting(file: string, flags: CheckFlags, model: string | undefined): void {
  const unfit = {
    '--engine': flags.engine !== 'auto',
    '--merge': flags.merge === true,
    '--clock-error': flags.clockError !== undefined,
    '--expect': flags.expect !== undefined,
    '--explain': flags.explain === true || flags.explainDir !== undefined,
    '--initial': flags.initial !== undefined || flags.total !== undefined,
    '--nil': flags.nil !== undefined,
    '--values': flags.values !== undefined,
    '--independent': flags.independent === true,
    '--mapping': flags.mapping !== undefined,
    '--order': flags.order !== undefined,
  };
  const flag = Object.entries(unfit).find(([, isGiven]) => isGiven)?.[0];
  if (flag === undefined && model === undefined) return;
  throw usageError({
    code: 'GONG-E392',
    what:
      flag === undefined
        ? `--isolation does not go with ${file}, which is judged by the model ${model}`
        : `${flag} does not go with ${file}, whose transactions are judged by their isolation`,
    why: 'isolation is judged from events of transactions that append to lists, in their order',
    fix: flag === undefined ? 'leave --isolation out' : `leave ${flag} out`,
  });
}
