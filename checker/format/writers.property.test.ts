import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { HistoryEvent, Json } from '../history/history.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import { simulateEvents } from '../testing/simulate.ts';
import { toldNil, type FormatName } from './formats.ts';
import { parseJson } from './json/json-value.ts';
import { writeJsonlLine } from './json/jsonl.ts';
import { parseHistoryInFormat } from './testing/read-as.ts';
import { WRITERS, type WritableFormat } from './writers.ts';

const text = fc.string({ unit: 'binary', maxLength: 6 });
/** Histories never hold numbers that a double cannot represent exactly. */
const value = fc
  .jsonValue({ maxDepth: 2, stringUnit: 'binary' })
  .map((each): Json => parseJson(JSON.stringify(each)));
/** Optional metadata fields. */
const metadata = fc.record(
  { node: text, servedBy: text, term: fc.nat(), appliedIndex: fc.nat(), intended: fc.nat() },
  { requiredKeys: [] },
);

/** Sequential histories only, since other tests cover the pairing of concurrent events. */
const history: fc.Arbitrary<readonly HistoryEvent[]> = fc
  .tuple(
    fc.nat(),
    fc.array(
      fc.record({
        f: fc.oneof(fc.constantFrom('read', 'write', 'cas'), text),
        key: fc.option(text, { nil: undefined }),
        input: value,
        output: value,
        type: fc.constantFrom('ok' as const, 'fail' as const, 'info' as const),
        applied: fc.option(fc.boolean(), { nil: undefined }),
        error: text,
        more: metadata,
      }),
      { minLength: 1, maxLength: 5 },
    ),
  )
  .map(([begin, operations]) =>
    operations.flatMap(({ f, key, input, output, type, applied, error, more: its }, process) => {
      const common = { process, f, ...(key === undefined ? {} : { key }) };
      const index = 2 * process;
      const isRead = f === 'read' || f === 'get';
      return [
        {
          index,
          time: index + begin,
          type: 'invoke' as const,
          ...common,
          value: isRead ? null : input,
        },
        {
          index: index + 1,
          time: index + 1 + begin,
          type,
          ...common,
          value: output,
          ...its,
          ...(type === 'ok' ? (applied === undefined ? {} : { applied }) : { error }),
        },
      ];
    }),
  );

function serialize(format: WritableFormat, events: readonly HistoryEvent[]): string {
  const writer = WRITERS.get(format)?.();
  return (writer?.head ?? '') + events.map((event) => writer?.write(event)).join('');
}

function readBack(format: FormatName, written_: string): string {
  const nil = toldNil(written_);
  const { events, error } = parseHistoryInFormat(
    format,
    written_,
    nil === undefined ? {} : { nil },
  );
  expect(error).toBeUndefined();
  return events.map(writeJsonlLine).join('');
}

test.each<WritableFormat>(['edn', 'csv', 'jsonl'])(
  'a history survives a round trip through %s byte for byte',
  (format) => {
    fc.assert(
      fc.property(history, (events) => {
        expect(readBack(format, serialize(format, events))).toBe(serialize('jsonl', events));
      }),
      { numRuns: propertyTestRuns(2000, 20) },
    );
  },
);

test('the history.txt writer preserves operations and reports the information it drops', () => {
  const events = simulateEvents({ seed: 5, model: 'cas-register', operations: 60, processes: 4 });
  const txt = serialize('txt', events);
  const read = parseHistoryInFormat('txt', txt, { nil: 'absent' }).events;
  const essentials = (each: HistoryEvent): Json => [each.process, each.type, each.f, each.value];
  expect(read.map(essentials)).toEqual(events.map(essentials));
  const writer = WRITERS.get('txt')?.();
  const keyed = { index: 0, time: 0, process: 0, f: 'read', key: 'k', value: null } as const;
  writer?.write({ ...keyed, type: 'invoke' });
  writer?.write({ ...keyed, type: 'ok' });
  expect(writer?.losses.join('; ')).toMatch(/--independent.*--nil absent.*times and nodes/);
});
