import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupByKey, sliceColumns } from '../../history/by-key.ts';
import type { Operation } from '../../history/history.ts';
import { Table, type Columns } from '../../history/table.ts';
import { mulberry32 } from '../../testing/generate.ts';
import { propertyTestRuns } from '../../testing/runs.ts';
import { openGeneralReader } from '../column-reader.ts';
import type { ColumnReader, ColumnResult } from '../column-result.ts';
import type { ReadOptions } from '../formats.ts';
import { openCsvColumns } from './table-columns.ts';

/** @param size - the chunk size in bytes */
function read(reader: ColumnReader, text: string, size: number): object {
  const bytes = new TextEncoder().encode(text);
  for (let at = 0; at < bytes.length; at += size) {
    const error = reader.push(bytes.subarray(at, at + size));
    if (error !== undefined) return { error };
  }
  return toComparable(reader.finish());
}

function toComparable(result: ColumnResult): object {
  if (!result.ok) return { error: result.error };
  const { columns, lines, ...rest } = result.history;
  const { refused, functions, processNames, furtherProcesses } = columns;
  return {
    ...rest,
    lines: lines === undefined ? undefined : [...lines],
    functions,
    processNames: [...(processNames ?? [])],
    furtherProcesses,
    operations: new Table(columns).operations(),
    refused: refused === undefined ? undefined : byKey(refused),
  };
}

function byKey(columns: Columns): readonly Operation[] {
  const { columns: grouped, starts } = groupByKey(columns);
  return Array.from(starts.subarray(1), (end, i) =>
    new Table(sliceColumns(grouped, starts[i] as number, end)).operations(),
  ).flat();
}

type Random = () => number;
type Cells = Readonly<Record<string, string>>;

/** Unusual cell values that need the general reader, by column. */
const UNUSUAL_CELLS: Readonly<Record<string, readonly string[]>> = {
  process: ['', '1.0', '-1', '007', 'ä', 'nemesis', '"a"', '" a"', 'null', '#1', '2147483647'],
  type: ['invoke', '', 'error', 'Done', '"ok"', 'timeout'],
  f: ['', 'frobnicate', '"write"', 'Compare and set', 'null'],
  key: ['', '7', '"7"', 'null', 'ü', '[1]', '" k"'],
  value: (
    "|null|NA|nil|true|False|abc|a b|ü|'=1|'x|[1|1,5|1.5|007|-0|-3|1e3|+4|null5|2147483647|1073741824|" +
    '12345678901234567|"[1, 2]"|[3 4]|" x"|""|"a""b"|"k,1"|"two\nlines"|"{""a"": 1}"|a"b'
  ).split('|'),
  time: (
    '|0|-1|x|1e6|1000000.|9223372036854775807|2147483647|12:00|1,5|2026-01-01T00:00:00Z|"5"|' +
    '00000000000000000000007|123456789012345678|0.1234567890123456'
  ).split('|'),
  applied: ['true', 'false', 'no', '0', 'perhaps'],
  output: ['5', 'null', 'x1', 'true', '[1]', 'no', '0'],
  error: ['timeout', 'null', 'OK'],
  node: ['null', '"n2"', 'ü'],
};

/** Replaces the given share of cells with unusual values. */
function injectUnusualCells(random: Random, cells: Cells, share: number): Cells {
  const changed = Object.entries(cells).map(([column, cell]) => {
    const odd = UNUSUAL_CELLS[['start', 'end'].includes(column) ? 'time' : column] ?? [];
    if (random() < share && odd.length > 0) return [column, pick(random, odd)];
    return [column, random() < 0.05 ? ` ${cell} ` : cell];
  });
  return Object.fromEntries(changed);
}

function pick<T>(random: Random, all: readonly T[]): T {
  return all[Math.floor(random() * all.length)] as T;
}

const FUNCTIONS = ['read', 'write', 'cas', 'Write', 'GET', 'put', 'dequeue', 'acquire'];
const PROCESSES = ['0', '1', '2', '17', 'a', 'client-1'];

function valueFor(random: Random): string {
  const number = String(Math.floor(random() * 20));
  return pick(random, [number, number, `x${number}`, '']);
}

/** A comment long enough to end header detection, so that later rows can take the fast path. */
const COMMENT = `#${'.'.repeat(1 << 15)}`;

/** @param rows - the first four precede the end of header detection */
function table(random: Random, columns: readonly string[], rows: readonly Cells[]): string {
  const separator = pick(random, [',', ',', ';', '\t', '|']);
  const lines = rows.map((cells) => columns.map((column) => cells[column] ?? '').join(separator));
  const all = [columns.join(separator), ...lines.slice(0, 4), COMMENT, ...lines.slice(4)];
  return all.join(pick(random, ['\n', '\n', '\r\n'])) + pick(random, ['\n', '']);
}

