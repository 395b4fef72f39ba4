import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { formatPoint } from '../../contracts/storage.ts';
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

const STORE_SITES = [
  { site: 'write wal', count: 900, isOrdinary: true },
  { site: 'rename snap', count: 9, isOrdinary: true },
  { site: 'sync wal', count: 900, isOrdinary: true },
  { site: 'sync snap', count: 9, isOrdinary: true },
  { site: 'truncate wal', count: 1, isOrdinary: false },
];
const CRASH = {
  nodes: [nodeId('n1')],
  action: 'kill',
  random: makeRandom(1),
  signal: AbortSignal.abort(),
} as const;

test('a crash first waits for the moment after each rename and truncation, and takes any point in the end', () => {
  const stages = new SiteChooser().listStages(
    { ...CRASH, tested: ['after rename snap'] },
    STORE_SITES,
  );
  expect(stages[0]).toMatchObject({
    awaited: ['truncate wal'],
    trap: {
      moments: ['after'],
      operations: expect.arrayContaining(['rename', 'truncate', 'remove']),
    },
  });
  expect(stages[1]?.trap.skipped).toEqual(
    expect.arrayContaining(['after write wal', 'before rename snap']),
  );
  expect(stages[1]?.trap.skipped).not.toContain('after sync snap');
  expect(stages.at(-1)?.trap.skipped).toEqual([]);
});

test('after a timeout, no fault waits for that site again, and the tested points stay tested', () => {
  const chooser = new SiteChooser();
  const [first] = chooser.listStages({ ...CRASH, tested: ['after rename snap'] }, STORE_SITES);
  chooser.recordTimeout(defined(first, 'no stage'));
  const [next] = chooser.listStages(CRASH, STORE_SITES);
  expect(next?.awaited).not.toContain('truncate wal');
  expect(next?.trap.skipped).toContain('after rename snap');
});

test('a provoked crash waits for its provocation at the sites that load alone does not reach', () => {
  const [first] = new SiteChooser().listStages({ ...CRASH, provocationNs: 2e9 }, STORE_SITES);
  expect(first?.waitMs).toBe(2_000);
  expect(first?.trap.skipped).toEqual(
    expect.arrayContaining(['after write wal', 'after rename snap']),
  );
  expect(first?.trap.skipped).not.toContain('after truncate wal');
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
  chooser.recordHit(hit);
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
    const skipped = Array.from({ length: 5 }, () => {
      const [first] = chooser.listStages(request, sites);
      chooser.recordHit({ site: 'write wal', moment: 'before', operation: 'write wal' });
      return first?.trap.skipped[0];
    });
    expect(skipped.map((point) => point === 'before write snap')).toEqual(
      skipped.map((_, i) => i < count),
    );
  },
);

test('errors hit every frequent write before they wait for a rare site', () => {
  const names = ['write wal after sync', 'write wal after write'];
  const sites = names.map((site, i) => ({ site, count: 900 - i, isOrdinary: true }));
  const chooser = new SiteChooser();
  const request = { ...CRASH, action: 'io-error' } as const;
  const chosen = Array.from({ length: 3 }, () => {
    const only = chooser.listStages(request, sites)[0]?.trap.only;
    if (only !== undefined) chooser.recordHit({ ...only, operation: 'write wal' });
    return only?.site;
  });
  expect(chosen).toEqual([...names, undefined]);
});

test('200 crashes in a row rarely wait for a rare site, and soon stop waiting for one that never recurs', () => {
  const chooser = new SiteChooser();
  const occurring = STORE_SITES.filter(({ isOrdinary }) => isOrdinary);
  const repairs = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((file) => `after remove ${file}`);
  const hits: string[] = [];
  const random = makeRandom(1);
  let timeouts = 0;
  for (let i = 0; i < 200; i++) {
    const request = { ...CRASH, tested: repairs };
    for (const stage of chooser.listStages(request, STORE_SITES)) {
      const { moments, skipped, operations } = stage.trap;
      const hit = random
        .shuffle(occurring)
        .toSorted((a, b) => b.count - a.count)
        .filter(({ site }) => operations?.some((one) => site.startsWith(one)) !== false)
        .flatMap(({ site }) => moments.map((moment) => ({ site, moment, operation: site })))
        .find((one) => !skipped.includes(formatPoint(one)));
      if (hit !== undefined) {
        chooser.recordHit(hit);
        hits.push(formatPoint(hit));
        break;
      }
      chooser.recordTimeout(stage);
      timeouts++;
    }
  }
  expect(timeouts).toBeLessThan(15);
  expect(hits.filter((one) => one.endsWith('snap')).length).toBeLessThan(70);
  // The last faults still test every point.
  expect(new Set(hits.slice(-100)).size).toBe(2 * occurring.length);
});
