import { expect, test } from 'vitest';
import { KeySorter } from './sort-by-key.ts';
import { runTask, SORT_RUN_LENGTH, WorkMeter } from './task.ts';
import { seededIntGenerator } from './testing/draw-history.ts';

test.each([0, 1, 2, 77, SORT_RUN_LENGTH, 4 * SORT_RUN_LENGTH + 5])(
  '%i items get the order and the cost of a reversed stable sort',
  (length) => {
    const below = seededIntGenerator(length);
    const keys = Array.from({ length }, () => below(1 + length / 3));
    const [sorter, meter, reference] = [new KeySorter(length), new WorkMeter(), new WorkMeter()];
    sorter.items.set([...keys.keys()]);
    sorter.keys.set(keys);
    runTask(sorter.sort(length, meter));
    const descending = runTask(
      reference.sort([...keys.keys()], (a, b) => (keys[b] ?? 0) - (keys[a] ?? 0)),
    );
    expect([...sorter.items]).toEqual(descending.reverse());
    expect(meter.steps).toBe(reference.steps);
  },
);
