import { basename } from 'node:path';
import {
  joinColumns,
  orderByTime,
  TIME_UNITS,
  type TimeUnit,
} from '../../../checker/linearizability.ts';
import { mergeFieldReports } from '../../../checker/internal.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { RewindableHistoryInput } from './input.ts';
import {
  type LoadedHistory,
  type ReadHistoryOptions,
  type HistoryReadSettings,
  readHistoryWithFallback,
  type HistoryWithReadSettings,
} from './read.ts';

/** One history, which may consist of the logs of several clients. */
export interface MergedHistory extends Pick<HistoryWithReadSettings, 'shape' | 'reading'> {
  /** Whether any event has a key. */
  readonly hasKeys: boolean;
  /** The functions of all operations, including the failed ones. */
  readonly functions: readonly string[];
  /**
   * Returns the history ordered by timestamp.
   *
   * @param slackNs - the maximum clock error; each operation is widened by it at both ends
   */
  orderByTime(slackNs: number): LoadedHistory;
}

interface ClientLog {
  readonly input: RewindableHistoryInput;
  readonly name: string;
  readonly history: HistoryWithReadSettings;
}

interface ClientLogWithClock extends ClientLog {
  readonly clock: NonNullable<LoadedHistory['clock']>;
}

type LogReadOptions = Omit<ReadHistoryOptions, 'source'>;

/**
 * Reads one file, or the logs of several clients whose clocks are assumed to be synchronized.
 *
 * @param isByTime - false for a single file whose reader determines the event order
 * @throws UserError like `readHistory`; GONG-E275 if the logs have no comparable timestamps
 */
export async function readLogs(
  inputs: readonly RewindableHistoryInput[],
  isByTime: boolean,
  options: LogReadOptions,
): Promise<MergedHistory> {
  const logs = await readLogsWithSameShape(inputs, options);
  const first = defined(logs[0], 'the history has no input file').history;
  const { reading } = first;
  const hasKeys = logs.some(({ history }) => history.columns.keys.length > 0);
  const functions = logs.flatMap(({ history: { columns } }) =>
    columns.functions.concat(columns.refused?.functions ?? []),
  );
  const common = { reading, hasKeys, functions: [...new Set(functions)] };
  const active = logs.filter(({ history }) => history.events > 0);
  if (!isByTime || active.length === 0) {
    const widen = (slackNs: number): LoadedHistory =>
      slackNs === 0 ? first : orderByTime(first, { slackNs });
    return { ...common, shape: first.shape, orderByTime: widen };
  }
  const some = (flag: keyof DetectedValueShape): boolean =>
    logs.some(({ history }) => history.shape?.[flag]);
  // Most isolation levels ignore real time, so transaction logs can be merged without timestamps.
  const isUntimed =
    some('hasCompletionsOnly') ||
    (some('isTransactional') && active.length > 1 && active.some(({ history }) => !history.clock));
  const shape = {
    isIndependent: some('isIndependent'),
    isTransactional: some('isTransactional'),
    hasCompletionsOnly: isUntimed,
    ...(some('hasMisspelledSteps') && { hasMisspelledSteps: true }),
    setReadLine: logs.map(({ history }) => history.shape?.setReadLine).find(Boolean),
  };
  const timed = isUntimed ? undefined : await alignClocks(active, options);
  return { ...common, shape, orderByTime: createLogMerger(timed ?? active, shape) };
}

type DetectedValueShape = NonNullable<LoadedHistory['shape']>;

function createLogMerger(
  logs: readonly (ClientLog & Partial<ClientLogWithClock>)[],
  shape: DetectedValueShape,
): MergedHistory['orderByTime'] {
  const zeros = logs.map(({ clock }) => clock?.zeroNs ?? 0n);
  const first = zeros.reduce((a, b) => (b < a ? b : a));
  const joinedColumns = joinColumns(
    logs.map(({ name, history: { columns, events }, clock }) => {
      return { columns, events, name, offsetNs: Number((clock?.zeroNs ?? 0n) - first) };
    }),
  );
  const sum = (count: (history: LoadedHistory) => number): number =>
    logs.reduce((total, { history }) => total + count(history), 0);
  const events = sum((history) => history.events);
  let before = 0;
  const nemesis = logs.flatMap(({ history: log, clock }) => {
    const [start, offsetNs] = [before, Number((clock?.zeroNs ?? 0n) - first)];
    before += log.events;
    return log.nemesis.map((one) => ({
      ...one,
      index: start + one.index,
      time: offsetNs + one.time,
    }));
  });
  const history = {
    columns: joinedColumns,
    shape,
    lines: undefined,
    nemesis,
    events,
    failed: sum(({ failed }) => failed),
    isTorn: logs.some(({ history: { isTorn } }) => isTorn),
    isWhole: logs.every(({ history: { isWhole } }) => isWhole),
    isRearranged: true,
    fields: mergeFieldReports(logs.flatMap(({ history: { fields } }) => fields ?? [])),
    remarks: logs.flatMap(({ name, history: { remarks } }) =>
      remarks.map((note) => (logs.length === 1 ? note : `${name}: ${note}`)),
    ),
  } as const;
  return (slackNs) => {
    const ordered = shape.hasCompletionsOnly ? history : orderByTime(history, { slackNs });
    // A merged history has no line numbers, so `lines` holds each event's 1-based position before
    // sorting.
    const former = ordered.lines ?? Int32Array.from({ length: events }, (_, i) => i + 1);
    const lines = former.map((position) => locateEvent(logs, position - 1).line);
    const fileOf = (index: number): string =>
      locateEvent(logs, (former[index] ?? index + 1) - 1).path;
    return { ...ordered, lines, ...(logs.length > 1 && { fileOf }) };
  };
}

