import { assertPassed, run } from 'gong';
import { test } from 'vitest';

const store = { target: './target.ts', workload: './seats.ts', set: ['takeover=merge'] };
const load = { nodes: 3, rate: '100/s', duration: '10s' };

test('the service survives partitions', { timeout: 120_000 }, async ({ signal }) => {
  assertPassed(await run({ ...store, ...load, nemesis: 'partition', signal }));
});
