import { defineWorkload } from 'gong';
import type { OwnModel } from 'gong/checker';

/** The state of one show: the customer of each booked seat. */
const model: OwnModel<Record<string, number>, 'book' | 'list'> = {
  name: 'seats',
  functions: ['book', 'list'],
  initial: {},
  isReadOnly: ({ f }) => f === 'list',
  step(seats, { f, input }) {
    if (f === 'list') return [{ state: seats, output: seats }];
    const { seat, who } = input as { seat: number; who: number };
    if (seat in seats) return [{ state: seats, output: false }];
    return [{ state: { ...seats, [seat]: who }, output: true }];
  },
};

export const workload = defineWorkload({
  model,
  operations: {
    book: ({ random, client }) => ({ seat: random.integer(0, 4), who: client }),
    list: () => null,
  },
  finalRead: 'list',
});
