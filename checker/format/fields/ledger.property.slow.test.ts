import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Json } from '../../history/history.ts';
import type { JsonObject } from '../../history/json.ts';
import { Table } from '../../history/table.ts';
import { FastTransactionReader } from '../../transactions/fast-reader.ts';
import { openColumns, openGeneralReader } from '../column-reader.ts';
import type { ColumnReader } from '../column-result.ts';
import { writeEdn } from '../edn/edn-writer.ts';

const UNKNOWN_NAMES = ['trace', 'zone', 'rc', 'status', 'errno', 'accepted', 'prev', 'to'];
const KNOWN_NAMES = ['error', 'found', 'expected', 'swapped', 'ok', 'output', 'res'];
const VALUES = [null, 0, 7, true, false, 'ok', 'unknown', 'timeout', 'eu-1', 'not_found'];
/** The fast paths start after the text from which the fields are inferred. */
const PADDING = ' '.repeat(1 << 15);
const SETTINGS = { numRuns: 60, seed: 5 };

/** Operations with extra fields, whose values are constant apart from a few late entries. */
function operationsWith(names: readonly string[]) {
  const value = fc.constantFrom<Json | undefined>(undefined, ...VALUES);
  const changes = fc.array(fc.tuple(fc.integer({ min: 10, max: 29 }), value), { maxLength: 4 });
  return fc
    .array(fc.tuple(fc.constantFrom(...names), value, changes), { maxLength: 3 })
    .map((extras) =>
      Array.from({ length: 30 }, (_, i): JsonObject => {
        const members = extras.map(([name, base, its]) => [
          name,
          (its.find(([at]) => at === i) ?? [i, base])[1],
        ]);
        const f = ['put', 'get', 'cas', 'delete'][i % 4];
        return {
          process: 1,
          f,
          value: i,
          ...Object.fromEntries(members.filter(([, its]) => its !== undefined)),
        };
      }),
    );
}

function toEvents(operations: readonly JsonObject[], completion = 'ok'): readonly JsonObject[] {
  return operations
    .flatMap((its) => [
      { type: 'invoke', ...its },
      { type: completion, ...its },
    ])
    .map((event, index) => ({ index, time: index, ...event }));
}

function serialize(format: string, entries: readonly JsonObject[]): Uint8Array {
  const names = [...new Set(entries.flatMap((entry) => Object.keys(entry)))];
  const lines = entries.map((entry) => {
    if (format === 'csv') return names.map((name) => JSON.stringify(entry[name]) ?? '').join(',');
    if (format !== 'edn') return JSON.stringify(entry);
    const members = Object.entries(entry).map(
      ([name, its]) => `:${name} ${typeof its === 'string' ? `:${its}` : writeEdn(its)}`,
    );
    return `{${members.join(' ')}}`;
  });
  const head = format === 'csv' ? [names.join(',')] : [];
  return new TextEncoder().encode([...head, ...lines.toSpliced(9, 0, PADDING), ''].join('\n'));
}

function read(reader: ColumnReader, bytes: Uint8Array) {
  // The sample of a table ends with a chunk.
  const cut = bytes.indexOf(10, PADDING.length) + 1;
  const error = reader.push(bytes.subarray(0, cut)) ?? reader.push(bytes.subarray(cut));
  const result = error === undefined ? reader.finish() : ({ ok: false, error } as const);
  if (!result.ok) return { error: result.error };
  const { fields, remarks, columns } = result.history;
  return { fields, remarks, operations: new Table(columns).operations() };
}

test.each([
  ['json', 'ok'],
  ['edn', 'ok'],
  ['csv', 'ok'],
  ['csv', 'return'],
  ['csv', 'intervals'],
] as const)(
  'the fast and the general reader of %s (%s) account for fields alike',
  (format, completion) => {
    const property = fc.property(
      operationsWith([...UNKNOWN_NAMES, ...KNOWN_NAMES]),
      (operations) => {
        const intervals = operations.map((its, i) => ({
          ...its,
          start: 2 * i + 1,
          end: 2 * i + 2,
        }));
        const bytes = serialize(
          format,
          completion === 'intervals' ? intervals : toEvents(operations, completion),
        );
        expect(read(openColumns(format, {}), bytes)).toEqual(
          read(openGeneralReader(format, {}, {}), bytes),
        );
      },
    );
    fc.assert(property, SETTINGS);
  },
);

test("the strict reader of Gong's format finds the ignored fields and conflicts of the general reader", () => {
  const property = fc.property(operationsWith(UNKNOWN_NAMES), (operations) => {
    const bytes = serialize('jsonl', toEvents(operations.filter(({ f }) => f !== 'cas')));
    const strict = read(openColumns('jsonl', {}), bytes).fields;
    const general = read(openGeneralReader('jsonl', {}, {}), bytes).fields;
    expect(general).toMatchObject({ ...strict, ignored: expect.any(Array) });
    expect(new Set(strict?.ignored)).toEqual(new Set(general?.ignored));
  });
  fc.assert(property, SETTINGS);
});

test.each(['json', 'edn'] as const)(
  'the fast reader of transactions in %s declines exactly the conflicts',
  (format) => {
    const property = fc.property(operationsWith([...UNKNOWN_NAMES, 'error']), (operations) => {
      const transactions = operations.map((its, i) => ({ ...its, f: 'txn', value: [['w', 1, i]] }));
      const bytes = serialize(format, toEvents(transactions));
      const { fields } = read(openGeneralReader(format, { isTransactional: true }, {}), bytes);
      const fast = new FastTransactionReader();
      expect(fast.push(bytes)).toBe(fields?.conflict === undefined);
      if (fields?.conflict !== undefined) return;
      const { used, ignored } = fast.ledger.report;
      expect([used, new Set(ignored)]).toEqual([fields?.used, new Set(fields?.ignored)]);
    });
    fc.assert(property, SETTINGS);
  },
);

test.each([
  ['csv', 'to', { 21: null }, { ignored: ['to'] }],
  ['csv', 'ok', { 12: 7, 13: 7, 20: true }, { used: { ok: 'success' } }],
  ...(['csv', 'json', 'jsonl'] as const).map(
    (format) =>
      [
        format,
        'zone',
        { 2: true, 14: true, 18: true, 26: false },
        { suspects: { applied: 'zone' } },
      ] as const,
  ),
] as const)(
  'the fast reader of %s sees a late value of %s',
  (format, name, values: Record<number, Json>, expected) => {
    const operations = Array.from({ length: 30 }, (_, i) => ({
      process: 1,
      f: i % 2 === 0 ? 'cas' : 'delete',
      value: i,
      ...(i in values && { [name]: values[i] ?? null }),
    }));
    const entries =
      format === 'csv'
        ? operations.map((its, i) => ({ ...its, start: 2 * i + 1, end: 2 * i + 2 }))
        : toEvents(operations);
    expect(read(openColumns(format, {}), serialize(format, entries)).fields).toMatchObject(
      expected,
    );
  },
);
