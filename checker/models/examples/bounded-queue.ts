import type { Json, OwnModel } from '../../index.ts';

const CAPACITY = 3;

/** A queue of capacity 3: `put` returns whether it succeeded, `take` the oldest element or null. */
export const model: OwnModel<readonly Json[]> = {
  name: 'bounded-queue',
  about: 'a FIFO queue of capacity 3; put returns false if the queue is full',
  functions: ['put', 'take'],
  initial: [],
  step(queue, { f, input }) {
    if (f === 'put') {
      return queue.length < CAPACITY
        ? [{ state: [...queue, input], output: true }]
        : [{ state: queue, output: false }];
    }
    const [oldest = null, ...rest] = queue;
    return [{ state: rest, output: oldest }];
  },
};
