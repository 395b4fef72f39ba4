import { expect, test } from 'vitest';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { planRun } from '../../plan/run-plan.ts';
import { type Heartbeat, RunDeadline } from './deadline.ts';
import { limitStage } from './heartbeat.ts';

const BEAT: Heartbeat = { type: 'gong-heartbeat', pid: 1 };
const LOAD = { ...BEAT, stage: { name: 'run', limitS: 100, silenceS: 20 } };

/** Returns the actions of the following seconds, such as `interrupt 20`. */
function listActions(deadline: RunDeadline, seconds: number, isAlive: boolean): readonly string[] {
  return Array.from({ length: seconds }, (_, i) => {
    if (isAlive) deadline.hear(BEAT);
    const action = deadline.advance(1);
    return action === undefined ? [] : `${action} ${i + 1}`;
  }).flat();
}

test.each([
  ['is blocked', false, ['interrupt 20', 'kill 25']],
  ['waits forever', true, ['interrupt 100', 'kill 220']],
])('a run that %s is interrupted, and killed after a grace period', (_, isAlive, actions) => {
  const deadline = new RunDeadline();
  deadline.hear(LOAD);
  expect(listActions(deadline, 1000, isAlive)).toEqual(actions);
});

test('a run may build synchronously before its load, and each stage has its own time', () => {
  const deadline = new RunDeadline();
  expect(listActions(deadline, 1000, false)).toEqual([]);
  for (const name of ['run', 'audit']) {
    deadline.hear({ ...LOAD, stage: { ...LOAD.stage, name } });
    expect(listActions(deadline, 99, true)).toEqual([]);
  }
  expect(deadline.conclude(true)).toBeUndefined();
});

test.each([
  ['a fault of its own nodes', true, true, false, false],
  ['that fault, if the nodes have not stopped', true, false, false, true],
  ['a custom fault, or one of a running cluster', false, true, false, true],
  ['such a fault after the last heal', false, true, true, false],
])('a killed run leaves %s', (_, endsWithNodes, haveHelpersEnded, isHealed, isLeft) => {
  const deadline = new RunDeadline();
  deadline.hear({ ...BEAT, fault: { name: 'cut:one on n2', endsWithNodes } });
  deadline.hear({ ...LOAD, stage: { ...LOAD.stage, isHealed } });
  listActions(deadline, 25, false);
  expect(deadline.conclude(haveHelpersEnded)).toEqual({
    mayHaveLeftFaults: isLeft,
    sentence: expect.stringContaining(isLeft ? 'healed: cut:one on n2' : 'no fault remains'),
  });
});

test('the limits grow with the duration and the timeouts of a run', async () => {
  const limit = async (stage: 'run' | 'judge', flags: object) =>
    limitStage(stage, await planRun({ ...DEFAULT_RUN_FLAGS, duration: '10s', ...flags }));
  expect(await limit('run', {})).toMatchObject({ silenceS: 20 });
  expect((await limit('run', {})).limitS).toBeLessThan(900);
  for (const flags of [{ duration: '10h' }, { progressTimeout: '10h' }])
    expect((await limit('run', flags)).limitS).toBeGreaterThan(72_000);
  expect(await limit('judge', { budget: '10h' })).not.toHaveProperty('silenceS');
  expect((await limit('judge', { budget: '10h' })).limitS).toBeGreaterThan(72_000);
});
