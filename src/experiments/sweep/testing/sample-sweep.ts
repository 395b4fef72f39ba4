import { decideOutcome } from '../../outcome/outcome.ts';
import type { SweepDefinition } from '../plan.ts';
import type { FinishedSweep } from '../stored-sweep.ts';
import { summarizeSweep } from '../summary.ts';
import type { SweepRun } from '../sweep-run.ts';

/** Builds a sweep with one run of each named combination. */
export function sampleSweep(
  combinations: Readonly<Record<string, Partial<SweepRun>>>,
  change: Partial<SweepDefinition> = {},
): FinishedSweep {
  const names = Object.keys(combinations);
  const definition: SweepDefinition = {
    schema: 1,
    id: 'sample',
    words: [],
    dimensions: [{ name: 'variant', choices: names.map((name) => ({ name, words: [] })) }],
    repeat: 1,
    seed: '7',
    hasFaults: false,
    shard: null,
    machine: '2 cores',
    ...change,
  };
  const known = {
    pair: 1,
    seed: '7',
    directory: null,
    startedAt: null,
    exit: 0,
    kept: true,
    values: {},
  };
  const runs = Object.values(combinations).map((run, variant) => ({ ...known, variant, ...run }));
  return {
    definition,
    runs,
    result: summarizeSweep(definition, new Map(runs.entries()), runs.length),
    outcome: decideOutcome(runs.map((run) => ({ ...run, subject: names[run.variant] ?? '' }))),
    writtenAt: 'results/sweep/sample',
  };
}
