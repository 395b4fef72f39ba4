import { createHash } from 'node:crypto';
import type { HistoryEvent } from '../../../checker/index.ts';
import type { CoverageCounts } from '../coverage/names.ts';
import type { AvailabilityStats } from '../liveness/availability.ts';
import type { Violation } from '../violation.ts';
import { countInvocations } from './memory-history.ts';
import { runScenario, type RunScenarioOptions, type ScenarioResult } from './run-scenario.ts';
import type { Scenario } from './scenario.ts';
import type { ScenarioConstraints } from './swarm/parameters.ts';
import { drawScenario } from './swarm/swarm.ts';

/** The full result of one seed, including the scenario that reproduces it. */
export interface ScenarioWithResult extends ScenarioResult {
  readonly scenario: Scenario;
}

/** Draws the scenario of a seed and runs it in this thread. */
export async function runSeed(
  seed: string,
  constraints: ScenarioConstraints = {},
  options: RunScenarioOptions = {},
): Promise<ScenarioWithResult> {
  const scenario = drawScenario(seed, constraints);
  return { scenario, ...(await runScenario(scenario, options)) };
}

/** The summary of one run that a search keeps. */
export interface SeedRunSummary {
  readonly seed: string;
  readonly violation: Violation | undefined;
  readonly simulatedNs: number;
  /** The CPU time of the thread that ran the seed. */
  readonly cpuNs: number;
  readonly events: number;
  readonly operations: number;
  readonly coverage: CoverageCounts;
  readonly liveness: AvailabilityStats;
  /** The number of keys whose history check gave up. */
  readonly undecided: number;
  /** A hash of the history and the event count, identical on every thread and machine. */
  readonly digest: string;
}

export function summarizeRun(seed: string, run: ScenarioResult, cpuNs: number): SeedRunSummary {
  const { violation, simulatedNs, events, history, verdict } = run;
  return {
    seed,
    violation,
    simulatedNs,
    cpuNs,
    events,
    coverage: run.coverage,
    liveness: run.liveness,
    operations: countInvocations(history),
    undecided: verdict?.undecided.length ?? 0,
    digest: digestRun(history, events),
  };
}

/** Hashes a run. Two runs with the same digest are indistinguishable to clients. */
export function digestRun(history: readonly HistoryEvent[], events: number): string {
  const hash = createHash('sha256');
  for (const event of history) hash.update(JSON.stringify(event));
  return hash.update(String(events)).digest('hex').slice(0, 16);
}

/** Hashes the digests of several runs, in order. */
export function combineRunDigests(outcomes: readonly SeedRunSummary[]): string {
  const hash = createHash('sha256');
  for (const { seed, digest } of outcomes) hash.update(`${seed} ${digest}\n`);
  return hash.digest('hex').slice(0, 16);
}
