import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupByKey, sliceColumns } from '../history/by-key.ts';
import { ColumnPairing, type ColumnHistory } from '../history/column-pairing.ts';
import type { HistoryEvent, Json, Operation } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { processNameOf } from '../history/process-names.ts';
import { Table } from '../history/table.ts';
import { propertyTestRuns } from '../testing/runs.ts';
import type { Timestamp } from './timestamps.ts';
import { TimedOperationStore, type OperationInterval } from './intervals.ts';

/** Few distinct values cause ties, and large ones would collide if both parts were added. */
const timestamp = fc.record({
  whole: fc.oneof(
    { weight: 9, arbitrary: fc.integer({ min: 0, max: 40 }) },
    { weight: 1, arbitrary: fc.integer({ min: 2 ** 52, max: 2 ** 52 + 3 }) },
  ),
  rest: fc.constantFrom(0, 0, 0, 0.25, 0.250000001, 0.999999999),
});

const some = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.option(arbitrary, { nil: undefined });
const value = fc.constantFrom<Json>(null, 0, 7, -1, 'x', [1, null], { b: 1, a: [] }, true);
const name = fc.constantFrom('a', 'b', 'ü');

const interval = fc
  .record({
    times: fc.tuple(timestamp, timestamp),
    outcome: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
    isOpen: fc.boolean(),
    process: fc.constantFrom(null, 0, 1, 2, 7, 'p', '2', 'q'),
    input: value,
    output: value,
    f: fc.constantFrom('read', 'write', 'cas'),
    key: some(name),
    node: some(name),
    applied: some(fc.boolean()),
    error: some(fc.constantFrom('timeout', '')),
    servedBy: some(name),
    term: some(fc.nat(3)),
  })
  .map(
    ({
      times,
      f,
      key,
      node,
      applied,
      error,
      servedBy,
      term,
      isOpen,
      ...its
    }): OperationInterval => {
      const [start, end] = times.toSorted(compare) as [Timestamp, Timestamp];
      return {
        ...its,
        start,
        end: its.outcome === 'info' && isOpen ? undefined : end,
        common: { f, ...defined({ key, node }) },
        more: defined({ applied, error, servedBy, term }),
        location: { line: 1, column: 1 },
      };
    },
  );

const intervals = fc
  .array(interval, { maxLength: 40 })
  .map((all) =>
    all.map((each, i) => ({ ...each, location: { line: i + 1, column: 1 + (i % 3) } })),
  );

function defined<T extends object>(fields: T): { [Name in keyof T]: Exclude<T[Name], undefined> } {
  const entries = Object.entries(fields).filter(([, field]) => field !== undefined);
  return Object.fromEntries(entries) as { [Name in keyof T]: Exclude<T[Name], undefined> };
}

function compare(a: Timestamp, b: Timestamp): number {
  return a.whole - b.whole || a.rest - b.rest;
}

function buildIntervals(all: readonly OperationInterval[]): TimedOperationStore {
  const intervals = new TimedOperationStore();
  for (const each of all) intervals.add(each);
  return intervals;
}

/** Returns the emitted events, each with the line of its interval. */
function collectEvents(
  all: readonly OperationInterval[],
  nsPerUnit: number,
): readonly (HistoryEvent & { line: number })[] {
  const events: (HistoryEvent & { line: number })[] = [];
  buildIntervals(all).emitEvents(nsPerUnit, (event, { line, column }) => {
    expect(column).toBe(all[line - 1]?.location.column);
    events.push({ ...event, time: event.time ?? -1, index: events.length, line });
  });
  return events;
}

function operationsOf({ columns }: Pick<ColumnHistory, 'columns'>): readonly Operation[] {
  return new Table(columns).operations();
}

/** Returns the failed operations, grouped by key. */
function failedOperations({ columns: { refused } }: ColumnHistory): readonly Operation[] {
  if (refused === undefined) return [];
  const { starts } = groupByKey(refused);
  return Array.from(starts.subarray(1), (end, i) =>
    operationsOf({ columns: sliceColumns(refused, starts[i] as number, end) }),
  ).flat();
}

test('events are ordered by exact timestamp, with invocations before completions on a tie', () => {
  fc.assert(
    fc.property(intervals, (all) => {
      const expected = all
        .flatMap(({ start, end, location: { line } }) => [
          // At equal timestamps, operations without duration start first.
          { at: start, isEnd: false, line, rank: end && compare(start, end) === 0 ? 0 : 1 },
          ...(end === undefined ? [] : [{ at: end, isEnd: true, line, rank: 2 }]),
        ])
        .toSorted((a, b) => compare(a.at, b.at) || a.rank - b.rank);
      const events = collectEvents(all, 1000);
      expect(events.map(({ type, line }) => ({ isEnd: type !== 'invoke', line }))).toEqual(
        expected.map(({ isEnd, line }) => ({ isEnd, line })),
      );
      const first = expected[0]?.at ?? { whole: 0, rest: 0 };
      for (const [i, { at }] of expected.entries()) {
        const time = 1000 * (at.whole - first.whole) + Math.round(1000 * (at.rest - first.rest));
        expect(events[i]?.time).toBe(time);
      }
    }),
    { numRuns: propertyTestRuns(1000) },
  );
});

test('emitted events carry all fields of their interval', () => {
  fc.assert(
    fc.property(intervals, (all) => {
      for (const { index: _, time: _t, process: _p, line, ...event } of collectEvents(all, 1)) {
        const { common, more, outcome, input, output } = all[line - 1] as OperationInterval;
        expect(event).toEqual(
          event.type === 'invoke'
            ? { ...common, type: 'invoke', value: input }
            : { ...common, ...more, type: outcome, value: outcome === 'ok' ? output : input },
        );
      }
    }),
    { numRuns: propertyTestRuns(500) },
  );
});

test('intervals give the same history as columns and as events', () => {
  fc.assert(
    fc.property(intervals, fc.constantFrom(1, 1e6), (all, nsPerUnit) => {
      const pairing = new ColumnPairing(false);
      const events = collectEvents(all, nsPerUnit);
      for (const { line: _, ...event } of events) expect(pairing.add(event)).toBeUndefined();
      const expected = pairing.finish();
      const { lines, ...history } = buildIntervals(all).toColumns(nsPerUnit);
      expect(operationsOf(history)).toEqual(operationsOf(expected));
      expect(failedOperations(history)).toEqual(failedOperations(expected));
      expect(history.columns.functions).toEqual(expected.columns.functions);
      expect({ ...history, columns: 0 }).toEqual({ ...expected, columns: 0 });
      expect([...lines]).toEqual(events.map(({ line }) => line));
    }),
    { numRuns: propertyTestRuns(1000) },
  );
});

test('each operation keeps its process name, even if it gets a new process number', () => {
  fc.assert(
    fc.property(intervals, (all) => {
      const { columns, lines } = buildIntervals(all).toColumns(1);
      const sources = new Map<number, Json>();
      for (const { id, process } of operationsOf({ columns })) {
        const source = all[(lines[id] as number) - 1]?.process ?? null;
        const name = typeof source === 'string' ? source : `process ${Number(source ?? process)}`;
        expect(processNameOf(columns, process) ?? `process ${process}`).toBe(name);
        // Each anonymous operation gets a new process.
        const isKnown = sources.has(process) && sameJson(sources.get(process) ?? null, source);
        expect(isKnown && source !== null).toBe(sources.has(process));
        sources.set(process, source);
      }
    }),
    { numRuns: propertyTestRuns(1000) },
  );
});
