import { RewindableHistoryInput, isReadOnceInput } from '../histories/input.ts';
import {
  resolveNilMeaning,
  type HistoryReadSettings,
  readHistoryWithFallback,
} from '../histories/read.ts';
import { UserError } from '../../lib/user-error.ts';
import { loadOperations } from './analyze.ts';

/**
 * Determines read options with which a streaming reader interprets a file as `gong check` does. A
 * stream cannot revise earlier events, so the file is read once in advance. For a pipe, only the
 * first entries are considered.
 *
 * @returns the options and the event order, which may be undefined for a pipe
 * @throws UserError like `readHistory`
 */
export async function resolveStreamOptions(
  path: string,
  given: HistoryReadSettings,
  signal: AbortSignal | undefined,
): Promise<{
  readonly reading: HistoryReadSettings;
  readonly order: HistoryReadSettings['order'];
}> {
  const inferring: HistoryReadSettings = { isIndependent: 'auto', ...given };
  if (isReadOnceInput(path)) return { reading: inferring, order: given.order };
  await using input = await RewindableHistoryInput.open(path);
  const { reading, isRearranged, columns } = await readHistoryWithFallback(input, {
    reading: inferring,
    signal,
  });
  const order = reading.order ?? (isRearranged === true ? 'time' : 'lines');
  if (given.nil !== undefined || resolveNilMeaning(path, input.head, given) !== 'unknown')
    return { reading, order };
  const mayHaveTransactions = input.mayHaveTransactions || columns.functions.includes('txn');
  const isOfElle = mayHaveTransactions && (await readsNilAsAbsent(path, given, signal));
  return { reading: { ...reading, nil: isOfElle ? 'absent' : 'unknown' }, order };
}

/** Whether `gong check` takes a nil read in these transactions for an absent key. */
async function readsNilAsAbsent(
  path: string,
  reading: HistoryReadSettings,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const limits = { budgetNs: Infinity, memoryBytesMax: Infinity, signal };
  try {
    const loaded = await loadOperations({ name: path, paths: [path], reading, ...limits });
    return typeof loaded === 'string' || loaded.reading.nil === 'absent';
  } catch (error) {
    // A history that `gong check` rejects can still be converted, with all of its reads.
    if (error instanceof UserError) return true;
    throw error;
  }
}
