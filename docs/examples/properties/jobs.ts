import assert from 'node:assert/strict';
import { defineWorkload } from 'gong';

export const workload = defineWorkload({
  operations: { enqueue: ({ operations }) => ({ id: operations.length }) },
  finalRead: { f: 'done', within: '10s', wait: '0s' },
  invariants: {
    'every acknowledged job runs at least once'({ operations, final }) {
      for (const { input, outcome } of operations)
        if (outcome === 'ok') assert.ok(final.includes(input.id), `job ${input.id} never ran`);
    },
  },
});
