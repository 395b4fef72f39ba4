import { expect, test } from 'vitest';
import { pair, type HistoryEvent } from '../../../checker/index.ts';
import { generateRegisterHistory } from '../../../checker/testing/generate.ts';
import type { EventStreamNotes } from './events.ts';
import { sortEventsByTime } from './events-by-time.ts';

async function sortEvents(
  events: readonly HistoryEvent[],
  order?: 'lines' | 'time',
): Promise<readonly HistoryEvent[]> {
  const source = async function* (): AsyncGenerator<
    readonly HistoryEvent[],
    EventStreamNotes,
    void
  > {
    yield events.slice(0, 3);
    yield events.slice(3);
    return { remarks: [] };
  };
  const all: HistoryEvent[] = [];
  for await (const some of sortEventsByTime(source(), order)) all.push(...some);
  return all;
}

/** Concatenates the events of each process, as if from separate logs, and renumbers them. */
function concatenateByProcess(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const logs = Map.groupBy(events, ({ process }) => process);
  return [...logs.values()].flat().map((event, index) => ({ ...event, index }));
}

test('sorting concatenated logs by time restores the original event order', async () => {
  for (let seed = 0; seed < 20; seed++) {
    const options = { seed, model: 'register', operations: 20, processes: 3 } as const;
    const events = generateRegisterHistory(options).map((event, index) => ({
      ...event,
      time: 10 * index,
    }));
    expect(await sortEvents(concatenateByProcess(events))).toEqual(events);
    expect(await sortEvents(concatenateByProcess(events), 'lines')).toEqual(
      concatenateByProcess(events),
    );
  }
});

test('events with equal timestamps keep their order within each process', async () => {
  const options = { seed: 1, model: 'register', operations: 30, processes: 3 } as const;
  const events = generateRegisterHistory(options).map((event, index) => ({
    ...event,
    time: Math.floor(index / 7),
  }));
  const again = await sortEvents(concatenateByProcess(events), 'time');
  expect(again).toHaveLength(events.length);
  expect(pair(again).ok).toBe(true);
});
