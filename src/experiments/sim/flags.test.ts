import { expect, test } from 'vitest';
import { UserError } from '../../lib/user-error.ts';
import { formatReproduceCommand, iterateSeeds } from './plan.ts';
import { readSimFlags, simTimeWarning, type SimFlags } from './flags.ts';

const FLAGS: SimFlags = { traceLevel: 'story', shrink: true, resultsDir: 'results' };

function refusal(flags: Partial<SimFlags>): UserError {
  try {
    readSimFlags({ ...FLAGS, ...flags });
  } catch (error) {
    if (error instanceof UserError) return error;
    throw error;
  }
  throw new Error('the flags were accepted');
}

test('gong sim runs seeds 1 to 100 by default', () => {
  const { task, constraints, trace, isShrunk } = readSimFlags(FLAGS);
  expect(task).toEqual({ type: 'many', seeds: { from: 1, to: 100 } });
  expect(constraints).toEqual({ simTimeNs: undefined, nodes: undefined, workload: undefined });
  expect([trace, isShrunk]).toEqual([undefined, true]);
});

test('--duration without --seeds keeps running seeds until the time is up', () => {
  const { task, durationNs } = readSimFlags({ ...FLAGS, duration: '10m' });
  expect(durationNs).toBe(600e9);
  expect(task.type === 'many' && task.seeds.to).toBeGreaterThan(100_000);
});

test('a --seeds range includes both ends', () => {
  const { task } = readSimFlags({ ...FLAGS, seeds: '7..9', simTime: '120s', nodes: '5' });
  if (task.type !== 'many') throw new Error(`unexpected task type ${task.type}`);
  expect([...iterateSeeds(task.seeds)]).toEqual(['7', '8', '9']);
});

test.each<[string, Partial<SimFlags>]>([
  ['GONG-E191', { seeds: '5' }],
  ['GONG-E191', { seeds: '9..3' }],
  ['GONG-E191', { seeds: '1..x' }],
  ['GONG-E192', { seed: '1', seeds: '1..3' }],
  ['GONG-E193', { defects: true, defect: 'vote-twice' }],
  ['GONG-E193', { defects: true, seed: '3' }],
  ['GONG-E193', { defects: true, seeds: '1..3' }],
  ['GONG-E194', { trace: 'x', seeds: '1..3' }],
  ['GONG-E194', { trace: 'x' }],
  ['GONG-E195', { schedule: 'x.json', nodes: '3' }],
  ['GONG-E195', { schedule: 'x.json', workload: 'queue' }],
  ['GONG-E063', { workload: 'watch' }],
  ['GONG-E157', { schedule: '/nowhere/x.json' }],
  ['GONG-E063', { defect: 'nobody' }],
  ['GONG-E063', { seed: '1', traceLevel: 'loud' }],
  ['GONG-E062', { nodes: '8' }],
  ['GONG-E062', { nodes: '0' }],
  ['GONG-E062', { simTime: '0s' }],
  ['GONG-E062', { threads: '0' }],
])('gong sim reports %s for the flags %j', (code, flags) => {
  const { kind, code: found, why, fix } = refusal(flags);
  expect({ kind, code: found }).toEqual({ kind: 'usage', code });
  expect([why, fix].every((text) => text.length > 0)).toBe(true);
});

test('a --sim-time of 24h is accepted with a memory warning', () => {
  expect(simTimeWarning(readSimFlags({ ...FLAGS, simTime: '24h' }))).toContain('1 GiB');
  expect(simTimeWarning(readSimFlags({ ...FLAGS, simTime: '1h' }))).toBeUndefined();
  expect(simTimeWarning(readSimFlags(FLAGS))).toBeUndefined();
});

test('the reproduce command includes every flag that affects the run', () => {
  const plan = readSimFlags({
    ...FLAGS,
    seeds: '1..9',
    simTime: '1500ms',
    nodes: '3',
    workload: 'queue',
    defect: 'vote-twice',
  });
  expect(formatReproduceCommand({ seed: '4' }, plan)).toBe(
    'npx gong sim --seed 4 --sim-time 1500ms --nodes 3 --workload queue --defect vote-twice',
  );
  const bare = readSimFlags({ ...FLAGS, seed: '4' });
  expect(formatReproduceCommand({ seed: '4' }, bare)).toBe('npx gong sim --seed 4');
  expect(formatReproduceCommand({ schedule: 'results/sim/x/shrunk.json' }, bare)).toBe(
    'npx gong sim --schedule results/sim/x/shrunk.json',
  );
  expect(formatReproduceCommand({ seed: "a b'c" }, bare)).toBe(
    String.raw`npx gong sim --seed 'a b'\''c'`,
  );
});
