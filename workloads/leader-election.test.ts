import { expect, test } from 'vitest';
import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import { MILLISECOND } from '../src/lib/duration.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { leaderElection } from './leader-election.ts';

function startElection() {
  const load = { keyOps: 100, concurrency: 2, values: undefined, settings: { keys: 1 } };
  const generator = leaderElection.generator(load, makeRandom('election'));
  const draw = (client: number, ms: number): Invocation => {
    const next = generator.next({ process: client, client, nowNs: ms * MILLISECOND });
    if (next.type !== 'invoke') throw new Error(`expected an operation, got ${next.type}`);
    return next.invocation;
  };
  const complete = (client: number, invocation: Invocation, value: Json = invocation.value) =>
    generator.onCompletion?.(client, invocation, { type: 'ok', value });
  complete(0, draw(0, 0), null);
  return { draw, complete, counts: () => generator.countEvents?.() };
}

test('a candidate takes over only after the record was unchanged for the lease duration', () => {
  const { draw, complete, counts } = startElection();
  complete(0, draw(0, 0));
  complete(1, draw(1, 10), 'c0/1');
  const early = draw(1, 509);
  expect(early.f).toBe('read');
  complete(1, early, 'c0/1');
  const takeover = draw(1, 510);
  expect(takeover).toMatchObject({ f: 'cas', value: ['c0/1', 'c1/2'] });
  complete(1, takeover);
  expect(counts()).toEqual({ acquisitions: 1, takeovers: 1, overlappingHolders: 0 });
});

test('a response that arrives after a takeover counts as overlapping holders', () => {
  const { draw, complete, counts } = startElection();
  const delayed = draw(0, 0);
  complete(1, draw(1, 10), 'c0/1');
  complete(1, draw(1, 600));
  complete(0, delayed);
  expect(counts()).toMatchObject({ overlappingHolders: 1 });
});
