import { expect, test } from 'vitest';
import { writeLossyTarget } from '../../dev/testing/lossy-target.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { SuiteConfig } from './config/config.ts';
import { readSuite } from './suite.ts';

async function listOptions(options: SuiteConfig['options']) {
  using project = new ScratchProject();
  const targets = [writeLossyTarget(project), 'raft'];
  const nightly = { targets, options, workloads: ['rw-register'], nemeses: ['kill', 'none'] };
  const suites = { nightly: { ...nightly, simulated: false, budget: '1m' } };
  const config = project.writeJson('gong.config.json', { suites });
  const { combinations } = await readSuite(undefined, { config });
  return combinations.map(({ options: own }) => [own.duration, own.allowDocumented]);
}

test('the runs of a suite excuse documented weaknesses, and get time for the quiet time', async () => {
  expect(await listOptions({})).toEqual([
    ['16s', true],
    ['10s', true],
    ['10s', undefined],
    ['10s', undefined],
  ]);
});

test('a suite keeps its own duration, and its own read mode has no excuse', async () => {
  expect((await listOptions({ duration: '9s' }))[0]).toEqual(['9s', true]);
  using project = new ScratchProject();
  const nightly = { workloads: ['register'], nemeses: ['none'], options: { readMode: 'stale' } };
  const config = project.writeJson('gong.config.json', { suites: { nightly } });
  const [first] = (await readSuite(undefined, { config })).combinations;
  expect(first?.options).not.toHaveProperty('allowDocumented');
});
