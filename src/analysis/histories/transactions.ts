import {
  FastTransactionReader,
  type DecodableTransactionHistory,
} from '../../../checker/transactions/index.ts';
import type { ConversionError, FieldReport } from '../../../checker/internal.ts';
import { UserError } from '../../lib/user-error.ts';
import type { RewindableHistoryInput } from './input.ts';
import type { LoadedHistory, ReadHistoryOptions } from './read.ts';
import { toReadError } from './source.ts';

export interface TransactionReadResult {
  readonly history: DecodableTransactionHistory;
  /** Whether the last event was truncated because its writer was interrupted. */
  readonly isTorn: boolean;
  /** False if reading was aborted before the end of the file. */
  readonly isWhole: boolean;
  /** Notes on skipped input and on how ambiguous input was interpreted. */
  readonly remarks: readonly string[];
  readonly fields: FieldReport | undefined;
}

type TransactionInput = Pick<RewindableHistoryInput, 'path' | 'source'>;
type TransactionReadOptions = Pick<ReadHistoryOptions, 'signal' | 'onRead'>;

/**
 * Reads a file that is known to contain transactions, such as the history of a run.
 *
 * @throws UserError like `readHistory`; GONG-E391 if the operations are not transactions
 */
export async function readTransactions(
  input: TransactionInput,
  options: TransactionReadOptions,
): Promise<TransactionReadResult> {
  const fast = await readTransactionsFast(input, options);
  if (fast !== undefined) return fast;
  const { readHistory } = await import('./read.ts');
  const reading = { nil: 'absent', isTransactional: true } as const;
  const read = await readHistory(input.path, { ...options, reading, source: await input.source() });
  const transactions = await convertToTransactions(read);
  if ('message' in transactions) throw notTransactionsError(input.path, transactions);
  return transactions;
}

/** Reads transactions with the fast reader. Returns undefined if that reader declines the file. */
export async function readTransactionsFast(
  input: TransactionInput,
  { signal, onRead }: TransactionReadOptions,
): Promise<TransactionReadResult | undefined> {
  const reader = new FastTransactionReader();
  let isWhole = false;
  try {
    await using source = await input.source();
    while (!isWhole) {
      if (signal?.aborted === true) break;
      const chunk = await source.next();
      isWhole = chunk.length === 0;
      if (!reader.push(chunk)) return undefined;
      onRead?.({ position: source.position, size: source.size });
    }
  } catch (cause) {
    throw toReadError(input.path, cause) ?? cause;
  }
  const history = isWhole ? reader.finish() : reader.finishCompleteLines();
  const { remarks, report: fields } = reader.ledger;
  return history && { history, isTorn: false, isWhole, remarks, fields };
}

/** Converts the operations that the general reader returned to transactions. */
export async function convertToTransactions(
  read: LoadedHistory,
  guard: ReadHistoryOptions['guard'] = (work) => work(),
): Promise<TransactionReadResult | ConversionError> {
  const { convertColumns } = await import('../../../checker/internal.ts');
  const history = await guard(() => convertColumns(read));
  const { isTorn, isWhole, remarks, fields } = read;
  return 'message' in history ? history : { history, isTorn, isWhole, remarks, fields };
}

export function notTransactionsError(
  path: string,
  { line, message, file = path, isMismatch }: Omit<ConversionError, 'hasLists'>,
): UserError {
  if (isMismatch === true) {
    return new UserError({
      kind: 'usage',
      code: 'GONG-E635',
      what: `${file}:${line}: ${message}`,
      why: 'a committed transaction must repeat the steps of its invocation, or a lost step would go unchecked',
      fix: 'correct the recorder; a client that learns its steps during the transaction records an invocation without steps',
    });
  }
  return new UserError({
    kind: 'usage',
    code: 'GONG-E391',
    what: `${file}:${line}: ${message}`,
    why:
      'isolation checking requires transactions on lists or registers that never write the same ' +
      'value twice to a key',
    fix:
      'record each transaction as an invoke and a completion with a value such as ' +
      '[["append","x",1],["r","x",[1]]] or [["w","x",1],["r","x",1]]',
  });
}
