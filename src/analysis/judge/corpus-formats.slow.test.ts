import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  checkHistory,
  detectFormat,
  MODELS,
  openHistory,
  Pairing,
  toldNil,
  writeJsonlLine,
  WRITERS,
  type FormatName,
  type HistoryEvent,
  type Json,
  type ReadOptions,
  type WritableFormat,
} from '../../../checker/index.ts';
import { defined } from '../../lib/assert.ts';
import { HISTORY_CORPUS_DIR } from '../../dev/testing/needs.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { propertyTestRuns } from '../../../checker/testing/runs.ts';

const isPresent = await isTestDependencyAvailable('corpus');

interface Entry {
  readonly file: string;
  readonly format: string;
  readonly model: string;
  readonly valid: boolean;
  readonly initial?: Json;
  readonly nil?: 'absent' | 'unknown';
}

const entries = isPresent
  ? (JSON.parse(readFileSync(`${HISTORY_CORPUS_DIR}index.json`, 'utf8')) as readonly Entry[])
  : [];
/** Similar histories are adjacent in the index, so an even sample has every kind. */
const STRIDE = 4 / propertyTestRuns(4);
const OFFSET = Number(process.env['GONG_TEST_SEED'] ?? 0) % STRIDE;
const BUDGET = { now: () => 0, deadlineNs: Infinity, memoryBytesMax: 4e9 };

function parseEvents(text: string, options: ReadOptions): readonly HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const pairing = new Pairing();
  const add = (event: HistoryEvent): ReturnType<Pairing['add']> => {
    events.push(event);
    return pairing.add(event);
  };
  const format: FormatName = defined(detectFormat(text.slice(0, 65_536)), 'a known format');
  const nil = options.nil ?? toldNil(text);
  const reader = openHistory(
    format,
    { ...options, ...(nil === undefined ? {} : { nil }) },
    { add },
  );
  expect(reader.push(new TextEncoder().encode(text)) ?? reader.end()).toBeUndefined();
  return events;
}

function isValid(events: readonly HistoryEvent[], model: string): boolean | 'unknown' {
  const pairing = new Pairing();
  expect(events.find((event) => pairing.add(event) !== undefined)).toBeUndefined();
  const { operations } = pairing.finish();
  return checkHistory(operations, defined(MODELS.get(model), 'a model'), BUDGET).valid;
}

describe.runIf(isPresent)('corpus histories converted to other formats', () => {
  test.each(entries.filter((_, i) => i % STRIDE === OFFSET))(
    '$file keeps its verdict after conversion to EDN, CSV and text',
    ({ file, model, valid, initial = null, nil }) => {
      const text = readFileSync(`${HISTORY_CORPUS_DIR}${file}`, 'utf8');
      const events = parseEvents(text, {
        ...(initial === null ? {} : { initial }),
        ...(nil === undefined ? {} : { nil }),
      });
      const own = events.map(writeJsonlLine).join('');
      expect(file.endsWith('.jsonl') ? own : text).toBe(text);
      for (const format of ['edn', 'csv', 'txt'] satisfies WritableFormat[]) {
        const writer = defined(WRITERS.get(format), 'a writer')();
        const written = writer.head + events.map((event) => writer.write(event)).join('');
        // The text format stores keys only in pairs and does not record the meaning of nil.
        const hasKeys = events.some(({ key }) => key !== undefined);
        const read = parseEvents(
          written,
          format === 'txt' ? { nil: 'absent', isIndependent: hasKeys } : {},
        );
        // An identical history has the same verdict, so only lossy conversions are rechecked.
        const isSame = read.map(writeJsonlLine).join('') === own;
        expect(isSame || format === 'txt', `${file} as ${format}`).toBe(true);
        expect(isSame ? valid : isValid(read, model), `${file} as ${format}`).toBe(valid);
      }
    },
  );
});
