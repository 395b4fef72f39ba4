import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { type HistoryEvent, writeJsonlLine } from '../../../checker/linearizability.ts';
import { UserError } from '../../lib/user-error.ts';
import { nodeId } from '../../raft/core/types.ts';
import { LineWriter } from '../../results/line-writer.ts';
import { createSimDir } from '../../results/run-dir.ts';
import { writeJson, writeAtomically } from '../../results/atomic-file.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import {
  scenarioNodeNames,
  runScenario,
  type Scenario,
  toVersionedScenarioJson,
  type RunScenarioOptions,
  type ScenarioResult,
  makeDefectOptions,
  shrinkFailingScenario,
  type ShrinkOptions,
  type ShrinkResult,
} from '../../sim/search/index.ts';
import { describeFailure, type FailureReport, describeViolation } from '../../sim/search/text.ts';
import { TraceWriter } from '../../sim/trace/trace.ts';
import type { Violation } from '../../sim/violation.ts';
import {
  formatReproduceCommand,
  type SeedOrScheduleFile,
  type SimContext,
  type TraceFileOptions,
} from './plan.ts';
import { sendText, wrapped } from '../control.ts';

export interface SimFailure {
  readonly scenario: Scenario;
  readonly violation: Violation;
}

/**
 * Prints a failure, and then shrinks it and writes its files, if they can be written.
 *
 * @param source - the seed or schedule that reproduces the run; undefined for a corpus entry
 */
export async function reportFailure(
  context: SimContext,
  failure: SimFailure,
  source?: SeedOrScheduleFile,
): Promise<FailureReport> {
  const { plan } = context;
  sendText(context, wrapped(describeViolation(failure.violation)));
  const files = await writeFailureFiles(context, failure).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    context.onEvent({ type: 'error', error });
    return { directory: null, schedule: null, shrunk: undefined, trace: null, history: null };
  });
  const from = source ?? (files.schedule === null ? undefined : { schedule: files.schedule });
  const again = from === undefined ? 'npx gong sim' : formatReproduceCommand(from, plan);
  const report = { violation: failure.violation, again, ...files };
  sendText(context, describeFailure(report));
  return report;
}

/** Writes the original and the shrunk schedule, and the trace and history of the shrunk run. */
async function writeFailureFiles(
  context: SimContext,
  failure: SimFailure,
): Promise<Omit<FailureReport, 'violation' | 'again'>> {
  const { plan } = context;
  const { resultsDir, defect } = plan;
  const { seed } = failure.scenario;
  using _wait = context.showWait?.(`${plan.isShrunk ? 'shrinking' : 'saving'} the failure`);
  const directory = await createSimDir({ resultsDir, seed, startedAt: new Date() });
  const at = (name: string): string => path.join(directory, name);
  const [schedule, file] = [at('schedule.json'), at('shrunk.json')];
  const [trace, history] = [at('trace.txt'), at('history.jsonl')];
  await writeJson(schedule, toVersionedScenarioJson(failure.scenario));
  const result = await shrinkFailure(context, failure, { defect });
  const { scenario } = result ?? failure;
  if (result !== undefined) await writeJson(file, toVersionedScenarioJson(scenario));
  // Only a second signal aborts this run, since its trace is the evidence.
  const options = { ...makeDefectOptions(defect), yieldToEventLoop: makeEventLoopYield() };
  const run = await runScenarioWithTrace(scenario, { file: trace, level: 'story' }, options);
  await writeHistory(history, run.history);
  if (result === undefined) return { directory, schedule, shrunk: undefined, trace, history };
  const { before, after, tried } = result;
  const again = formatReproduceCommand({ schedule: file }, plan);
  const shrunk = { file, again, before, after, tried };
  return { directory, schedule, shrunk, trace, history };
}

/** Writes a history for `gong check`. @throws UserError (`infrastructure`, GONG-E041) */
export async function writeHistory(file: string, history: readonly HistoryEvent[]): Promise<void> {
  await writeAtomically(file, history.map(writeJsonlLine).join(''));
}

/** Returns undefined with `--no-shrink`, or if a signal arrives before the first result. */
export async function shrinkFailure(
  { plan, showStatus, signal }: SimContext,
  { scenario, violation }: SimFailure,
  options: Pick<ShrinkOptions, 'defect' | 'budget'>,
): Promise<ShrinkResult | undefined> {
  if (!plan.isShrunk || signal.aborted) return undefined;
  const shrinking = shrinkFailingScenario(scenario, violation, {
    ...options,
    signal,
    yieldToEventLoop: makeEventLoopYield(signal),
    onProgress: ({ tried, size: { faults, operations } }) =>
      showStatus(
        `shrinking: ${tried} attempts; ${faults} faults and ${operations} operations left`,
      ),
  });
  return unlessInterrupted(signal, shrinking);
}

/** Runs a scenario and streams its trace. @throws UserError (`infrastructure`, GONG-E041) */
export async function runScenarioWithTrace(
  scenario: Scenario,
  { file, level }: TraceFileOptions,
  options: RunScenarioOptions,
): Promise<ScenarioResult> {
  try {
    // Truncate in place, because the file may be a symlink, a pipe or a device.
    writeFileSync(file, '');
  } catch (cause) {
    throw makeFileWriteError(file, cause, 'pass a writable path');
  }
  using writer = new LineWriter(file);
  let trace: TraceWriter | undefined;
  const run = await runScenario(scenario, {
    ...options,
    observe: (sim) => {
      const sink = (line: string): void => {
        try {
          writer.append(line);
        } catch (error) {
          // A node would mistake an exception thrown here for its own failure.
          sim.abortRun(error instanceof Error ? error : new Error(String(error)));
        }
      };
      const nodes = scenarioNodeNames(scenario).map(nodeId);
      trace = new TraceWriter({ nodes, level, now: () => sim.now(), sink });
      return [trace];
    },
  });
  trace?.writeFinalLine(run.violation);
  return run;
}

/**
 * Returns a function that yields to the real event loop, so that signals and output are handled
 * while a simulation occupies this thread. The function throws once `signal` is aborted.
 */
export function makeEventLoopYield(signal?: AbortSignal): () => Promise<void> {
  return async () => {
    await setImmediate();
    signal?.throwIfAborted();
  };
}

/** Returns the result of `work`, or undefined if `signal` aborted it. */
export function unlessInterrupted<T>(
  signal: AbortSignal,
  work: Promise<T>,
): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (signal.aborted && error === signal.reason) return undefined;
    throw error;
  });
}