const OPTIONS: readonly ReadOptions[] = [
  {},
  {},
  { nil: 'unknown' },
  { timeUnit: 'ms' },
  { mapping: { functions: { put: 'write' }, types: { done: 'ok' } } },
];

/** Compares both readers on random tables, in which a share `odd` of the cells is unusual. */
function compare(tableOf: (random: Random, odd: number) => string): void {
  const seen = { histories: 0, errors: 0 };
  fc.assert(
    fc.property(fc.integer(), (seed) => {
      const random = mulberry32(seed);
      const options = pick(random, OPTIONS);
      const text = tableOf(random, pick(random, [0, 0.005, 0.02]));
      const size = pick(random, [100, 4096, 1 << 20]);
      const expected = read(openGeneralReader('csv', options, {}), text, size);
      expect(read(openCsvColumns(options, {}), text, size)).toEqual(expected);
      if ('error' in expected) seen.errors++;
      else seen.histories++;
    }),
    // The example has an operation of a process with the name `nemesis`.
    { numRuns: propertyTestRuns(1500), examples: [[552_298_142], [-666_561_767]] },
  );
  expect(seen.histories).toBeGreaterThan(seen.errors / 4);
  expect(seen.errors).toBeGreaterThan(0);
}

test('the CSV fast path matches the general reader on rows with start and end', () => {
  compare((random, odd) => {
    const optional = ['type', 'key', 'output', 'applied', 'error', 'node', 'term'];
    const columns = [
      'process',
      'f',
      'value',
      'start',
      'end',
      ...optional.filter(() => random() < 0.6),
    ];
    const origin = pick(random, ['', '1766000000', '17660000']);
    const fraction = pick(random, ['', '', '.25', '.123456789']);
    const rows = Array.from({ length: 30 }, (_, i) => {
      const start = 100_000_000 + 10 * i + Math.floor(random() * 40);
      return injectUnusualCells(
        random,
        {
          process: pick(random, PROCESSES),
          type: pick(random, ['ok', 'ok', 'OK', 'success', 'fail', 'info']),
          f: pick(random, FUNCTIONS),
          key: pick(random, ['k1', 'k2', '3', 'k1']),
          value: valueFor(random),
          output: random() < 0.9 ? '' : valueFor(random),
          applied: '',
          error: '',
          node: pick(random, ['n1', 'n2', '']),
          term: '3',
          start: `${origin}${start}${fraction}`,
          end: `${origin}${start + Math.floor(random() * 30)}${fraction}`,
        },
        odd,
      );
    });
    return table(random, columns, rows);
  });
});

test('the CSV fast path matches the general reader on rows with one time and a duration', () => {
  compare((random, odd) => {
    const time = pick(random, ['time', 'start', 'end']);
    const rows = Array.from({ length: 30 }, (_, i) => {
      const cells = {
        process: pick(random, PROCESSES),
        type: pick(random, ['ok', 'ok', 'fail', 'info']),
        f: pick(random, FUNCTIONS),
        value: valueFor(random),
        [time]: String(1000 + 7 * i),
        latency: String(Math.floor(random() * 30)),
      };
      return injectUnusualCells(random, cells, odd);
    });
    return table(random, ['process', 'type', 'f', 'value', time, 'latency'], rows);
  });
});

test('the CSV fast path matches the general reader on rows of single events', () => {
  compare((random, odd) => {
    const optional = [
      'time',
      'key',
      'input',
      'output',
      'applied',
      'node',
      'servedBy',
      'error',
      'latency',
    ];
    const columns = ['process', 'type', 'f', 'value', ...optional.filter(() => random() < 0.6)];
    const pending = new Map<string, Cells>();
    const rows = Array.from({ length: 60 }, (_, i) => {
      const process = pick(random, PROCESSES);
      const invocation = pending.get(process);
      const event = invocation ?? {
        process,
        f: pick(random, FUNCTIONS),
        key: pick(random, ['k1', 'k2', '3']),
        node: 'n1',
      };
      if (invocation === undefined) pending.set(process, event);
      else pending.delete(process);
      return injectUnusualCells(
        random,
        {
          ...event,
          type:
            invocation === undefined ? 'invoke' : pick(random, ['ok', 'ok', 'ok', 'fail', 'info']),
          value: valueFor(random),
          time: String(1000 + 7 * i),
          input: '',
          output: random() < 0.9 ? '' : valueFor(random),
          applied: '',
          latency: invocation === undefined ? '' : '3',
          servedBy: pick(random, ['n2', '']),
          error: '',
        },
        odd,
      );
    });
    return table(random, columns, rows);
  });
});
