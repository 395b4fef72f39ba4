import { expect, test } from 'vitest';
import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log-line.ts';
import { seedRanges } from './simulated.ts';
import { nodeId } from '../../raft/core/types.ts';
import type { SearchJson } from '../../sim/search/text.ts';
import { nextSeedRange, simulationLogFields, simulationOptions } from './simulated-runs.ts';

const COMBINATION: Combination = {
  id: 'raft kv simulated',
  target: 'raft simulated',
  options: { simTime: '60s', workload: 'kv' },
  simulated: { runs: 2, seedsPerRun: 3 },
};

function ran(seeds: string): LoggedRun {
  const common = { type: 'run', night: 'n', seed: seeds, at: '', seconds: 1, exit: 0 } as const;
  return { ...common, cell: COMBINATION.id, purpose: 'search', version: 'v', seeds };
}

test('a nightly run searches each simulated seed range once', () => {
  const [first = '', second = ''] = seedRanges(COMBINATION, 'n');
  expect(nextSeedRange(COMBINATION, 'n', [])).toBe(first);
  // A retried seed from an earlier nightly run does not count as one of the ranges.
  expect(nextSeedRange(COMBINATION, 'n', [ran(first), ran('7..7')])).toBe(second);
  expect(nextSeedRange(COMBINATION, 'n', [ran(second), ran(first)])).toBeUndefined();
});

test('a simulated violation becomes a finding with its seed and reproduction command', () => {
  const options = simulationOptions(COMBINATION, '5..7');
  expect(options).toEqual({ simTime: '60s', workload: 'kv', seeds: '5..7', corpus: false });
  const text = 'n1 and n2 lead in term 3.';
  const violation = {
    invariant: 'election-safety',
    section: '',
    sentence: text,
    atNs: 1,
    nodes: [],
  };
  const failure = {
    violation: { ...violation, nodes: [nodeId('n1')] },
    seed: '6',
    again: 'npx gong sim --seed 6 --sim-time 60s --workload kv',
    directory: 'results/sim/a',
  };
  const result = { digest: 'abc', failure } as unknown as SearchJson;
  const run = { exit: 1, result, errors: [], seconds: 1 };
  const marks = simulationLogFields({ cell: COMBINATION, purpose: 'search', options }, run);
  expect(marks).toEqual({
    seeds: '5..7',
    digest: 'abc',
    finding: 'raft simulated: election-safety does not hold',
    sentence: 'n1 and n2 lead in term 3',
    again: failure.again,
    seed: '6',
    directory: 'results/sim/a',
  });
  expect(simulationOptions(COMBINATION, '6').seeds).toBe('6..6');
  // A detected planted bug is not a finding.
  const control = simulationLogFields({ cell: COMBINATION, purpose: 'control', options }, run);
  expect(control).toEqual({ seeds: '5..7' });
});
