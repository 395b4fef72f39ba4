import { shellQuote } from '../../lib/text.ts';
import type { ScenarioConstraints, Scenario } from '../../sim/search/index.ts';
import type { TraceLevel } from '../../sim/trace/trace.ts';
import type { ExperimentControl } from '../control.ts';

export type SimulationMode =
  | { readonly type: 'one'; readonly source: SingleRunSource }
  | { readonly type: 'many'; readonly seeds: SeedRange }
  | { readonly type: 'defects' };

export type SingleRunSource =
  | { readonly type: 'seed'; readonly seed: string }
  | { readonly type: 'schedule'; readonly file: string; readonly scenario: Scenario };

/** An inclusive range of seeds. */
export interface SeedRange {
  readonly from: number;
  readonly to: number;
}

export interface SimCommandOptions {
  readonly task: SimulationMode;
  readonly constraints: ScenarioConstraints;
  readonly defect: string | undefined;
  /** The wall-clock time after which no further seed starts. */
  readonly durationNs: number | undefined;
  readonly threads: number;
  readonly trace: TraceFileOptions | undefined;
  readonly isShrunk: boolean;
  readonly runsCorpus: boolean;
  readonly resultsDir: string;
}

export interface TraceFileOptions {
  readonly file: string;
  readonly level: TraceLevel;
}

/** The seed or the schedule file that reproduces a run. */
export type SeedOrScheduleFile = { readonly seed: string } | { readonly schedule: string };

export interface SimContext extends ExperimentControl {
  readonly plan: SimCommandOptions;
  /** Shows a line that the next one replaces. `share` is the completed fraction, if known. */
  readonly showStatus: (line: string, share?: number) => void;
}

export function* iterateSeeds({ from, to }: SeedRange): Generator<string> {
  for (let seed = from; seed <= to; seed++) yield String(seed);
}

export function formatReproduceCommand(
  source: SeedOrScheduleFile,
  { constraints, defect }: Pick<SimCommandOptions, 'constraints' | 'defect'>,
): string {
  const { simTimeNs, nodes, workload, driftsBeyondBound } = constraints;
  const args = ['npx gong sim'];
  if ('schedule' in source) args.push('--schedule', shellQuote(source.schedule));
  else {
    args.push('--seed', shellQuote(source.seed));
    if (simTimeNs !== undefined) args.push('--sim-time', formatExactDuration(simTimeNs));
    if (nodes !== undefined) args.push('--nodes', String(nodes));
    if (workload !== undefined) args.push('--workload', workload);
    if (driftsBeyondBound === true) args.push('--drift-beyond-bound');
  }
  if (defect !== undefined) args.push('--defect', defect);
  return args.join(' ');
}

function formatExactDuration(ns: number): string {
  for (const [unit, size] of Object.entries({ s: 1e9, ms: 1e6, us: 1e3 })) {
    if (ns % size === 0) return `${ns / size}${unit}`;
  }
  return `${ns}ns`;
}
