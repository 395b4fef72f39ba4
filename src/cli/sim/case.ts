import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { type HistoryEvent, writeJsonlLine } from '../../../checker/index.ts';
import {
  drawScenario,
  nodesOf,
  planted,
  runScenario,
  type Scenario,
  scenarioJson,
  type ScenarioResult,
  shrink,
  type ShrinkBudget,
  type ShrinkProgress,
  type Shrunk,
} from '../../sim/search/index.ts';
import { UserError } from '../../lib/user-error.ts';
import { nodeId } from '../../raft/core/types.ts';
import { LineWriter } from '../../results/line-writer.ts';
import { createSimDir } from '../../results/run-dir.ts';
import { writeJson, writeWhole } from '../../results/whole-file.ts';
import { cannotWrite } from '../../results/write-error.ts';
import { Trace, type TraceLevel } from '../../sim/trace/trace.ts';
import type { Violation } from '../../sim/violation.ts';
import { EXIT, type ExitCode, worstExit } from '../../lib/exit-codes.ts';
import { failureMessage } from '../../lib/failure-message.ts';
import { sendFailure } from '../../report/text/print-failure.ts';
import { breath, unlessInterrupted } from './breath.ts';
import { commandOf, type OneSource } from './flags.ts';
import {
  describeFailure,
  describeInterrupted,
  describeOne,
  interruptedJson,
  oneJson,
  type ToldFailure,
} from '../../sim/search/text.ts';
import type { SimContext } from './sim.ts';

/** A simulated run that violated an invariant. */
export interface SimCase {
  /** The seed or schedule that reproduces the run. Undefined for a corpus entry. */
  readonly name: { readonly seed: string } | { readonly schedule: string } | undefined;
  readonly scenario: Scenario;
  readonly violation: Violation;
}

/**
 * A liveness violation exits like a missed threshold. Every other violation is a safety violation.
 */
export function exitOfViolation({ invariant }: Violation): ExitCode {
  return invariant.startsWith('liveness') ? EXIT.thresholdBroken : EXIT.violation;
}

/** Runs one seed or schedule in this thread. */
export async function simOne(context: SimContext, source: OneSource): Promise<ExitCode> {
  const { flags, plan, view, signals } = context;
  const name = source.type === 'seed' ? { seed: source.seed } : { schedule: source.file };
  const one = await unlessInterrupted(signals, runOne(context, source));
  if (one === undefined) {
    view.close();
    const json = interruptedJson(name);
    process.stdout.write(
      flags.json === true ? `${JSON.stringify(json)}\n` : describeInterrupted(name),
    );
    return EXIT.pass;
  }
  const { run, scenario } = one;
  const { violation } = run;
  view.close();
  if (flags.json !== true) process.stdout.write(describeOne(name, scenario, run, plan.trace?.file));
  const told =
    violation === undefined ? undefined : await tellFailure(context, { name, scenario, violation });
  if (flags.json === true) {
    process.stdout.write(`${JSON.stringify(oneJson(name, run, told))}\n`);
  }
  const undecided = run.verdict?.undecided.length ?? 0;
  return worstExit([
    violation === undefined ? EXIT.pass : exitOfViolation(violation),
    undecided > 0 ? EXIT.unknown : EXIT.pass,
    violation === undefined && run.verdict?.operations === 0 ? EXIT.provedNothing : EXIT.pass,
  ]);
}

async function runOne(
  { plan, view, signals }: SimContext,
  source: OneSource,
): Promise<{ readonly run: ScenarioResult; readonly scenario: Scenario }> {
  const scenario =
    source.type === 'schedule' ? source.scenario : drawScenario(source.seed, plan.constraints);
  const { durationNs } = scenario;
  // The run continues after the last fault, so the share can exceed 1.
  const onProgress = (ns: number): void =>
    view.doing(`${Math.round(ns / 1e9)} s simulated`, ns / durationNs);
  const { defect, trace } = plan;
  const yieldToEventLoop = breath(signals.signal);
  const run =
    trace === undefined
      ? await runScenario(scenario, { ...planted(defect), onProgress, yieldToEventLoop })
      : await runTraced(scenario, { defect, ...trace, onProgress, yieldToEventLoop });
  return { run, scenario };
}

