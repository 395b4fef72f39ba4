import { expect, test } from 'vitest';
import { InvariantError } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { searchSeeds, type SearchOptions, type SearchResult } from './index.ts';

const seeds = (count: number): string[] => Array.from({ length: count }, (_, i) => String(i + 1));

/** Runs a search on fake workers, where each seed's name determines its outcome. */
function fakeSearch(
  fakeSeeds: Iterable<string>,
  options: Partial<SearchOptions> = {},
): Promise<SearchResult> {
  const program = new URL('./testdata/fake-thread.ts', import.meta.url);
  return searchSeeds({ seeds: fakeSeeds, program, ...options });
}

function* forEver(outcome: string): Generator<string> {
  for (let i = 0; ; i++) yield `${i}-${outcome}`;
}

test('a search produces the same digests on one thread and on two', async () => {
  const constraints = { simTimeNs: 5 * SECOND };
  const one = await searchSeeds({ seeds: seeds(3), constraints, threads: 1 });
  const two = await searchSeeds({ seeds: seeds(3), constraints, threads: 2 });
  const seen = ({ outcomes }: SearchResult) =>
    outcomes.map(({ seed, digest, events, violation }) => ({ seed, digest, events, violation }));
  expect(seen(two)).toEqual(seen(one));
  expect(new Set(seen(one).map(({ digest }) => digest)).size).toBe(3);
  expect(one).toMatchObject({ ran: 3, firstFailure: undefined, isInterrupted: false });
  expect(one.simulatedNs).toBeGreaterThan(15 * SECOND);
});

test.each([1, 2, 3])(
  'a search on %i threads reports the first failing seed in seed order',
  async (threads) => {
    // With two threads, the later failure finishes first.
    const fakeSeeds = ['1-ok', '2-slow-fail', '3-fail', '4-ok', '5-fail'];
    const { ran, firstFailure, simulatedNs } = await fakeSearch(fakeSeeds, { threads });
    expect({ ran, simulatedNs }).toEqual({ ran: 2, simulatedNs: 2_000 });
    expect(firstFailure).toMatchObject({
      seed: '2-slow-fail',
      violation: { invariant: 'planted' },
      scenario: { seed: '2-slow-fail' },
    });
  },
);

test('a search terminates a hung seed that comes after the first failure', async () => {
  const { ran, firstFailure } = await fakeSearch(['1-slow-fail', '2-hang', '3-ok'], { threads: 2 });
  expect(ran).toBe(1);
  expect(firstFailure?.seed).toBe('1-slow-fail');
});

test('a signal stops an endless search', async () => {
  const interrupted = new AbortController();
  const { ran, isInterrupted, firstFailure } = await fakeSearch(forEver('ok'), {
    threads: 2,
    signal: interrupted.signal,
    onProgress: ({ done }) => {
      if (done >= 20) interrupted.abort();
    },
  });
  expect(ran).toBeGreaterThanOrEqual(20);
  expect(isInterrupted).toBe(true);
  expect(firstFailure).toBeUndefined();
  const before = await fakeSearch(['1-hang'], { signal: AbortSignal.abort() });
  expect(before).toMatchObject({ ran: 0, isInterrupted: true });
});

test('a search starts no seed after its time budget', async () => {
  const { ran, wallNs } = await fakeSearch(forEver('ok'), { threads: 2, budgetNs: 2 * SECOND });
  expect(ran).toBeGreaterThan(0);
  expect(wallNs).toBeGreaterThanOrEqual(2 * SECOND);
});

test('a thread that dies or is stuck fails the search with GONG-E158', async () => {
  const gone = { code: 'GONG-E158', kind: 'infrastructure' };
  await expect(fakeSearch(['1-ok', '2-die', '3-ok'], { threads: 1 })).rejects.toMatchObject({
    ...gone,
    message: expect.stringContaining('2-die') as unknown,
  });
  await expect(
    fakeSearch(['1-ok', '2-hang'], { threads: 1, patienceNs: 2 * SECOND }),
  ).rejects.toMatchObject({ ...gone, why: expect.stringContaining('stuck') as unknown });
});

test('an exception in a run is reported as a bug in Gong, unless an earlier seed fails', async () => {
  const fakeSeeds = ['1-ok', '2-throw', '3-fail'];
  await expect(fakeSearch(fakeSeeds, { threads: 2 })).rejects.toThrow(InvariantError);
  const { firstFailure } = await fakeSearch(['1-slow-fail', '2-throw'], { threads: 2 });
  expect(firstFailure?.seed).toBe('1-slow-fail');
});
