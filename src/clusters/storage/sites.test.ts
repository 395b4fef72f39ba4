import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { SiteChooser } from './site-choice.ts';
import { SiteCatalog, toNamePattern } from './sites.ts';

test.each([
  ['wal-0000000000000288.log', 'wal-*.log'],
  ['0000000000000000-00000000000003e8.wal', '*-*.wal'],
  ['log.1a0000001', 'log.*'],
  ['appendonly.aof.3.incr.aof', 'appendonly.aof.*.incr.aof'],
  ['S-R3F-x7Kq2LmZ', 'S-R*F-*'],
  ['snap-0b5c7e1a-8d3f-4c2b-9a6e-1f2d3c4b5a69.tmp', 'snap-*.tmp'],
  ['currentEpoch.tmp', 'currentEpoch.tmp'],
  ['MANIFEST-000005', 'MANIFEST-*'],
  ['db', 'db'],
])('the file %s has the pattern %s', (name, pattern) => {
  expect(toNamePattern(name)).toBe(pattern);
});

test('a site names the previous operation on its file, which follows a rename', () => {
  const nameSite = new SiteCatalog().createNamer('/data');
  expect([
    nameSite({ op: 'create', file: '/data/1.tmp' }),
    nameSite({ op: 'write', file: '/data/1.tmp' }),
    nameSite({ op: 'rename', file: '/data/1.tmp', to: '/data/1.snap' }),
    nameSite({ op: 'sync', file: '/data' }),
    nameSite({ op: 'remove', file: '/data/1.snap' }),
  ]).toEqual([
    'create *.tmp',
    'write *.tmp after create',
    'rename *.tmp after write',
    'sync . after rename',
    'remove *.snap after rename',
  ]);
});

test('random names that look like words do not create ever more sites', () => {
  const [nameSite, random] = [new SiteCatalog().createNamer('/data'), makeRandom(1)];
  const drawName = () => random.shuffle('ghijklmnop'.split('')).join('');
  const sites = Array.from({ length: 500 }, () =>
    nameSite({ op: 'create', file: `/data/${drawName()}` }),
  );
  expect(new Set(sites).size).toBeLessThan(30);
});

test('a fault skips frequent and tested points at first, and any point in the end', () => {
  const sites = [
    { site: 'write wal', count: 900, isOrdinary: true },
    { site: 'rename snap', count: 2, isOrdinary: true },
  ];
  const chooser = new SiteChooser();
  const listStages = (tested: string[] = []) =>
    chooser.listStages(
      {
        nodes: [nodeId('n1')],
        action: 'kill',
        tested,
        random: { ...makeRandom(1), float: () => 0.9 },
        signal: AbortSignal.abort(),
      },
      sites,
    );
  const stages = listStages(['after rename snap']);
  expect(stages.map(({ trap }) => trap.skipped)).toEqual([
    ['before write wal', 'after write wal', 'after rename snap'],
    ['after rename snap'],
    [],
  ]);
  // No untested rare point was in reach, so the next fault may repeat one.
  chooser.recordStage(defined(stages[0], 'no stage'), undefined);
  expect(listStages()[0]?.trap.skipped).toEqual(['before write wal', 'after write wal']);
});

test('a crash of several nodes waits once for each rename, even for a tested one', () => {
  const sites = [
    { site: 'write wal', count: 9, isOrdinary: true },
    { site: 'rename snap', count: 9, isOrdinary: true },
  ];
  const chooser = new SiteChooser();
  const findFirstPoint = (...names: string[]) =>
    chooser.listStages(
      {
        nodes: names.map(nodeId),
        action: 'kill',
        tested: ['after rename snap'],
        random: makeRandom(1),
        signal: AbortSignal.abort(),
      },
      sites,
    )[0]?.trap.only;
  expect(findFirstPoint('n1')).toBeUndefined();
  expect(findFirstPoint('n1', 'n2')).toEqual({ site: 'rename snap', moment: 'after' });
  expect(findFirstPoint('n1', 'n2')).toBeUndefined();
});

test('the first fault avoids the files that a syncing store never syncs', () => {
  const names = ['write wal after sync', 'sync wal after write', 'write trace after write'];
  const sites = names.map((site) => ({ site, count: 9, isOrdinary: true }));
  const chooser = new SiteChooser();
  const request = {
    nodes: [nodeId('n1')],
    action: 'io-error',
    signal: AbortSignal.abort(),
  } as const;
  const listStages = () => chooser.listStages({ ...request, random: makeRandom(1) }, sites);
  const [untested, fallback] = listStages().slice(-2);
  expect(untested?.trap.skipped).toEqual([
    'before write trace after write',
    'after write trace after write',
  ]);
  expect(fallback?.trap.skipped).toEqual([]);
  const hit = { site: 'sync wal after write', moment: 'before', operation: 'sync wal' } as const;
  chooser.recordStage(defined(untested, 'no stage'), hit);
  expect(listStages().at(-2)?.trap.skipped).toEqual(['before sync wal after write']);
});

test.each([
  ['short-write', [], 3],
  ['io-error', [], 1],
  ['short-write', ['before write wal'], 0],
] as const)(
  '%s after the tested points %j first takes %i frequent sites',
  (action, tested, count) => {
    const sites = [
      { site: 'write wal', count: 900, isOrdinary: true },
      { site: 'write snap', count: 2, isOrdinary: true },
    ];
    const chooser = new SiteChooser();
    const random = { ...makeRandom(1), float: () => 0.9 };
    const request = { nodes: [nodeId('n1')], action, tested, random, signal: AbortSignal.abort() };
    const skipped = Array.from(
      { length: 5 },
      () => chooser.listStages(request, sites)[0]?.trap.skipped[0],
    );
    expect(skipped).toEqual(skipped.map((_, i) => `before write ${i < count ? 'snap' : 'wal'}`));
  },
);
