import { expect, test } from 'vitest';
import { register } from '../../workloads/register.ts';
import type { Invocation } from '../contracts/client.ts';
import { defined } from '../lib/assert.ts';
import { makeRandom } from '../lib/prng.ts';
import { FinishedKeyTracker } from './finished-keys.ts';

const REQUEST = { process: 0, client: 0, nowNs: 0 };

function draw({ generator }: FinishedKeyTracker): Invocation {
  const drawn = generator.next(REQUEST);
  if (drawn.type !== 'invoke') throw new Error(`expected an invocation, got ${drawn.type}`);
  return drawn.invocation;
}

function end({ generator }: FinishedKeyTracker, invocation: Invocation): void {
  generator.onCompletion?.(0, invocation, { type: 'info', error: 'no answer in time' });
}

test('a key is reported as finished once, after the generator retires it and its operations end', () => {
  const reported: string[] = [];
  const options = { keyOps: 10, concurrency: 8, values: undefined };
  const generator = register.generator(options, makeRandom('1'));
  const keys = new FinishedKeyTracker(generator, (key) => void reported.push(key));
  const random = makeRandom('2');
  const open: Invocation[] = [];
  const counts = new Map<string, number>();
  const wrong: string[] = [];
  for (let i = 0; i < 5_000; i++) {
    const invocation = draw(keys);
    const { key = '' } = invocation;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    if (reported.includes(key)) wrong.push(`${key} was used after it was reported`);
    open.push(invocation);
    if (open.length < 8) continue;
    const [ended] = open.splice(random.integer(0, open.length - 1), 1);
    const before = reported.length;
    end(keys, defined(ended, 'an open operation'));
    for (const finished of reported.slice(before)) {
      if (open.some((each) => each.key === finished))
        wrong.push(`${finished} still has an operation in flight`);
    }
  }
  expect(wrong).toEqual([]);
  expect(new Set(reported).size).toBe(reported.length);
  expect(reported.length).toBeGreaterThan(400);
  expect(reported.filter((key) => counts.get(key) !== 10)).toEqual([]);
  const named = keys.generator.finalReads().map(({ key }) => key ?? '');
  expect(named.filter((key) => reported.includes(key))).toEqual([]);
  expect(counts.size - reported.length).toBeLessThan(50);
});

test('a key is not reported as finished while one of its operations is in flight', () => {
  const reported: string[] = [];
  const finished = ['k0', 'k1'];
  let drawn = 0;
  const keys = new FinishedKeyTracker(
    {
      next: () => ({
        type: 'invoke',
        invocation: { f: 'read', key: `k${drawn++}`, value: null },
      }),
      finalReads: () => [],
      takeFinishedKeys: () => (drawn === 2 ? finished.splice(0) : []),
    },
    (key) => void reported.push(key),
  );
  const first = draw(keys);
  const second = draw(keys);
  expect(reported).toEqual([]);
  end(keys, second);
  expect(reported).toEqual(['k1']);
  end(keys, first);
  expect(reported).toEqual(['k1', 'k0']);
});
