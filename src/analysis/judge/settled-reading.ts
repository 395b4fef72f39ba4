import { HistoryInput, isPipe } from '../histories/input.ts';
import { nilOf, type Reading, readInput } from '../histories/read.ts';
import { UserError } from '../../lib/user-error.ts';
import { loadOperations } from './analyze.ts';

/**
 * The options with which a stream of events means what `gong check` takes the file to mean. A stream
 * cannot revise its start, so this reads the file beforehand. For a pipe, only the first entries
 * decide.
 *
 * @returns the options, and the order that counts; that is undefined if a pipe leaves it open
 * @throws UserError like `readHistory`
 */
export async function settledReading(
  path: string,
  given: Reading,
  signal: AbortSignal | undefined,
): Promise<{ readonly reading: Reading; readonly order: Reading['order'] }> {
  const inferring: Reading = { isIndependent: 'auto', ...given };
  if (isPipe(path)) return { reading: inferring, order: given.order };
  await using input = await HistoryInput.open(path);
  const { reading, isRearranged, columns } = await readInput(input, { reading: inferring, signal });
  const order = reading.order ?? (isRearranged === true ? 'time' : 'lines');
  if (given.nil !== undefined || nilOf(path, input.head, given) !== 'unknown')
    return { reading, order };
  const mayHaveTransactions = input.mayHaveTransactions || columns.functions.includes('txn');
  const isOfElle = mayHaveTransactions && (await isCheckedByIsolation(path, given, signal));
  return { reading: { ...reading, nil: isOfElle ? 'absent' : 'unknown' }, order };
}

/** In a history that is checked by isolation, a read of nil found its key absent. */
async function isCheckedByIsolation(
  path: string,
  reading: Reading,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const request = { name: path, paths: [path], reading, signal };
  try {
    return (
      (await loadOperations({ ...request, budgetNs: Infinity, memoryBytesMax: Infinity })) ===
      'transactions'
    );
  } catch (error) {
    // A history that `gong check` refuses can still be converted, and keeps all of its reads.
    if (error instanceof UserError) return true;
    throw error;
  }
}
