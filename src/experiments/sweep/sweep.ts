import { existsSync } from 'node:fs';
import { isMeasured, type MeasuredRun } from '../compare/comparison-report.ts';
import type { Cell } from './matrix.ts';
import { formatDuration } from '../../lib/duration.ts';
import { meaningOfExit } from '../../report/index.ts';
import { printable } from '../../report/markdown.ts';
import { doRun, outranksInterruption } from '../compare/do-run.ts';
import { ComparisonView, ON_SIGNAL } from '../compare/live.ts';
import type { ReadRunWords } from '../compare/run-words.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { interruption } from '../outcome/outcome.ts';
import type { RunFlags } from '../run/options.ts';
import { type PerformRun, runVerb } from '../run/run.ts';
import type { RunView } from '../run/view.ts';
import { onSignals, type Signals } from '../../lib/processes/signals.ts';
import { definitionOf, SweepCells, type SweepDefinition, sweepFolder } from './folder.ts';
import { lockFolder } from '../run/lock.ts';
import { planSweep, type SweepPlan, wordsOf } from './plan.ts';
import { publishSweep, resultOf } from './results.ts';
import { findResumption } from './resume.ts';
import { sweepTable } from './text.ts';

/** The parsed options of `gong sweep`, including those inherited from `gong run`. */
export interface SweepFlags extends Omit<RunFlags, 'duration' | 'rate'> {
  readonly variant: readonly string[];
  readonly repeat: string;
  readonly shard?: string;
  readonly force?: boolean;
  readonly fresh?: boolean;
}

export interface SweepRequest {
  readonly flags: SweepFlags;
  /** What the command line says to every run. */
  readonly words: readonly string[];
  readonly readRunWords: ReadRunWords;
  /** Without `gong`. */
  readonly argv: readonly string[];
  /** Performs one run; `runVerb` by default. */
  readonly perform?: PerformRun | undefined;
}

/**
 * Implements `gong sweep`: runs every combination and reports the Pareto-optimal ones. A failed run
 * does not stop the sweep. The same command line resumes an earlier sweep, unless the store or its
 * settings have changed. Returns the worst exit code of the runs.
 */
export async function sweepVerb(request: SweepRequest): Promise<ExitCode> {
  const { flags, words, readRunWords, argv, perform = runVerb } = request;
  const plan = await planSweep(flags, words, readRunWords);
  const definition = definitionOf(plan);
  const root = sweepFolder(flags.resultsDir, definition);
  const folder = new SweepCells(root);
  const resumption = await findResumption(folder, { plan, definition }, flags.fresh === true);
  const { done, outdated, warning } = resumption;
  const view = new ComparisonView(process.stderr, flags);
  const { cells, runNs } = plan;
  const missing = cells.length - done.size;
  const left = missing === 0 ? 'nothing left to run' : `about ${formatDuration(missing * runNs)}`;
  const known = done.size === 0 ? '' : `, ${done.size} already done`;
  view.say(`gong sweep  ${cells.length} runs${known}: ${left}\n  ${root}\n`);
  if (outdated !== undefined)
    view.say(`  the stored runs are not reused: ${printable(outdated)}\n`);
  if (warning !== undefined) view.say(`  warning: ${warning}\n`);
  if (flags.dryRun === true) return EXIT.pass;
  if (existsSync(root)) await (await lockFolder(root, 'this sweep'))[Symbol.asyncDispose]();
  if (outdated !== undefined) view.say(`  the stored runs were moved to ${await folder.setAside()}\n`);
  await folder.begin(definition);
  await using _lock = await lockFolder(root, 'this sweep');
  for (const [number, run] of done) await folder.save(number, run);
  const reused = [...done.values()];
  using signals = onSignals(ON_SIGNAL, (text) => view.say(text));
  await runCells({ plan, definition, folder, done, signals, view, readRunWords, perform });
  return await publishSweep(root, definition, {
    done,
    reused,
    warning,
    cells: cells.length,
    argv,
    isJson: flags.json === true,
    problems: interruption(signals.exit),
  });
}

interface CellsParts {
  readonly plan: SweepPlan;
  readonly definition: SweepDefinition;
  readonly folder: SweepCells;
  /** Grows with every run. */
  readonly done: Map<number, MeasuredRun>;
  readonly signals: Signals;
  readonly view: ComparisonView;
  readonly readRunWords: ReadRunWords;
  readonly perform: PerformRun;
}

async function runCells(parts: CellsParts): Promise<void> {
  const { plan, definition, folder, done, signals, view } = parts;
  const missing = plan.cells.filter(({ number }) => !done.has(number));
  const beganMs = performance.now();
  let left = formatDuration(missing.length * plan.runNs);
  for (const [i, cell] of missing.entries()) {
    if (signals.exit !== undefined) return;
    const table = sweepTable(resultOf(definition, done, plan.cells.length));
    const title = `${done.size + 1}/${plan.cells.length}, ${left} left  ${nameOf(cell)}`;
    const run = await runCell(parts, cell, view.ofRun(title, table));
    // An interrupted run is repeated when the sweep is resumed.
    if (signals.exit !== undefined && !outranksInterruption(run)) return;
    await folder.save(cell.number, run);
    done.set(cell.number, run);
    const eachNs = ((performance.now() - beganMs) * 1e6) / (i + 1);
    left = formatDuration(eachNs * (missing.length - i - 1));
    const rest = i + 1 < missing.length ? `; ${left} left` : '';
    view.say(`${done.size}/${plan.cells.length}  ${nameOf(cell)}  ${endOf(run)}${rest}\n`);
  }
}

async function runCell(
  { plan, folder, signals, readRunWords, perform }: CellsParts,
  cell: Cell,
  view: RunView,
): Promise<MeasuredRun> {
  const { number, combination, choices, repetition } = cell;
  const words = [...plan.words, ...wordsOf(choices)];
  const place = { variant: combination, pair: repetition };
  // All combinations of a repetition get the same operations and faults.
  const seed = `${plan.seed}-${repetition}`;
  const resultsDir = folder.runFolder(number);
  const { metrics } = plan;
  return doRun({ place, words, seed, resultsDir, metrics, readRunWords, perform, signals, view });
}

function nameOf({ choices }: Cell): string {
  return choices.map(({ name }) => name).join(' ');
}

function endOf(run: MeasuredRun): string {
  const meaning = meaningOfExit(run.exit);
  return isMeasured(run) ? meaning : `FAILED: ${meaning}`;
}
