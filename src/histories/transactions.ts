import { once } from 'node:events';
import { existsSync, statSync } from 'node:fs';
import { Readable } from 'node:stream';
import type { TransactionError, TransactionHistory } from '../../checker/index.ts';
import { hasListTransactions, TransactionReader } from '../../checker/transactions/index.ts';
import { UserError } from '../lib/user-error.ts';
import { HEAD_BYTES, headOf, type Source, streamSource } from './byte-source.ts';
import type { ReadHistory, ReadHistoryOptions } from './read.ts';
import { openSource, STANDARD_INPUT, unreadable } from './source.ts';

/** Whether a file begins as a history of transactions that append to lists. */
export async function holdsTransactions(path: string): Promise<boolean> {
  try {
    const head = path === STANDARD_INPUT ? await headOfInput() : await headOfFile(path);
    return hasListTransactions(new TextDecoder().decode(head.subarray(0, HEAD_BYTES)));
  } catch (error) {
    // Whoever reads the file next finds the same error, and knows more about it.
    if (error instanceof UserError || unreadable(path, error) !== undefined) return false;
    throw error;
  }
}

async function headOfFile(path: string): Promise<Uint8Array> {
  if (isPipe(path)) return new Uint8Array(0);
  await using source = await openSource(path);
  return await headOf(source, HEAD_BYTES);
}

/** What has arrived at standard input, which stays there to be read. */
async function headOfInput(): Promise<Uint8Array> {
  const { stdin } = process;
  if (stdin.readableLength === 0) await Promise.race([once(stdin, 'readable'), once(stdin, 'end')]);
  const head = stdin.read() as Buffer | null;
  if (head === null) return new Uint8Array(0);
  stdin.unshift(head);
  // It may be packed, and its end is missing: the first piece is enough.
  await using source = await streamSource(Readable.from([head]), undefined);
  return await source.next();
}

export interface ReadTransactions {
  readonly history: TransactionHistory;
  /** The last event was cut off, because its writer was interrupted. */
  readonly isTorn: boolean;
  /** False when the signal came before the end of the file. */
  readonly isWhole: boolean;
  /** What was left out, or taken in one of several ways: a sentence each. */
  readonly remarks: readonly string[];
}

/**
 * Reads transactions on lists or on registers. Plain events in EDN or JSON take a fast reader. All
 * else takes the reader of other histories, which knows tables, logs and other names of fields.
 *
 * @throws UserError GONG-E101 for a file that cannot be read, GONG-E391 for one with anything else
 */
export async function readTransactions(
  path: string,
  options: ReadHistoryOptions = {},
): Promise<ReadTransactions> {
  const { format: _, ...told } = options.reading ?? {};
  const readAnyFormat = async (source?: Source): Promise<ReadTransactions> => {
    const { readHistory } = await import('./read.ts');
    const reading = { ...options.reading, nil: 'absent' } as const;
    return transactionsIn(path, await readHistory(path, { ...options, reading, source }));
  };
  if (Object.keys(told).length > 0) return readAnyFormat();
  const kept: Uint8Array[] = [];
  const fast = await readEvents(path, options, kept);
  if ('history' in fast && (fast.isPlain || !fast.isWhole)) return fast;
  try {
    const source =
      kept.length === 0 ? undefined : await streamSource(Readable.from(kept), undefined);
    return await readAnyFormat(source);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    if ('message' in fast) throw error.code === 'GONG-E391' ? error : noTransactions(path, fast);
    return {
      ...fast,
      remarks: ['the order of the lines counts; times and keys of events were ignored'],
    };
  }
}

/** @param kept - gets all bytes of a pipe, which cannot be read a second time */
async function readEvents(
  path: string,
  { signal, onRead }: ReadHistoryOptions,
  kept: Uint8Array[],
): Promise<(ReadTransactions & { readonly isPlain: boolean }) | TransactionError> {
  const reader = new TransactionReader();
  let isWhole = false;
  let error: TransactionError | undefined;
  try {
    await using source = await openSource(path);
    const isKept = isPipe(path);
    while (!isWhole) {
      if (signal?.aborted === true || (error !== undefined && !isKept)) break;
      const piece = await source.next();
      isWhole = piece.length === 0;
      if (isKept && !isWhole) kept.push(new Uint8Array(piece));
      error ??= reader.push(piece);
      onRead?.({ position: source.position, size: source.size });
    }
  } catch (cause) {
    throw unreadable(path, cause) ?? cause;
  }
  if (error !== undefined) return error;
  const read = reader.finish();
  if (!read.ok) return read.error;
  return {
    history: read.history,
    isTorn: read.isTorn,
    isWhole,
    remarks: [],
    isPlain: reader.isPlain,
  };
}

/** @throws UserError GONG-E391 when the operations of the history are no transactions */
export async function transactionsIn(path: string, read: ReadHistory): Promise<ReadTransactions> {
  const { transactionsOf } = await import('../../checker/index.ts');
  const history = transactionsOf(read);
  if ('message' in history) throw noTransactions(path, history);
  return { history, isTorn: read.isTorn, isWhole: read.isWhole, remarks: read.remarks };
}

/** A pipe can be read only once. */
export function isPipe(path: string): boolean {
  if (path === STANDARD_INPUT) return true;
  const found = existsSync(path) ? statSync(path) : undefined;
  return found?.isFile() === false && !found.isDirectory();
}

export function noTransactions(path: string, { line, message }: TransactionError): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E391',
    what: `${path}:${line}: ${message}`,
    why: 'isolation is judged from transactions on lists or on registers, in which no value is written twice to a key',
    fix: 'write them as {"type":"ok","process":1,"value":[["append","x",1],["r","x",[1]]]}, or with ["w","x",1] and ["r","x",1]',
  });
}
