import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { identifyProcess } from '../local/proc.ts';
import { isOwnerAlive, DOCKER_LABEL_KEYS, createRunLabels, createRunId } from './labels.ts';

test('resources labelled by the current process have a live owner', () => {
  expect(isOwnerAlive(createRunLabels('r1'))).toBe(true);
  expect(createRunLabels('r1')).toMatchObject({ gong: '1', 'gong.run': 'r1' });
});

test('the owner of labelled resources is dead after its process exits', async () => {
  const child = spawn(process.execPath, ['--eval', 'setInterval(() => {}, 1000)']);
  await once(child, 'spawn');
  const { pid, startTicks } = identifyProcess(child.pid ?? 0);
  const labels = {
    ...createRunLabels('r1'),
    [DOCKER_LABEL_KEYS.pid]: String(pid),
    [DOCKER_LABEL_KEYS.pidStart]: startTicks ?? '',
  };
  expect(isOwnerAlive(labels)).toBe(true);
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect(isOwnerAlive(labels)).toBe(false);
});

test.runIf(process.platform === 'linux')(
  'a reused pid with a different start time is not the owner of labelled resources',
  () => {
    expect(isOwnerAlive({ ...createRunLabels('r1'), [DOCKER_LABEL_KEYS.pidStart]: '1' })).toBe(
      false,
    );
  },
);

test("the owner's state is unknown for labels from another machine", () => {
  expect(
    isOwnerAlive({ ...createRunLabels('r1'), [DOCKER_LABEL_KEYS.pidNamespace]: 'elsewhere' }),
  ).toBeUndefined();
  expect(isOwnerAlive({})).toBeUndefined();
});

test('a run id is a valid Docker name for any seed and differs between processes', () => {
  for (const seed of ['7', 'a b/c', 'ü'.repeat(300), '']) {
    // The id must be a valid Docker name and leave room for suffixes within a host name.
    expect(createRunId(seed)).toMatch(/^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,60}$/);
  }
  expect(createRunId('7', 1)).not.toBe(createRunId('7', 2));
});
