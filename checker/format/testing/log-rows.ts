import type { Json } from '../../history/history.ts';
import type { RecordedClientCall, SeededRandom, RecordedHistory } from './recordings.ts';
import type { TimestampFormat } from './timestamp-formats.ts';

/** A column that a log may have. */
export type LogColumnName =
  | 'client'
  | 'f'
  | 'key'
  | 'value'
  | 'input'
  | 'output'
  | 'outcome'
  | 'applied'
  | 'start'
  | 'end'
  | 'time';

/** A timestamp as it appears in the file. */
export class FormattedTime {
  readonly text: string;
  readonly isNumber: boolean;

  constructor(text: string, isNumber: boolean) {
    this.text = text;
    this.isNumber = isNumber;
  }
}

/** The value of a field; undefined if it is empty. */
export type LogFieldValue = Json | FormattedTime | undefined;
export type LogRow = Readonly<Partial<Record<LogColumnName, LogFieldValue>>>;

/** Common spellings of the four event types. */
const EVENT_TYPE_SPELLINGS = [
  { invoke: 'invoke', ok: 'ok', fail: 'fail', info: 'info' },
  { invoke: 'INVOKE', ok: 'OK', fail: 'FAIL', info: 'INFO' },
  { invoke: 'call', ok: 'return', fail: 'failed', info: 'timeout' },
  { invoke: 'Request', ok: 'Success', fail: 'Failure', info: 'Unknown' },
];
const FUNCTION_NAME_STYLES: readonly ((f: string) => string)[] = [
  (f) => f,
  (f) => f,
  (f) => f.toUpperCase(),
  (f) => f.charAt(0).toUpperCase() + f.slice(1),
  (f) => (f === 'cas' ? 'compareAndSet' : f),
];
const CLIENT_NAME_STYLES: readonly ((client: number) => Json)[] = [
  (client) => client,
  (client) => `client-${client}`,
  (client) => `Worker ${client + 1}`,
];
const KEY_NAME_STYLES: readonly ((key: string) => Json)[] = [
  (key) => key,
  (key) => Number(key.slice(1)) + 7,
  (key) => `user ${key}`,
];

interface LogValueSpellings {
  readonly types: Readonly<Record<'invoke' | 'ok' | 'fail' | 'info', string>>;
  readonly f: (f: string) => string;
  readonly client: (client: number) => Json;
  readonly key: (key: string) => Json;
}

const pickNamingStyle = (dice: SeededRandom): LogValueSpellings => ({
  types: dice.pick(EVENT_TYPE_SPELLINGS),
  f: dice.pick(FUNCTION_NAME_STYLES),
  client: dice.pick(CLIENT_NAME_STYLES),
  key: dice.pick(KEY_NAME_STYLES),
});

const returnsValue = (f: string): boolean => ['read', 'get', 'dequeue', 'pop'].includes(f);

/** Returns one row per operation, ordered by start, by end or by client. */
export function operationRows(
  { calls }: RecordedHistory,
  times: TimestampFormat,
  dice: SeededRandom,
): readonly LogRow[] {
  const names = pickNamingStyle(dice);
  const at = (tick: number): FormattedTime => new FormattedTime(times.of(tick), times.isNumber);
  const hasAnswers = dice.nextBoolean(0.5);
  // Logs without an outcome column omit failed operations and the ends of indeterminate ones.
  const hasOutcome = dice.nextBoolean(0.8);
  const hasConditions = calls.some(({ applied }) => !applied);
  const never = dice.pick([undefined, undefined, 0, -1]);
  const logged = calls.filter(({ outcome }) => hasOutcome || outcome !== 'fail');
  const order = dice.pick([
    (call: RecordedClientCall) => call.start,
    (call: RecordedClientCall) => call.end ?? Infinity,
    (call: RecordedClientCall) => 1e6 * call.client + call.start,
  ]);
  return logged
    .toSorted((a, b) => order(a) - order(b) || a.start - b.start)
    .map((call): LogRow => {
      const { f, key, input, output, outcome, applied, start, end } = call;
      const isHeard = end !== undefined && (hasOutcome || outcome !== 'info');
      const condition = f === 'cas' || hasConditions ? applied : undefined;
      const answer =
        returnsValue(f) || f === 'incr' ? output : outcome === 'ok' ? condition : undefined;
      const value = returnsValue(f) ? output : input;
      return {
        client: names.client(call.client),
        f: names.f(f),
        ...(key === undefined ? {} : { key: names.key(key) }),
        ...(hasAnswers ? { input, output: answer } : { value }),
        ...(hasAnswers || !hasConditions
          ? {}
          : { applied: outcome === 'ok' && f === 'cas' ? applied : undefined }),
        ...(hasOutcome ? { outcome: names.types[outcome] } : {}),
        start: at(start),
        end: isHeard ? at(end) : never,
      };
    });
}

/** Returns one row per event, in time order. */
export function eventRows(
  { calls }: RecordedHistory,
  times: TimestampFormat,
  dice: SeededRandom,
): readonly LogRow[] {
  const names = pickNamingStyle(dice);
  const hasTimes = dice.nextBoolean(0.8);
  const hasConditions = calls.some(({ applied }) => !applied);
  const rows = calls.flatMap((call): (readonly [number, LogRow])[] => {
    const { f, key, input, output, outcome, applied, start, end } = call;
    const row = (
      tick: number,
      type: keyof LogValueSpellings['types'],
      value: Json,
    ): [number, LogRow] => [
      tick,
      {
        ...(hasTimes ? { time: new FormattedTime(times.of(tick), times.isNumber) } : {}),
        client: names.client(call.client),
        outcome: names.types[type],
        f: names.f(f),
        ...(key === undefined ? {} : { key: names.key(key) }),
        value,
        ...(hasConditions ? { applied: type === 'ok' && !applied ? false : undefined } : {}),
      },
    ];
    const began = row(start, 'invoke', input);
    return end === undefined
      ? [began]
      : [began, row(end, outcome, outcome === 'ok' ? output : input)];
  });
  return rows.toSorted(([a], [b]) => a - b).map(([, row]) => row);
}
