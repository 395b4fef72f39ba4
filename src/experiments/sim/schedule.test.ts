import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { loadScheduleAsFaultPlan } from '../../harness/faults/schedule.ts';
import { drawScenario, runScenario, toVersionedScenarioJson } from '../../sim/search/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { readSimSchedule } from './schedule.ts';

function written(content: string | object): string {
  const file = join(mkdtempSync(join(tmpdir(), 'gong-sim-schedule-')), 'faults.json');
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  return file;
}

const groups = [['n1', 'n2', 'n3', 'n4'], ['n5']];
const cut = { kind: 'partition', shape: 'one', at: '2s', duration: '3s', nodes: ['n5'] };
const kill = { kind: 'kill', shape: 'leader', at: '6s', duration: '1s' };

test('gong sim injects the faults of a gong run schedule into the nodes that the schedule names', async () => {
  const scenario = readSimSchedule(written({ schema: 1, faults: [cut, kill] }));
  expect(scenario).toMatchObject({ nodes: 5, durationNs: 17 * SECOND });
  expect(scenario.faults).toMatchObject([
    { atNs: 2 * SECOND, durationNs: 3 * SECOND, what: { pinned: { victims: ['n5'] } } },
    { atNs: 6 * SECOND, what: { kind: 'kill', shape: 'leader' } },
  ]);
  const { violation, injected } = await runScenario(scenario);
  expect(violation).toBeUndefined();
  expect(injected.map(({ resolved }) => resolved.victims.length)).toEqual([1, 1]);
});

test('gong sim reads faults from the JSON Lines log of a gong run', () => {
  const record = {
    type: 'fault',
    outcome: 'injected',
    fault: 0,
    kind: 'partition',
    shape: 'one',
    atNs: SECOND,
    durationNs: SECOND,
    victims: ['n5'],
    value: { groups },
  };
  const lines = [
    { time: 1, type: 'status' },
    { time: 2, ...record },
    { time: 3, type: 'status' },
  ];
  const { faults } = readSimSchedule(written(lines.map((one) => JSON.stringify(one)).join('\n')));
  expect(faults).toMatchObject([{ what: { pinned: { victims: ['n5'], value: { groups } } } }]);
});

test.for<[string, string | object, string, RegExp]>([
  [
    'disks',
    { schema: 1, faults: [{ ...cut, kind: 'disk', shape: 'full' }] },
    'GONG-E196',
    /gong run/,
  ],
  [
    'an unknown fault kind',
    { schema: 1, faults: [{ ...cut, kind: 'fire' }] },
    'GONG-E196',
    /no such fault/,
  ],
  ['an unknown shape', { schema: 1, faults: [{ ...cut, shape: 'two' }] }, 'GONG-E157', /halves/],
  ['invalid JSON', '{"faults":[', 'GONG-E157', /JSON/],
])('gong sim rejects a schedule with %s', ([, content, code, why]) => {
  expect(() => readSimSchedule(written(content))).toThrow(
    expect.objectContaining({ kind: 'usage', code, why: expect.stringMatching(why) as unknown }),
  );
});

test('gong run accepts the schedule of a simulated run, but rejects simulator-only faults by name', () => {
  const drawn = drawScenario('1', { nodes: 5 });
  const at = { durationNs: 3 * SECOND, seed: 's' };
  const what = { type: 'nemesis', kind: 'partition', shape: 'one' };
  const pinned = { victims: ['n5'], value: { groups } };
  const faults = [{ ...at, atNs: 2 * SECOND, what: { ...what, pinned } }];
  const request = {
    nodes: ['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId),
    durationNs: 20 * SECOND,
    nemeses,
    seed: '1',
    capabilities: new Set(['links'] as const),
  };
  const read = (all: readonly object[]) =>
    loadScheduleAsFaultPlan({
      ...request,
      path: written({ ...toVersionedScenarioJson(drawn), faults: all }),
    });
  expect(read(faults)).toMatchObject([
    { kind: 'partition', atNs: 2 * SECOND, resolved: { victims: ['n5'], value: { groups } } },
  ]);
  const crash = { ...at, atNs: 9 * SECOND, what: { type: 'sim', fault: { type: 'crash' } } };
  expect(() => read([...faults, crash])).toThrow(
    expect.objectContaining({
      code: 'GONG-E129',
      message: expect.stringContaining('faults[1] (crash)') as unknown,
    }),
  );
});
