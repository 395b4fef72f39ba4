import { isDeepStrictEqual } from 'node:util';
import { RewindableHistoryInput, isReadOnceInput } from '../histories/input.ts';
import {
  resolveNilMeaning,
  type HistoryReadSettings,
  type HistoryWithReadSettings,
  readHistoryWithFallback,
} from '../histories/read.ts';
import { ambiguousTimeError } from '../histories/time-meaning.ts';
import { formatDuration } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { loadOperations } from './analyze.ts';
import { guessModel } from './choose-model.ts';
import { reviewSuspectFields } from './unchecked/ignored-fields.ts';
import { findUncheckedWriteResults } from './unchecked/write-results.ts';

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
  /** Notes on evidence that a check of the converted history may miss. */
  readonly notes: readonly string[];
}> {
  const inferring: HistoryReadSettings = { isIndependent: 'auto', ...given };
  if (isReadOnceInput(path))
    return { reading: { ...inferring, mustStateTime: true }, order: given.order, notes: [] };
  await using input = await RewindableHistoryInput.open(path);
  const history = await readHistoryWithFallback(input, {
    reading: inferring,
    signal,
  });
  const { reading, isRearranged, columns } = history;
  const notes = [
    ...reviewSuspectFields(path, history),
    ...describeWriteResults(path, history),
    ...(await reviewTimeMeaning(input, history, signal)),
  ];
  const order = reading.order ?? (isRearranged === true ? 'time' : 'lines');
  if (given.nil !== undefined || resolveNilMeaning(path, input.head, given) !== 'unknown')
    return { reading, order, notes };
  const mayHaveTransactions = input.mayHaveTransactions || columns.functions.includes('txn');
  const isOfElle = mayHaveTransactions && (await readsNilAsAbsent(path, given, signal));
  return { reading: { ...reading, nil: isOfElle ? 'absent' : 'unknown' }, order, notes };
}

/**
 * The output cannot express that a time may be the start or the end of its operation.
 *
 * @throws UserError GONG-E637 if the order of the events, and so a verdict, depends on that
 */
async function reviewTimeMeaning(
  input: RewindableHistoryInput,
  { fields, reading, lines, columns }: HistoryWithReadSettings,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const { assumedStart: field, roundingNs } = fields?.durations ?? {};
  if (roundingNs === undefined) return [];
  const slack = roundingNs < 2e3 ? `${Math.ceil(roundingNs / 2)}ns` : `${roundingNs / 2e3}us`;
  const rounding = `the times or durations are rounded to ${formatDuration(roundingNs)}; check the output with --clock-error ${slack}`;
  if (field === undefined) return [rounding];
  const asEnd = await readHistoryWithFallback(input, {
    reading: { ...reading, timeIs: 'end' },
    signal,
  });
  const orderOf = (its: typeof columns) => [its.invoke, its.return, its.input, its.output, its.f];
  if (isDeepStrictEqual([lines, orderOf(columns)], [asEnd.lines, orderOf(asEnd.columns)]))
    return [rounding];
  throw ambiguousTimeError({ name: input.path, field }, 'the order of the events depends on it');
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

function describeWriteResults(name: string, history: HistoryWithReadSettings): readonly string[] {
  try {
    const modelled = { name, history, model: guessModel(name, history), isGuessed: true };
    return findUncheckedWriteResults(modelled, history.reading).map(({ note }) => note);
  } catch (error) {
    // A history without a built-in model can still be converted.
    if (error instanceof UserError) return [];
    throw error;
  }
}
