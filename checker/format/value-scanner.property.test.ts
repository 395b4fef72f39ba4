import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { Table } from '../history/table.ts';
import { Values } from '../history/values.ts';
import { mulberry32 } from '../testing/generate.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { openColumns, openGeneralReader } from './column-reader.ts';
import { EdnValueScanner } from './edn/edn-value-scanner.ts';
import { parseEdn } from './edn/edn-value.ts';
import type { ObservedEntry } from './entry-observer.ts';
import type { FormatName, ReadOptions } from './formats.ts';
import { HistoryReader } from './history-reader.ts';
import { JsonValueScanner } from './json/json-value-scanner.ts';
import { parseJson } from './json/json-value.ts';
import { ValueTextGenerator } from './testing/value-texts.ts';
import { UNSCANNED_VALUE_ID } from './value-scanner.ts';

afterEach(() => void vi.restoreAllMocks());

test.each([
  ['JSON', JsonValueScanner, parseJson],
  ['EDN', EdnValueScanner, parseEdn],
])(
  'a scanned %s value equals the parsed one, and usual values are scanned',
  (name, Scanner, parse) => {
    const values = new Values();
    const scanner = new Scanner(values);
    fc.assert(
      fc.property(fc.nat(), fc.constantFrom(0, 0.05, 0.2), (seed, oddity) => {
        const text = `[${new ValueTextGenerator(mulberry32(seed), name === 'EDN', oddity).value()}]`;
        const id = scanner.scan(new TextEncoder().encode(`${text}\n`), 0);
        if (id === UNSCANNED_VALUE_ID) return oddity > 0;
        const parsed = parse(text.slice(0, scanner.end));
        expect(values.value(id)).toEqual(parsed);
        return id === values.id(parsed);
      }),
      { numRuns: propertyTestRuns(20_000) },
    );
  },
);

const OPERATIONS = 300;
/** Objects also occur as the wrappers of requests and of results. */
const STYLES = ['plain', 'keyed', 'independent', 'aliased', 'nested', 'tagged'] as const;

function writeHistory(
  seed: number,
  format: FormatName,
  style: (typeof STYLES)[number],
  oddity: number,
): string {
  const texts = new ValueTextGenerator(mulberry32(seed), format === 'edn', oddity);
  const wrap = (fields: Parameters<typeof texts.line>[0]): string => texts.line(fields).trim();
  const nil = format === 'edn' ? 'nil' : 'null';
  let index = 0;
  const lines = Array.from({ length: OPERATIONS }, (_, process) => {
    const [name, key] = [texts.pick(['read', 'write', 'poll']), texts.pick(['1', '"k"'])];
    const input = name === 'read' ? nil : texts.object();
    return ['invoke', texts.pick(['ok', 'ok', 'ok', 'fail', 'info'])].map((type) => {
      const [f, isInvocation] = [texts.name(name), type === 'invoke'];
      const value = isInvocation ? input : texts.pick([input, texts.object()]);
      const fields = {
        plain: { f, value },
        keyed: { f, key, value, node: format === 'edn' ? undefined : '"n1"' },
        independent: { f, value: `[${key}, ${value}]` },
        aliased: { op: f, val: value },
        nested: {
          request: wrap({ op: f, key, value: input }),
          response: isInvocation ? nil : wrap({ value }),
        },
        tagged: { op: wrap({ [name]: wrap({ key, value: input }) }), value: wrap({ Ok: value }) },
      }[style];
      const flag = index % 37 === 0 ? 'true' : undefined;
      return texts.line({
        index,
        time: 10 * index++,
        type: texts.name(type),
        process,
        ...fields,
        flag,
      });
    });
  });
  return lines.flat().join('');
}

/** Returns the history and the parts of the entries that an observer may rely on, or the error. */
function read(
  open: typeof openGeneralReader,
  format: FormatName,
  options: ReadOptions,
  text: string,
): unknown {
  const entries: unknown[] = [];
  const observe = (
    { process, type, f, flag, value, time, node, key }: ObservedEntry,
    line: number,
  ) => {
    const isRead = type === 'invoke' && f === 'read' && format !== 'csv';
    const details = isRead
      ? [value, time, node, key]
      : type === 'fail' || type === 'info'
        ? [value]
        : [];
    entries.push([line, process, type, f, flag, ...details].map((field) => field ?? null));
  };
  const reader = open(format, options, { observer: { fields: ['flag'], observe } });
  const result = reader.push(new TextEncoder().encode(text)) ?? reader.finish();
  if (!('history' in result)) return result;
  const { columns, ...rest } = result.history;
  const [operations, failed] = [columns, columns.refused].map(
    (some) => some && new Table(some).operations(),
  );
  return { ...rest, operations, failed, entries };
}

test.each(['json', 'jsonl', 'edn'] as const)(
  'the fast path of %s reads and reports objects as the general reader does',
  (format) => {
    const styles = fc.constantFrom(...STYLES.slice(0, format === 'edn' ? 3 : undefined));
    const nils = fc.constantFrom('absent' as const, 'unknown' as const);
    fc.assert(
      fc.property(
        fc.nat(),
        styles,
        fc.constantFrom(0, 0.0003),
        nils,
        (seed, style, oddity, nil) => {
          const text = writeHistory(seed, format, style, oddity);
          const options = { nil, isIndependent: style === 'independent' };
          expect(read(openColumns, format, options, text)).toEqual(
            read(openGeneralReader, format, options, text),
          );
        },
      ),
      { numRuns: propertyTestRuns(100) },
    );
  },
);

test.each([
  ['json', 'aliased'],
  ['jsonl', 'keyed'],
  ['edn', 'plain'],
  ['edn', 'independent'],
] as const)('objects stay on the fast path of %s with %s values', (format, style) => {
  const skip = vi.spyOn(HistoryReader.prototype, 'skipLine');
  const options = { isIndependent: style === 'independent' };
  expect(read(openColumns, format, options, writeHistory(1, format, style, 0))).toHaveProperty(
    'operations',
  );
  // The general reader samples the first 32 KiB of JSON, which are half of the lines.
  expect(skip.mock.calls.length).toBeGreaterThan(0.8 * OPERATIONS);
});

test('the fast path of CSV reports its rows as the general reader does', () => {
  const skip = vi.spyOn(HistoryReader.prototype, 'skipLine');
  const rows = Array.from(
    { length: 2000 },
    (_, i) => `${i},invoke,add,${i}\n${i},${['fail', 'info'][i % 9] ?? 'ok'},add,${i}\n`,
  );
  const text = `process,type,f,value\n${rows.join('')}`;
  expect(read(openColumns, 'csv', {}, text)).toEqual(read(openGeneralReader, 'csv', {}, text));
  expect(skip.mock.calls.length).toBeGreaterThan(1000);
});
