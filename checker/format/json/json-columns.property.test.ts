import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { HistoryEvent, Json } from '../../history/history.ts';
import { Table } from '../../history/table.ts';
import { mulberry32 } from '../../testing/generate.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import { simulateEvents } from '../../testing/simulate.ts';
import { openColumns } from '../column-reader.ts';
import type { ReadOptions } from '../formats.ts';

/** Reads the bytes in chunks and returns the operations with their lines, or the error. */
function columnsOf(bytes: Uint8Array, options: ReadOptions, offsets: readonly number[]): unknown {
  const reader = openColumns('json', options);
  const ends = [...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  ends.sort((a, b) => a - b);
  for (const [i, end] of ends.entries()) {
    const error = reader.push(bytes.subarray(ends[i - 1] ?? 0, end));
    if (error !== undefined) return error;
  }
  const result = reader.finish();
  if (!result.ok) return result.error;
  const { columns, lines, ...more } = result.history;
  const functions = columns.functions.toSorted();
  return { ...more, lines, functions, operations: new Table(columns).operations() };
}

/** Reads without the fast path, which an empty mapping disables. */
function readWithoutFastPath(bytes: Uint8Array, options: ReadOptions): unknown {
  return columnsOf(bytes, { ...options, mapping: {} }, []);
}

/** Aliases of Gong's fields, and unrelated field names. */
const OTHER_NAMES = (
  'client thread op action kind result output input id end begin start ts timestamp Process VALUE ' +
  'object host latency msg x __proto__'
).split(' ');
const OTHERS: readonly Json[] = JSON.parse(
  '[null, true, 0, 12, -3, 0.25, 1700000000.123, "n1", "a \\"b\\"\\n", "ü", "7", "ok", [], [1, "a"], {},' +
    ' {"a": {"b": [null]}}, 1152921504606846976]',
);

/** The formatting choices for one generated file. */
interface Style {
  readonly seed: number;
  readonly time: 'none' | 'null' | 'ns' | 'seconds' | 'since 1970' | 'date' | 'any';
  readonly process: 'number' | 'name' | 'digits' | 'any';
  readonly key: 'none' | 'text' | 'number' | 'any';
  readonly others: readonly string[];
  readonly hasIndex: boolean;
  readonly hasNulls: boolean;
  /** The share of fields that are missing, have an unusual value or are out of order. */
  readonly oddity: number;
  readonly space: string;
  readonly isArray: boolean;
}

function linesOf(events: readonly HistoryEvent[], style: Style): string {
  const random = mulberry32(style.seed);
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const isOdd = (): boolean => random() < style.oddity;
  const ranks = new Map<string, number>();
  const rank = (name: string): number => {
    const known = ranks.get(name) ?? random();
    ranks.set(name, known);
    return isOdd() ? random() : known;
  };
  const timeOf = (time: number, kind: Style['time']): string | undefined => {
    const seconds = `17000000${String(Math.floor(time / 1e9)).padStart(2, '0')}`;
    const fraction = String(time % 1e9).padStart(9, '0');
    const any = '1e5 -5 0.5 9007199254740993 12345.67890123456789 "x" 16 -0'.split(' ');
    return {
      none: undefined,
      null: 'null',
      ns: String(time),
      seconds: `${seconds}.${fraction.slice(0, pick([3, 6, 7, 9]))}`,
      'since 1970': `${seconds}${fraction}`,
      date: `"2026-01-01T00:00:00.${fraction}Z"`,
      any: pick(any),
    }[kind];
  };
  const processOf = (process: number, kind: Style['process']): Json => {
    if (kind === 'any') return pick<Json>([process, `c${process}`, String(process)]);
    return kind === 'number' ? process : kind === 'name' ? `c${process}` : String(process);
  };
  const keyOf = (kind: Style['key'], process: number | 'nemesis'): Json | undefined => {
    const number = process === 'nemesis' ? 0 : process % 3;
    if (kind === 'any') return pick<Json | undefined>([number, String(number), null, undefined]);
    return kind === 'none' ? undefined : kind === 'number' ? number : String(number);
  };
  const lines = events.map((event) => {
    const { index, time, type, process, f, key: _, value, ...more } = event;
    const its: Record<string, string | undefined> = { type: `"${type}"`, f: JSON.stringify(f) };
    if (style.hasIndex) its['index'] = String(isOdd() ? index + 5 : index);
    its['time'] = timeOf(time * 1000, isOdd() ? 'any' : style.time);
    its['process'] =
      process === 'nemesis'
        ? '"nemesis"'
        : JSON.stringify(processOf(process, isOdd() ? 'any' : style.process));
    if (value !== null || style.hasNulls) its['value'] = JSON.stringify(value);
    const key = keyOf(isOdd() ? 'any' : style.key, process);
    if (key !== undefined) its['key'] = JSON.stringify(key);
    for (const [name, each] of Object.entries(more)) its[name] = JSON.stringify(each);
    if (style.hasNulls) for (const name of ['node', 'error']) its[name] ??= 'null';
    const fields = Object.entries(its);
    for (const name of style.others) {
      if (!isOdd()) fields.push([name, JSON.stringify(pick(OTHERS))]);
    }
    if (isOdd()) fields.push([pick(fields)[0], JSON.stringify(pick(OTHERS))]);
    const { space } = style;
    const members = fields
      .filter((field): field is [string, string] => field[1] !== undefined)
      .map(([name, text]) => ({
        text: `${space}"${name}"${space}:${space}${text}`,
        at: rank(name),
      }))
      .toSorted((a, b) => a.at - b.at)
      .map(({ text }) => text);
    return `{${members.join(`${space},`)}${space}}`;
  });
  const commented = lines.map((line) =>
    isOdd() ? `\n${pick(['#', ' //'])} ${line}\n${line}` : line,
  );
  return style.isArray ? `[${commented.join(`${style.space},\n`)}]` : `${commented.join('\n')}\n`;
}

const styles: fc.Arbitrary<Style> = fc.record({
  seed: fc.nat(),
  time: fc.constantFrom('none', 'null', 'ns', 'ns', 'seconds', 'since 1970', 'date'),
  process: fc.constantFrom('number', 'number', 'name', 'digits'),
  key: fc.constantFrom('none', 'text', 'text', 'number'),
  others: fc.uniqueArray(fc.constantFrom(...OTHER_NAMES), { maxLength: 3 }),
  hasIndex: fc.boolean(),
  hasNulls: fc.boolean(),
  oddity: fc.constantFrom(0, 0, 0.01, 0.1),
  space: fc.constantFrom('', ' ', '  '),
  isArray: fc.boolean(),
});

/** Bytes that are either JSON syntax or invalid. */
const DAMAGE = Array.from(new TextEncoder().encode('{}[]:"\\ \n,09-.ex\u0000')).concat(0xff);

test('the JSON fast path matches the general reader on valid and corrupted input', () => {
  let errors = 0;
  let histories = 0;
  fc.assert(
    fc.property(
      fc.record({
        style: styles,
        // The general reader always reads the first lines, so the fast path needs long histories.
        operations: fc.constantFrom(20, 300, 400),
        model: fc.constantFrom('register', 'cas-register', 'kv', 'queue', 'set'),
        nil: fc.constantFrom('absent' as const, 'unknown' as const, undefined),
        initial: fc.constantFrom(undefined, undefined, 0),
        places: fc.array(fc.nat(), { maxLength: 4 }),
        damage: fc.array(fc.tuple(fc.nat(), fc.constantFrom(...DAMAGE)), { maxLength: 2 }),
        isDamaged: fc.boolean(),
      }),
      ({ style, operations, model, nil, initial, places: offsets, damage, isDamaged }) => {
        const { seed } = style;
        const events = simulateEvents({
          seed,
          model,
          operations,
          processes: 3,
          crashRate: 0.1,
        });
        const bytes = new TextEncoder().encode(linesOf(events, style));
        if (isDamaged) for (const [offset, byte] of damage) bytes[offset % bytes.length] = byte;
        const options = {
          ...(nil === undefined ? {} : { nil }),
          ...(initial === undefined ? {} : { initial }),
        };
        const read = columnsOf(bytes, options, offsets);
        expect(read).toEqual(readWithoutFastPath(bytes, options));
        if (typeof read === 'object' && read !== null && 'operations' in read) histories++;
        else errors++;
      },
    ),
    { numRuns: propertyTestRuns(800) },
  );
  expect(Math.min(errors, histories)).toBeGreaterThan(propertyTestRuns(60));
});
