import { defineWorkload } from 'gong';
import type { OwnModel } from 'gong/checker';

/** One show. Its state is the number of tickets left. */
const model: OwnModel<number, 'buy' | 'left'> = {
  name: 'tickets',
  functions: ['buy', 'left'],
  initial: 100,
  isReadOnly: ({ f }) => f === 'left',
  step(left, { f, input }) {
    if (f === 'left') return [{ state: left, output: left }];
    const count = Number(input);
    return [left < count ? { state: left, output: false } : { state: left - count, output: true }];
  },
};

export const workload = defineWorkload({
  model,
  operations: {
    buy: ({ random }) => random.integer(1, 4),
    left: () => null,
  },
  finalRead: 'left',
});
