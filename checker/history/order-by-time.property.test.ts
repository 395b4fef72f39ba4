import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { defined } from '../assert.ts';
import type { HistoryEvent, Operation } from './history.ts';
import { joinedLogs, orderByTime, type OrderedHistory } from './order-by-time.ts';
import { columnsOf, Cursor, Table } from './table.ts';
import { propertyTestRuns } from '../testing/runs.ts';

interface Draft {
  readonly process: number;
  readonly invokeTime: number;
  /** Infinity if the operation never completed. */
  readonly returnTime: number;
  readonly isRefused: boolean;
}

/** A small time range causes ties; a large one makes the time order differ from the line order. */
const drafts = fc.integer({ min: 1, max: 300 }).chain((latest) => {
  const time = fc.integer({ min: 0, max: latest });
  return fc.array(
    fc.record({
      process: fc.integer({ min: 0, max: 5 }),
      invokeTime: time,
      returnTime: fc.oneof(
        { weight: 9, arbitrary: time },
        { weight: 1, arbitrary: fc.constant(Infinity) },
      ),
      isRefused: fc.boolean(),
    }),
    { maxLength: 150 },
  );
});

/** Histories with an arbitrary line order in which each completion follows its invocation. */
const histories = fc.tuple(drafts, fc.infiniteStream(fc.nat(20))).map(([all, numbers]) => {
  const places = all.map((draft, row) => {
    const invoke = 3 * row;
    const delay = defined(numbers.next().value, 'a number');
    return {
      draft,
      row,
      invoke,
      return: draft.returnTime === Infinity ? Infinity : invoke + 3 * delay + 1 + row / 1e4,
    };
  });
  const ends = places.flatMap((place) => [place.invoke, place.return]).filter(Number.isFinite);
  const positions = new Map(ends.toSorted((a, b) => a - b).map((place, i) => [place, 2 * i]));
  return places.map(({ draft, row, ...place }): Operation & Draft => ({
    ...draft,
    id: positions.get(place.invoke) ?? -1,
    f: `f${row % 3}`,
    key: row % 4 === 0 ? undefined : `k${row % 4}`,
    input: row,
    output: draft.returnTime === Infinity ? null : [row],
    outcome: draft.returnTime === Infinity ? 'info' : 'ok',
    applied: row % 5 !== 0,
    invoke: positions.get(place.invoke) ?? -1,
    return: positions.get(place.return) ?? Infinity,
    node: row % 7 === 0 ? undefined : `n${row % 7}`,
    servedBy: undefined,
  }));
});

/** A naive reference implementation of the time order. */
function naiveOrder(
  operations: readonly (Operation & Draft)[],
  nemesis: readonly HistoryEvent[],
  slackNs: number,
): readonly { readonly time: number; readonly rank: number; readonly was: number }[] {
  const events = operations.flatMap((each) => {
    const { invokeTime, returnTime } = each;
    const begin = { time: Math.min(invokeTime, returnTime) - slackNs, rank: 0, was: each.invoke };
    const end = { time: Math.max(invokeTime, returnTime) + slackNs, rank: 2, was: each.return };
    return returnTime === Infinity ? [begin] : [begin, end];
  });
  const faults = nemesis.map(({ time, index }) => ({ time, rank: 1, was: index }));
  return [...events, ...faults].toSorted((a, b) => a.time - b.time || a.rank - b.rank);
}

function copy(operation: Operation): Operation {
  const { id, process, f, key, input, output, outcome, applied, node, servedBy } = operation;
  const { invoke, return: returned, invokeTime, returnTime } = operation;
  const times = { invoke, return: returned, invokeTime, returnTime };
  return { id, process, f, key, input, output, outcome, applied, node, servedBy, ...times };
}

