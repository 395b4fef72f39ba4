import { expect, test } from 'vitest';
import type { Weakness } from '../../contracts/anomaly.ts';
import { writeLossyTarget } from '../../dev/testing/lossy-target.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { SECOND } from '../../lib/duration.ts';
import { DEFAULT_RUN_FLAGS, type GivenOptions } from '../../lib/options/values.ts';
import type { RunPurpose } from '../purpose.ts';
import { planRun, type RunPlan } from '../run-plan.ts';

const FLAGS = { ...DEFAULT_RUN_FLAGS, seed: '3', nemesis: 'kill', allowDocumented: true };

async function plan(options: GivenOptions, loss?: Partial<Weakness>, purpose?: RunPurpose) {
  using project = new ScratchProject();
  const flags = { ...FLAGS, target: writeLossyTarget(project, loss), ...options };
  return await planRun(flags, { purpose, isDurationDefault: options.duration === undefined });
}

const findFirstNs = ({ faults }: RunPlan): number => faults.planned[0]?.atNs ?? NaN;
const findEndNs = ({ faults }: RunPlan): number =>
  Math.max(...faults.planned.map(({ atNs, durationNs }) => atNs + durationNs));

test.each<GivenOptions>([
  {},
  { duration: '13s' },
  { faultsAtOnce: '2' },
  { nemesis: 'pause,kill', duration: '20s' },
  { workload: 'rw-register,churn' },
])('with %j, writes precede the window of the first fault', async (options) => {
  const run = await plan(options);
  expect(findFirstNs(run)).toBeGreaterThanOrEqual(7.5 * SECOND);
  expect(findEndNs(run) + 2 * SECOND).toBeLessThanOrEqual(run.durationNs);
  expect(run).toMatchObject({ durationNs: run.inputs.durationNs, hasRoomForQuietTime: true });
});

test('a long window extends the default duration, but not a given one', async () => {
  const loss = { windowNs: 40 * SECOND };
  const [open, given] = [await plan({}, loss), await plan({ duration: '30s' }, loss)];
  expect(findFirstNs(open)).toBeGreaterThanOrEqual(41.5 * SECOND);
  expect(findEndNs(open)).toBeLessThan(open.durationNs);
  expect(given).toMatchObject({ durationNs: 30e9, faultDelayNs: 0, hasRoomForQuietTime: false });
});

test('a tight duration shortens the time for the writes', async () => {
  const run = await plan({ duration: '12s' });
  expect(findFirstNs(run)).toBeGreaterThanOrEqual(6.5 * SECOND);
  expect(run.hasRoomForQuietTime).toBe(false);
});

test('the plan is unchanged unless a fault opens an excused window with a start', async () => {
  const { faults } = await plan({ allowDocumented: false });
  expect(faults.planned[0]?.atNs).toBeLessThan(2 * SECOND);
  const others = [
    await plan({}, { windowNs: undefined }),
    await plan({}, { faults: ['pause'] }),
    await plan({}, {}, 'comparison'),
  ];
  for (const one of others) expect(one.faults.planned).toEqual(faults.planned);
});

test('any fault may cause the event that a loss needs', async () => {
  const run = await plan({ nemesis: 'pause' }, { faults: undefined, needs: 'leader-change' });
  expect(run.faultDelayNs).toBe(6 * SECOND);
});

test.each([
  ['2999-01-31', 9 * SECOND],
  ['2001-01-31', 0],
])('an entry of --expect that expires on %s delays the faults by %i ns', async (expires, ns) => {
  using project = new ScratchProject();
  const entry = { target: 'lossy', workload: '*', check: 'linearizable', reason: 'known', expires };
  const loss = { kinds: ['lost-write'], faults: ['may-crash-node'], windowNs: 9 * SECOND };
  const file = project.writeJson('known.json', [{ ...entry, ...loss }]);
  expect((await plan({ allowDocumented: false, expect: file })).faultDelayNs).toBe(ns);
});

test('a schedule keeps its times unless it has a quiet time', async () => {
  using project = new ScratchProject();
  const kill = { kind: 'kill', shape: 'one', duration: '1s' };
  const faults = [
    { ...kill, at: '1s' },
    { ...kill, at: '3s', round: 1, latest: '5s' },
  ];
  const replay = (more: object) => {
    const schedule = project.writeJson('faults.json', { schema: 1, faults, ...more });
    return plan({ nemesis: 'none', duration: '6s', schedule });
  };
  expect(await replay({})).toMatchObject({ faultDelayNs: 0, hasRoomForQuietTime: false });
  expect(await replay({ hasQuietTime: true })).toMatchObject({
    durationNs: 12.5e9,
    faults: { planned: [{ atNs: 7.5e9 }, { atNs: 9.5e9, latestNs: 11.5e9 }] },
    hasRoomForQuietTime: true,
  });
  await expect(replay({ hasQuietTime: 'yes' })).rejects.toMatchObject({ code: 'GONG-E122' });
});
