import { shellQuote } from '../../lib/text.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { ScenarioConstraints, SearchProgress, Scenario } from '../../sim/search/index.ts';
import type { TraceLevel } from '../../sim/trace/trace.ts';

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

export interface SeedSearchProgress {
  /** The completed fraction, from 0 to 1. */
  readonly share: number;
  /** The total number of seeds. Undefined if a time limit or a finding ends the search. */
  readonly seeds?: number | undefined;
  readonly defect?: string;
}

/** Receives the output of a simulation. Results come as both text and JSON; it prints one form. */
export interface SimOutputPrinter {
  readonly printText: (text: string) => void;
  readonly printJson: (value: object) => void;
  readonly printNotice: (text: string) => void;
  /** Prints an error that does not end the command. */
  readonly printError: (error: UserError) => void;
  readonly showProgress: (progress: SearchProgress, extent: SeedSearchProgress) => void;
  /** Shows a line that the next one replaces. `share` is the completed fraction, if known. */
  readonly showStatus: (line: string, share?: number) => void;
}

export interface SimContext {
  readonly plan: SimCommandOptions;
  readonly output: SimOutputPrinter;
  readonly signal: AbortSignal;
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