test('orderByTime sorts events by timestamp, invocations first on a tie, and preserves their lines', () => {
  const faults = fc.array(fc.integer({ min: 0, max: 100 }), { maxLength: 4 });
  fc.assert(
    fc.property(
      histories,
      faults,
      fc.constantFrom(0, 0, 1, 7),
      fc.boolean(),
      (all, times, slackNs, hasLines) => {
        const kept = all.filter(({ isRefused }) => !isRefused);
        const refused = all.filter(({ isRefused }) => isRefused);
        // Nemesis events have the odd positions.
        const nemesis = times.map((time, i): HistoryEvent => ({
          index: 2 * i + 1,
          time,
          type: 'info',
          process: 'nemesis',
          f: 'kill',
          value: i,
        }));
        const lines = Int32Array.from({ length: 4 * all.length + 10 }, (_, i) => 10 * i);
        const history: OrderedHistory = {
          columns: { ...columnsOf(kept), refused: columnsOf(refused), linesForTimes: lines },
          lines: hasLines ? lines : undefined,
          nemesis,
        };
        const {
          columns,
          lines: newLines,
          nemesis: faults = [],
        } = orderByTime(history, { slackNs });
        const expected = naiveOrder(all, nemesis, slackNs);

        const failed = defined(columns.refused, 'the failed operations');
        const cursor = new Cursor(failed);
        const its = [
          ...new Table(columns).operations(),
          ...Array.from({ length: failed.size }, (_, row): Operation => copy(cursor.at(row))),
        ];
        expect(its).toHaveLength(all.length);
        const places = Array.from(failed.key, (key, row) => 1e6 * key + (failed.invoke[row] ?? 0));
        expect(places).toEqual(places.toSorted((a, b) => a - b));
        const wasAt = (position: number): number =>
          (defined(newLines, 'lines')[position] as number) / 10;
        const former = (position: number): number =>
          hasLines ? wasAt(position) : (defined(newLines, 'lines')[position] as number) - 1;
        const byId = new Map(all.map((each) => [each.id, each]));
        for (const operation of its) {
          const { isRefused: _, ...was } = defined(
            byId.get(former(operation.invoke)),
            'the original operation',
          );
          const { id, invoke, return: returned } = operation;
          expect(operation).toEqual({ ...was, id, invoke, return: returned });
          expect(id).toBe(invoke);
          expect(returned < Infinity ? former(returned) : Infinity).toBe(was.return);
        }
        const taken = [
          ...its.flatMap((each) => [each.invoke, each.return]),
          ...faults.map(({ index }) => index),
        ];
        expect(taken.filter(Number.isFinite).toSorted((a, b) => a - b)).toEqual([
          ...expected.keys(),
        ]);
        const order = expected.map(({ was }) => was);
        const at = new Map(expected.map((event) => [event.was, event]));
        const mine = order.map((_, position) => at.get(former(position)));
        expect(mine.map((event) => [event?.time, event?.rank])).toEqual(
          expected.map(({ time, rank }) => [time, rank]),
        );
        expect(columns.linesForTimes).toEqual(
          hasLines ? newLines : newLines?.map((line) => 10 * (line - 1)),
        );
        for (const fault of faults)
          expect(nemesis[Number(fault.value)]).toEqual({ ...fault, index: former(fault.index) });
      },
    ),
    { numRuns: propertyTestRuns(800) },
  );
});

/** A naive reference implementation of `joinedLogs`. */
function naiveJoined(operations: readonly (Operation & Draft)[]): ReturnType<typeof joinedLogs> {
  const events = operations
    .flatMap(({ process, invoke, return: returned, invokeTime, returnTime }) => [
      { process, position: invoke, time: invokeTime },
      { process, position: returned, time: returnTime },
    ])
    .filter(({ position }) => position < Infinity)
    .toSorted((a, b) => a.position - b.position);
  const logs: (typeof events)[] = [];
  for (const event of events) {
    const log = logs.at(-1);
    if (log === undefined || event.time < (log.at(-1)?.time ?? 0)) logs.push([event]);
    else log.push(event);
  }
  const [, second] = logs;
  if (second === undefined) return undefined;
  const position = defined(second[0], 'an event').position;
  const processes = logs.flatMap((log) => [...new Set(log.map(({ process }) => process))]);
  return new Set(processes).size === processes.length
    ? { type: 'joined', logs: logs.length, position }
    : { type: 'mixed', times: logs.length - 1, position };
}

test('joinedLogs distinguishes concatenated logs from other backward timestamps', () => {
  const seen = new Set<string | undefined>();
  fc.assert(
    fc.property(histories, fc.integer({ min: 1, max: 4 }), fc.nat(3), (all, logs, disorder) => {
      // Each log restarts its clock and is ordered, unless `disorder` says otherwise.
      const size = Math.ceil(all.length / logs);
      const its = all.slice(0, 30).map((operation, row) => {
        const log = Math.floor(row / size);
        const end = (log + 1) * size - 1;
        const isLate = operation.return > (all[end]?.invoke ?? 0) && row < all.length - 1;
        const time = (position: number): number =>
          position - 2 * (all[log * size]?.invoke ?? 0) * Number(log > 0) + 1000;
        return {
          ...operation,
          process: disorder === 1 ? operation.process : 10 * log + operation.process,
          return: isLate ? Infinity : operation.return,
          invokeTime: disorder === 2 ? operation.invokeTime : time(operation.invoke),
          returnTime: isLate ? Infinity : time(operation.return),
        };
      });
      const detected = joinedLogs(columnsOf(its));
      expect(detected).toEqual(naiveJoined(its));
      seen.add(detected?.type);
    }),
    { numRuns: propertyTestRuns(2000) },
  );
  expect(seen).toEqual(new Set([undefined, 'joined', 'mixed']));
});

test('a very long operation neither suggests nor hides concatenated logs', () => {
  const operation = (row: number): Operation => ({
    id: row,
    process: row,
    f: 'read',
    key: undefined,
    input: null,
    output: null,
    outcome: 'ok',
    applied: true,
    invoke: row === 0 ? 0 : 2 * row - 1,
    return: row === 0 ? 1e5 : 2 * row,
    invokeTime: row === 0 ? 0 : 2 * row - 1,
    returnTime: row === 0 ? 1e5 : 2 * row,
    node: undefined,
    servedBy: undefined,
  });
  const long = Array.from({ length: 4e4 }, (_, row) => operation(row));
  expect(joinedLogs(columnsOf(long))).toBeUndefined();
  const late = { ...operation(6e4), invokeTime: 5, returnTime: 6 };
  expect(joinedLogs(columnsOf([...long, late]))).toEqual({
    type: 'joined',
    logs: 2,
    position: late.invoke,
  });
});