/**
 * Runs a scenario and streams its trace to `file`, replacing any previous content.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
async function runTraced(
  scenario: Scenario,
  {
    defect,
    file,
    level,
    onProgress,
    yieldToEventLoop,
  }: {
    readonly defect: string | undefined;
    readonly file: string;
    readonly level: TraceLevel;
    readonly onProgress?: (simulatedNs: number) => void;
    readonly yieldToEventLoop: () => Promise<void>;
  },
): Promise<ScenarioResult> {
  emptied(file);
  using writer = new LineWriter(file);
  let trace: Trace | undefined;
  const run = await runScenario(scenario, {
    ...planted(defect),
    yieldToEventLoop,
    ...(onProgress === undefined ? {} : { onProgress }),
    observe: (sim) => {
      trace = new Trace({
        nodes: nodesOf(scenario).map(nodeId),
        level,
        now: () => sim.now(),
        sink: (line) => {
          try {
            writer.append(line);
          } catch (error) {
            // A node would mistake an exception thrown here for its own failure.
            sim.fail(error instanceof Error ? error : new Error(String(error)));
          }
        },
      });
      return [trace];
    },
  });
  trace?.ended(run.violation);
  return run;
}

/** Truncates the file in place, because it may be a symlink, a pipe or a device. */
function emptied(file: string): void {
  try {
    writeFileSync(file, '');
  } catch (cause) {
    throw cannotWrite(file, cause, 'pass a writable path');
  }
}

/**
 * Shrinks a failure, writes its files and prints it. The failure is reported even if the files
 * cannot be written.
 */
export async function tellFailure(context: SimContext, found: SimCase): Promise<ToldFailure> {
  const { flags, plan, view } = context;
  const { violation, name } = found;
  const evidence = await writeEvidence(context, found).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    view.say(failureMessage(error));
    sendFailure(error);
    return NO_EVIDENCE;
  });
  const { schedule } = evidence;
  const corpus =
    schedule === null
      ? 'npx gong sim'
      : commandOf({ schedule }, { constraints: {}, defect: plan.defect });
  const again = name === undefined ? corpus : commandOf(name, plan);
  const told: ToldFailure = { violation, again, ...evidence };
  view.close();
  if (flags.json !== true) process.stdout.write(describeFailure(told));
  return told;
}

type Evidence = Omit<ToldFailure, 'violation' | 'again'>;

const NO_EVIDENCE: Evidence = {
  directory: null,
  schedule: null,
  shrunk: undefined,
  trace: null,
  history: null,
};

/**
 * Shrinks a failure and writes `schedule.json`, `shrunk.json` (both valid for `--schedule`), and
 * the trace and history of the shrunk run.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
async function writeEvidence(context: SimContext, found: SimCase): Promise<Evidence> {
  const { resultsDir } = context.flags;
  const { defect } = context.plan;
  const { seed } = found.scenario;
  const root = await createSimDir({ resultsDir, seed, startedAt: new Date() });
  const at = (name: string): string => path.join(root, name);
  await writeJson(at('schedule.json'), scenarioJson(found.scenario));
  const shrunk = await shrunkOf(context, found);
  const scenario = shrunk?.scenario ?? found.scenario;
  if (shrunk !== undefined) await writeJson(at('shrunk.json'), scenarioJson(scenario));
  const run = await runTraced(scenario, {
    defect,
    file: at('trace.txt'),
    level: 'story',
    // The first signal does not abort this run, since its trace is the evidence. A second signal
    // does.
    yieldToEventLoop: breath(),
  });
  await writeHistory(at('history.jsonl'), run.history);
  return {
    directory: root,
    schedule: at('schedule.json'),
    shrunk:
      shrunk === undefined
        ? undefined
        : {
            file: at('shrunk.json'),
            again: commandOf({ schedule: at('shrunk.json') }, { constraints: {}, defect }),
            before: shrunk.before,
            after: shrunk.after,
            tried: shrunk.tried,
          },
    trace: at('trace.txt'),
    history: at('history.jsonl'),
  };
}

/**
 * Writes the client history in the format that `gong check` reads.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeHistory(file: string, history: readonly HistoryEvent[]): Promise<void> {
  await writeWhole(file, history.map(writeJsonlLine).join(''));
}

/**
 * Shrinks a failure. Returns undefined with `--no-shrink`, or if a signal arrives before the first
 * result.
 *
 * @param options - `defect` overrides the planted bug of the plan
 */
export async function shrunkOf(
  { plan, view, signals }: SimContext,
  { scenario, violation }: Pick<SimCase, 'scenario' | 'violation'>,
  options: { readonly defect?: string; readonly budget?: ShrinkBudget } = {},
): Promise<Shrunk | undefined> {
  if (!plan.isShrunk || signals.signal.aborted) return undefined;
  const { defect = plan.defect, budget } = options;
  const { signal } = signals;
  const onProgress = ({ tried, size: { faults, operations } }: ShrinkProgress): void =>
    view.doing(`shrinking: ${tried} tried, ${faults} faults, ${operations} operations`);
  const yieldToEventLoop = breath(signal);
  return unlessInterrupted(
    signals,
    shrink(scenario, violation, { defect, budget, signal, yieldToEventLoop, onProgress }),
  );
}
