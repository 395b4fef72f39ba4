import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { propertyTestRuns } from '../../testing/runs.ts';
import { simulateEvents } from '../../testing/simulate.ts';
import { Table } from '../../history/table.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { openColumns, openGeneralReader } from '../column-reader.ts';
import type { ReadOptions } from '../formats.ts';
import { writeEdn, writeEdnLine } from './edn-writer.ts';

/** Reads the bytes in chunks and returns the operations with their lines, or the error. */
function columnsOf(
  bytes: Uint8Array,
  options: ReadOptions,
  offsets: readonly number[],
  open: typeof openGeneralReader = openColumns,
): unknown {
  const reader = open('edn', options, {});
  const ends = [...offsets.map((offset) => offset % (bytes.length + 1)), bytes.length];
  ends.sort((a, b) => a - b);
  for (const [i, end] of ends.entries()) {
    const error = reader.push(bytes.subarray(ends[i - 1] ?? 0, end));
    if (error !== undefined) return error;
  }
  const result = reader.finish();
  if (!result.ok) return result.error;
  const { columns, lines, ...more } = result.history;
  return { ...more, lines, operations: new Table(columns).operations() };
}

/** Formats an event as Jepsen prints it. */
function jepsenLine({ process, type, f, key, value, error }: HistoryEvent): string {
  const its = key === undefined ? writeEdn(value) : `[${key} ${writeEdn(value)}]`;
  const more = error === undefined ? '' : `, :error :${error.split(' ')[0] ?? ''}`;
  return `{:process ${process}, :type :${type}, :f :${f}, :value ${its}${more}}\n`;
}

/** Bytes that are either EDN syntax or invalid. */
const DAMAGE = Array.from(new TextEncoder().encode('{}[]():;"\\ \n,#09-nx.\u0000')).concat(0xff);

test('the EDN fast path matches the general reader on valid and corrupted input', () => {
  let errors = 0;
  let histories = 0;
  fc.assert(
    fc.property(
      fc.record({
        seed: fc.nat(),
        model: fc.constantFrom(
          'register',
          'cas-register',
          'kv',
          'queue',
          'set',
          'multi-register',
          'txn-kv',
        ),
        isJepsen: fc.boolean(),
        isVector: fc.boolean(),
        nil: fc.constantFrom('absent' as const, 'unknown' as const, undefined),
        initial: fc.constantFrom(undefined, 0),
        isIndependent: fc.boolean(),
        places: fc.array(fc.nat(), { maxLength: 4 }),
        damage: fc.array(fc.tuple(fc.nat(), fc.constantFrom(...DAMAGE)), { maxLength: 2 }),
      }),
      ({
        seed,
        model,
        isJepsen,
        isVector,
        nil,
        initial,
        isIndependent,
        places: offsets,
        damage,
      }) => {
        const events = simulateEvents({
          seed,
          model,
          operations: 12,
          processes: 3,
          crashRate: 0.1,
        });
        const keyed = events.map((event) =>
          isIndependent ? { ...event, key: String((event.index >>> 2) % 3) } : event,
        );
        // A completion has the key of its invocation.
        const sameKey = new Map<unknown, string>();
        const whole = keyed.map((event): HistoryEvent => {
          if (!isIndependent) return event;
          if (event.type === 'invoke') sameKey.set(event.process, event.key ?? '');
          return { ...event, key: sameKey.get(event.process) ?? '' };
        });
        const isTuple = isIndependent && isJepsen;
        const lines = whole.map(isJepsen ? jepsenLine : writeEdnLine);
        const text = isVector ? `[${lines.join(' ')}]` : lines.join('');
        const bytes = new TextEncoder().encode(text);
        for (const [offset, byte] of damage) bytes[offset % bytes.length] = byte;
        const options = {
          ...(nil === undefined ? {} : { nil }),
          ...(initial === undefined ? {} : { initial }),
          isIndependent: isTuple,
        };
        const read = columnsOf(bytes, options, offsets);
        expect(read).toEqual(columnsOf(bytes, options, [], openGeneralReader));
        if (typeof read === 'object' && read !== null && 'operations' in read) histories++;
        else errors++;
      },
    ),
    { numRuns: propertyTestRuns(3000) },
  );
  expect(Math.min(errors, histories)).toBeGreaterThan(propertyTestRuns(300));
});

test('the EDN fast path reports operations that lack a key when others have one', () => {
  const invoke = (process: number, key: string): string =>
    `{:process ${process}, :type :invoke, :f :read, :value nil${key}}\n`;
  const text = [invoke(0, ', :key 1'), invoke(1, ''), invoke(2, '')].join('');
  expect(columnsOf(new TextEncoder().encode(text), {}, [])).toMatchObject({
    remarks: ['operations without a key (2) are treated as one additional object'],
  });
});

const KEYS = ['7', '"7"', ':7', '8', '"8"', ':a', '"a"', 'true', '"true"', '[7]', '"[7]"', 'nil'];

test('the EDN fast path matches the general reader on similar keys and reused processes', () => {
  const step = fc.record({
    process: fc.nat(2),
    end: fc.constantFrom('ok', 'ok', 'info', 'fail'),
    key: fc.constantFrom(...KEYS),
    time: fc.constantFrom('', ', :time 5', ', :time 7.5', ', :time nil'),
    value: fc.constantFrom('1', '2', ':a', '[1 2]'),
  });
  let histories = 0;
  fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), fc.boolean(), (steps, isIndependent) => {
      const text = steps
        .flatMap(({ process, end, key, time, value }, i) =>
          ['invoke', end].map((type) => {
            // A different value in the completion replaces the invoked value.
            const its = type === 'ok' ? String(i) : value;
            const what = isIndependent ? `:value [${key} ${its}]` : `:key ${key}, :value ${its}`;
            return `{:process ${process}, :type :${type}, :f :write, ${what}${time}}\n`;
          }),
        )
        .join('');
      const bytes = new TextEncoder().encode(text);
      const read = columnsOf(bytes, { isIndependent }, []);
      expect(read).toEqual(columnsOf(bytes, { isIndependent }, [], openGeneralReader));
      if (typeof read === 'object' && read !== null && 'operations' in read) histories++;
    }),
    { numRuns: propertyTestRuns(1000) },
  );
  expect(histories).toBeGreaterThan(propertyTestRuns(900));
});

test('the number 7 and the string "7" are different keys', () => {
  const write = (key: string, value: number): string =>
    `{:process 1, :type :invoke, :f :write, :key ${key}, :value ${value}}\n` +
    `{:process 1, :type :ok, :f :write, :key ${key}, :value ${value}}\n`;
  const text = write('7', 1) + write('"7"', 2) + write('7', 3) + write(':7', 4);
  expect(columnsOf(new TextEncoder().encode(text), {}, [])).toMatchObject({
    operations: [{ key: '7' }, { key: '"7"' }, { key: '7' }, { key: '"7"' }],
  });
});