/** Returns the file and line of the event at `position` in the concatenation of all logs. */
function locateEvent(
  logs: readonly ClientLog[],
  position: number,
): { readonly path: string; readonly line: number } {
  let before = 0;
  for (const { input, history } of logs) {
    const at = position - before;
    if (at < history.events) return { path: input.path, line: history.lines?.[at] ?? at + 1 };
    before += history.events;
  }
  return { path: logs.at(-1)?.input.path ?? '', line: 0 };
}

function readLog(
  input: RewindableHistoryInput,
  options: LogReadOptions,
  more: HistoryReadSettings,
): Promise<HistoryWithReadSettings> {
  return readHistoryWithFallback(input, { ...options, reading: { ...options.reading, ...more } });
}

/** A write-only log alone may not reveal that values are key-value pairs. */
async function readLogsWithSameShape(
  inputs: readonly RewindableHistoryInput[],
  options: LogReadOptions,
): Promise<readonly ClientLog[]> {
  const names = toDistinctBaseNames(inputs.map(({ path }) => path));
  const logs: ClientLog[] = [];
  for (const [i, input] of inputs.entries()) {
    logs.push({ input, name: names[i] ?? input.path, history: await readLog(input, options, {}) });
  }
  if (!logs.some(({ history }) => history.shape?.isIndependent)) return logs;
  for (const [i, log] of logs.entries()) {
    if (log.history.shape?.isIndependent === true) continue;
    logs[i] = { ...log, history: await readLog(log.input, options, { isIndependent: true }) };
  }
  return logs;
}

async function alignClocks(
  read: readonly ClientLog[],
  options: LogReadOptions,
): Promise<readonly ClientLogWithClock[]> {
  const timed = (log: ClientLog): ClientLogWithClock => {
    const { clock } = log.history;
    if (clock === undefined) throw noTimestampsError(log.input.path);
    return { ...log, clock };
  };
  const logs = read.map(timed);
  for (const [i, log] of logs.entries()) {
    const timeUnit = inferBetterTimeUnit(log, logs);
    if (timeUnit === undefined) continue;
    const isIndependent = log.history.shape?.isIndependent ?? false;
    const history = await readLog(log.input, options, { timeUnit, isIndependent });
    logs[i] = timed({ ...log, history });
  }
  if (new Set(logs.map(hasRelativeClock)).size > 1) throw incomparableClocksError(logs);
  return logs;
}

/**
 * Corrects the guessed time unit of a log. The unit is guessed per log from fractions and column
 * names, and may be too small without such hints. A log adopts the unit of another log if that
 * brings their time ranges closer together.
 */
function inferBetterTimeUnit(
  log: ClientLogWithClock,
  logs: readonly ClientLogWithClock[],
): TimeUnit | undefined {
  const { nsPerUnit, isTold } = log.clock;
  const others = logs.filter(({ clock }) => clock.nsPerUnit > nsPerUnit);
  const [other] = others;
  if (isTold || other === undefined) return undefined;
  const [from, to] = findTimeRange(other);
  const [begin, end] = findTimeRange(log);
  const gapIn = (factor: number): number => Math.max(0, begin * factor - to, from - end * factor);
  const factor = other.clock.nsPerUnit / nsPerUnit;
  const unit = TIME_UNITS[Math.round(Math.log10(other.clock.nsPerUnit) / 3)];
  return gapIn(factor) < gapIn(1) ? unit : undefined;
}

/** Returns the times of the log's first and last invocation, in nanoseconds on its own clock. */
function findTimeRange({ clock, history }: ClientLogWithClock): readonly [number, number] {
  const { size, invokeTime } = history.columns;
  let [least, greatest] = [Infinity, -Infinity];
  for (let row = 0; row < size; row++) {
    least = Math.min(least, invokeTime[row] as number);
    greatest = Math.max(greatest, invokeTime[row] as number);
  }
  return [Number(clock.zeroNs) + least, Number(clock.zeroNs) + greatest];
}

/** Whether the log's clock counts from program start rather than from the Unix epoch. */
function hasRelativeClock({ clock }: ClientLogWithClock): boolean {
  return clock.zeroNs < YEAR_NS;
}

const YEAR_NS = 31_536_000_000_000_000n;

/** Returns the base names of the paths if they are distinct, and otherwise the full paths. */
function toDistinctBaseNames(paths: readonly string[]): readonly string[] {
  const short = paths.map((path) => basename(path));
  return new Set(short).size === paths.length ? short : paths;
}

function noTimestampsError(path: string): UserError {
  return usageError({
    code: 'GONG-E275',
    what: `${path} cannot be merged with other logs`,
    why: 'the log has no timestamps that are comparable with those of the other logs',
    fix: 'record the start and end time of each operation, or check the file separately',
  });
}

function incomparableClocksError(logs: readonly ClientLogWithClock[]): UserError {
  const late = logs.find((log) => !hasRelativeClock(log));
  const early = logs.find(hasRelativeClock);
  return usageError({
    code: 'GONG-E275',
    what: `${early?.input.path} and ${late?.input.path} cannot be merged`,
    why: 'one log uses dates or Unix time, and the other counts from an unknown starting point',
    fix: 'record both logs with the same kind of clock',
  });
}
