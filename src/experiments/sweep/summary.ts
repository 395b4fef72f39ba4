import { listTestedPrograms, describeTestedSubjects } from '../compare/comparison-report.ts';
import type { SweepDefinition } from './plan.ts';
import { listSweepMetrics } from './folder.ts';
import { listCombinations } from './matrix.ts';
import { buildCombinationLabels, buildCombinationReports } from './sweep-report.ts';
import type { SweepRun } from './sweep-run.ts';
import type { SweepResult } from './text.ts';
import { parseStoredArgs } from '../../lib/options/command-line.ts';
import { namesRunningCluster } from '../../plan/flags/endpoints-flag.ts';
import { describeSweepDecision } from './decision.ts';
import { listLoadLines, listLoadWarnings } from '../compare/load-text.ts';

export type RunsByNumber = ReadonlyMap<number, SweepRun>;

/** @param cells - the number of planned runs in this sweep or shard */
export function summarizeSweep(
  definition: SweepDefinition,
  done: RunsByNumber,
  cells: number,
): SweepResult {
  const { dimensions, repeat, method = 'sequential', words } = definition;
  const runs = [...done.values()];
  const metrics = listSweepMetrics(definition).filter(
    ({ name }, i) =>
      // Omit metrics without values, such as leaderless time when no fault hits the leader.
      (i === 0 && definition.metric !== undefined) ||
      runs.some(({ values }) => typeof values[name] === 'number'),
  );
  const planned = listCombinations(dimensions).map(buildCombinationLabels);
  const combinations = buildCombinationReports(planned, runs, metrics);
  const programs = listTestedPrograms(runs);
  const args = [
    ...words,
    ...dimensions.flatMap(({ choices }) => choices.flatMap((one) => one.words)),
  ];
  const unit = namesRunningCluster(parseStoredArgs(args).options) ? 'time-block' : 'cluster';
  const names = planned.map(({ name }) => name);
  return {
    decision: describeSweepDecision(combinations, runs, metrics, unit === 'cluster'),
    setup: listLoadLines(names, runs),
    warnings: listLoadWarnings(names, runs),
    metrics,
    combinations,
    cells,
    done: done.size,
    repeat,
    programs,
    subjects: describeTestedSubjects(runs, definition.seed),
    method,
    unit,
  };
}
