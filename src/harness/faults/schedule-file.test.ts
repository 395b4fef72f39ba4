import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { getField } from '../../../nemesis/fault-value.ts';
import { lookUpShape, nemeses } from '../../../nemesis/index.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import { nodeId } from '../../contracts/names.ts';
import type { PlannedFault, ResolvedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { serializeSchedule, toSchedule } from './schedule-file.ts';
import { loadScheduleAsFaultPlan } from './schedule.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-schedule-file-'));
afterAll(() => rmSync(directory, { recursive: true }));

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'].map(nodeId);
const POINT = { site: 'sync wal.*', moment: 'after' } as const;
const TIMES = { atNs: 1_500_123_457, durationNs: 2_000_000_001 };

function load(content: object): readonly PlannedFault[] {
  const path = join(directory, 'schedule.json');
  writeFileSync(path, JSON.stringify(content));
  const capabilities = new Set(nemeses.values().map(({ requires }) => requires));
  const run = { nodes, spares: 2, seed: 'other', durationNs: 30 * SECOND };
  return loadScheduleAsFaultPlan({ path, nemeses, capabilities, ...run });
}

function resolve(planned: PlannedFault): ResolvedFault {
  const view = { nodes, voters: nodes.slice(0, 5), leader: nodeId('n2'), hasLeader: true };
  return defined(lookUpShape(planned)?.resolve(view, makeRandom(planned.seed)), 'no victims');
}

function inject(planned: PlannedFault): InjectedFault {
  const { victims, leader = null, value } = resolve(planned);
  const isAtSite = lookUpShape(planned)?.isAtSite === true;
  const hit = { ...POINT, operation: 'sync wal.3' };
  const seen = { node: nodeId('n2'), hit, lastOperations: [], writes: 1 };
  return {
    fault: 0,
    kind: planned.kind,
    shape: planned.shape,
    effects: [],
    outcome: 'injected',
    victims,
    leader,
    value: isAtSite ? Object.assign({}, value, POINT) : value,
    ...TIMES,
    startedNs: 0,
    healedNs: 0,
    required: [],
    election: null,
    processes: [],
    victimOperations: { ok: 0, fail: 0, info: 0, servedElsewhere: 0 },
    disks: isAtSite ? [{ type: 'storage', action: 'kill', ...seen }] : [],
  };
}

const planFault = (kind: string, shape: string): PlannedFault => {
  return { kind, shape, atNs: SECOND, durationNs: SECOND, seed: 'drawn' };
};
const PLANNED = [...nemeses.values()].flatMap(({ kind, shapes }) =>
  shapes.map(({ shape }) => planFault(kind, shape)),
);

describe.each(PLANNED)('a record of $kind:$shape that is written and read again', (planned) => {
  const record = inject(planned);
  const { hitsLeader, needsLeader, isAtSite } = defined(lookUpShape(planned), 'unknown shape');
  const point = isAtSite === true ? { point: POINT } : {};
  const pinned = { resolved: { victims: record.victims, value: record.value } };

  test('keeps its parameters', () => {
    const repeat = (victims: 'recorded' | 'by-shape' | 'planned') =>
      load(serializeSchedule(toSchedule([record], { victims, plan: [planned], lookUpShape })));
    const recorded = { ...planned, ...TIMES, ...pinned, ...(isAtSite && { lane: 0 }) };
    expect(repeat('recorded')).toEqual([recorded]);
    expect(repeat('planned')).toEqual([{ ...planned, ...point }]);
    // The same seed draws the other parameters again.
    const delayNs = getField(record.value, 'delayNs');
    const probability = getField(record.value, 'probability');
    const selected = { ...planned, ...TIMES, ...point, delayNs, probability };
    expect(repeat('by-shape')).toEqual([hitsLeader || needsLeader ? selected : recorded]);
  });
});

test('a plan loses its tested points and its unused faults, except a crash before the load', () => {
  const first = planFault('crash-point', 'first-start');
  const used = planFault('crash-point', 'one');
  const plan = [first, { ...used, testedPoints: ['before sync a'] }, planFault('kill', 'one')];
  const how = { victims: 'planned', plan, lookUpShape } as const;
  const records = [{ ...inject(used), fault: 1 }];
  expect(toSchedule(records, how).faults).toEqual([{ ...used, point: POINT }]);
  expect(toSchedule(records, { ...how, firstStart: POINT }).faults).toEqual([
    { ...first, point: POINT },
    { ...used, point: POINT },
  ]);
});

test('a replay interrupts a recovery at the recorded points, and at no others', () => {
  const planned = {
    ...planFault('crash-point', 'one'),
    provocationNs: SECOND,
    recovery: { tested: ['after sync a'] },
  };
  const repeat = (record: InjectedFault) =>
    load(
      serializeSchedule(toSchedule([record], { victims: 'planned', plan: [planned], lookUpShape })),
    )[0];
  const record = inject(planned);
  const points = ['after truncate wal'];
  expect(
    repeat({ ...record, value: Object.assign({}, record.value, { recovery: points }) }),
  ).toMatchObject({
    provocationNs: SECOND,
    recovery: { points },
  });
  expect(repeat(record)?.recovery).toBeUndefined();
  const fault = {
    kind: 'crash-point',
    shape: 'one',
    at: '1s',
    duration: '1s',
    recovery: { points: ['truncate wal'] },
  };
  expect(() => load({ schema: 1, faults: [fault] })).toThrow(/schedule/);
});

test('faults that were allowed to overlap keep their times, also in the output of a run', () => {
  const record = { ...inject(planFault('kill', 'leader')), overlapped: false };
  const written = serializeSchedule(toSchedule([record], { victims: 'by-shape', lookUpShape }));
  expect(load(written)).toMatchObject([{ lane: 0 }]);
  expect(load({ faults: [record] })).toMatchObject([{ lane: 0 }]);
});

test.each(['planned', 'by-shape'] as const)(
  'a %s repeat keeps the strength of noise',
  (victims) => {
    const strength = { probability: 0.25, delayNs: 3 * SECOND };
    const planned = { kind: 'noise', shape: 'leader', ...TIMES, seed: '1', ...strength };
    const record = inject(planned);
    const injected = { ...record, value: Object.assign({}, record.value, strength) };
    const schedule = toSchedule([injected], { victims, plan: [planned], lookUpShape });
    expect(load(serializeSchedule(schedule))).toMatchObject([strength]);
  },
);
