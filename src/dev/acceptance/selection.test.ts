import { expect, test } from 'vitest';
import { importPerformanceLimits, selectScenarios } from './selection.ts';

async function selectNames(...args: readonly string[]): Promise<readonly string[]> {
  return (await selectScenarios(args)).scenarios.map(({ name }) => name);
}

test('every scenario runs either for each commit or only nightly, under a unique name', async () => {
  const perCommit = await selectNames('all', '--short');
  const all = await selectNames();
  expect(perCommit.slice(0, 2)).toEqual(['package', 'released']);
  expect([...perCommit, ...(await selectNames('nightly-only'))].toSorted()).toEqual(all.toSorted());
  const limits = (await importPerformanceLimits()).map(({ name }) => name);
  expect(limits).toContain('driver-speed');
  expect(new Set([...all, ...limits]).size).toBe(all.length + limits.length);
});

test.each([
  ['limits', ['driver-speed', 'undecided']],
  ['rates', ['slow-takeover', 'hunt-stores']],
])(
  'the benchmark of %s enforces them in the scenarios that measure them',
  async (measure, some) => {
    const names = await selectNames(`--${measure}`);
    expect(names).toEqual(expect.arrayContaining(some));
    expect(names).not.toContain('gates');
    expect((await selectScenarios([`--${measure}`])).enforces).toBe(measure);
  },
);

test('outside a benchmark, only a performance limit is enforced', async () => {
  expect((await selectScenarios(['undecided'])).enforces).toBeUndefined();
  expect((await selectScenarios(['driver-speed'])).enforces).toBe('limits');
});

test('a name selects only its scenario, even a nightly one in the short form', async () => {
  expect(await selectNames('docker', 'docker', '--short')).toEqual(['docker']);
});

test('an unknown name is an error, also beside a known one', async () => {
  await expect(selectNames('gates', 'gatse')).rejects.toThrow(/unknown scenario gatse;.* gates/);
});

test('a performance limit has no short form', async () => {
  await expect(selectNames('driver-speed', '--short')).rejects.toThrow('no short form');
});

test('every performance limit has the form that a release check selects', async () => {
  const limits = await importPerformanceLimits();
  expect(limits.some(({ isLengthy }) => isLengthy)).toBe(true);
  for (const { name, isLengthy = false } of limits) {
    const selection = await selectScenarios(isLengthy ? [name, '--short'] : [name]);
    expect(selection).toMatchObject({ isShort: isLengthy, enforces: 'limits' });
  }
});

test('the shards contain each scenario once', async () => {
  const shards = await Promise.all([1, 2, 3].map((i) => selectNames('--shard', `${i}/3`)));
  expect(shards.flat().toSorted()).toEqual((await selectNames()).toSorted());
  await expect(selectNames('--shard', '4/3')).rejects.toThrow('selects no scenario');
});
