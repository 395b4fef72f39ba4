import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { lookUpShape } from '../../../nemesis/index.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import {
  isInjectedFault,
  serializeSchedule,
  toSchedule,
} from '../../harness/faults/schedule-file.ts';
import type { Combination } from './combinations.ts';
import { isViolationOrCrashExit } from './log.ts';
import type { LoggedRun, ReplayContent } from './log-line.ts';
import {
  chooseBestReproduction,
  chooseNextReproduction,
  countRepeats,
  type FailedRunFaults,
  type FaultSubset,
  noteFailureWithoutFaults,
  type Repeat,
} from '../hunt/shrink.ts';
import { pinAuditFaults } from '../hunt/reproduce.ts';
import { durationForFaults } from '../hunt/trial.ts';
import { buildReportJson } from '../../report/index.ts';
import { findViolatingOperations } from '../../results/verdict.ts';
import { readOptionalRunRecord } from '../outcome/failure-name.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { kindToReproduce } from '../outcome/recurrence.ts';
import { identifyFailure } from './failures.ts';
import type { FailedRunGroup } from './findings.ts';
import type { ReproductionCommand } from './finding-states.ts';
import { assessRun } from './run-facts.ts';
import type { NightlyRunJob } from './job.ts';
import { listOptionsIn, pickOptions, replaceFaults } from '../../lib/options/values.ts';
import { formatCommand } from '../../lib/options/command-line.ts';
import { alignForConvergence } from '../../plan/flags/convergence-flags.ts';
import { findMaelstromWorkload } from '../../plan/flags/maelstrom-flags.ts';
import { addReplayOptions, pinReplayOptions } from '../../plan/replay-file.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import type { FailureKind } from '../../results/finding.ts';

/** The history and the cluster log record the same fault within this time of each other. */
const FAULT_START_TOLERANCE_NS = 1_000_000_000;
/** A repeat without faults lasts this multiple of the time until the original's first violation. */
const REPEAT_DURATION_FACTOR = 4;
const REPEAT_SECONDS_MIN = 10;

interface FailedRun extends FailedRunFaults {
  readonly run: LoggedRun;
  readonly cell: Combination;
  readonly wanted: FailureKind | undefined;
  readonly injected: readonly InjectedFault[];
  readonly plan: readonly PlannedFault[] | undefined;
  readonly terms: ReplayContent['terms'];
  readonly audit: ReturnType<typeof pinAuditFaults>;
  /** Infinite if the finding has no violating operation. */
  readonly firstViolationNs: number;
}

type Finding = Pick<FailedRunGroup, 'runs'>;

interface ReproducerOptions {
  readonly combinations: readonly Combination[];
  /** Receives the schedule files. */
  readonly folder: string;
  /** Returns the runs so far. */
  readonly runs: () => readonly LoggedRun[];
}

/** Tracks the attempts to reproduce each finding, and chooses the next and the best attempt. */
export class ReproductionPlanner {
  readonly #options: ReproducerOptions;
  readonly #failed = new Map<string, FailedRun>();

  constructor(options: ReproducerOptions) {
    this.#options = options;
  }

  /**
   * Returns the next attempt, or undefined if none could improve the result.
   *
   * @param mayMinimize - whether to go on once a reproduction with more faults is known
   * @throws UserError (`infrastructure`, GONG-E041)
   */
  async nextReproduction(
    finding: Finding,
    mayMinimize: boolean,
  ): Promise<NightlyRunJob | undefined> {
    const failed = await this.#loadFailedRun(finding);
    if (failed === undefined) return undefined;
    const { next, known } = chooseNextReproduction(failed, this.#listRepeats(failed));
    if (next === undefined || (known !== undefined && !mayMinimize)) return undefined;
    const { cell, run, wanted, all } = failed;
    const { options: whole, schedule } = await this.#writeSchedule(failed, next);
    const options = { ...whole, ...(next.length === 0 && shortenDuration(failed)) };
    const attempt = describeAttempt(next, all);
    const origin = identifyFailure(run);
    const marks = { finding: run.finding ?? '', origin, attempt, faultSubset: next, schedule };
    const why = `trying to reproduce the finding ${attempt}`;
    return { cell, seed: run.seed, purpose: 'repeat', options, why, wanted, marks };
  }

  /** Returns the best reproduction if the run still exists. @throws UserError GONG-E041 */
  async bestReproduction(finding: Finding): Promise<ReproductionCommand | undefined> {
    const failed = await this.#loadFailedRun(finding);
    if (failed === undefined) return undefined;
    const repeats = this.#listRepeats(failed);
    const best = chooseBestReproduction(failed, repeats);
    const { options } = await this.#writeSchedule(failed, best);
    const command = formatCommand(options);
    return { command, how: describeAttempt(best, failed.all), ...countRepeats(repeats, best) };
  }

  /** Returns the best reproduction as the contents of a replay file, if the run still exists. */
  async describeReplay(
    finding: Finding,
  ): Promise<(ReplayContent & Pick<FailedRun, 'cell' | 'run'>) | undefined> {
    const failed = await this.#loadFailedRun(finding);
    if (failed === undefined) return undefined;
    const repeats = this.#listRepeats(failed);
    const best = chooseBestReproduction(failed, repeats);
    const { options, content = { schema: 1, faults: [] } } = await this.#writeSchedule(
      failed,
      best,
    );
    const { cell, run, terms, wanted: kind } = failed;
    const own = pickOptions(
      { ...options, ...(best.length === 0 && shortenDuration(failed)) },
      listOptionsIn('replay'),
    );
    return {
      ...content,
      kind,
      cell,
      run,
      options: pinReplayOptions(own),
      terms,
      reproduction: { ...countRepeats(repeats, best), ...noteFailureWithoutFaults(repeats, best) },
    };
  }

  #listRepeats(failed: FailedRun): readonly Repeat[] {
    const id = identifyFailure(failed.run);
    return this.#options
      .runs()
      .filter(({ origin = id }) => origin === id)
      .filter(({ purpose, finding }) => purpose === 'repeat' && finding === failed.run.finding)
      .map((run) => toRepeat(run, failed));
  }

  async #loadFailedRun({ runs }: Finding): Promise<FailedRun | undefined> {
    // A CI cache may have restored the log without the run directories.
    // A hunt shrinks its own findings, and a replay has been shrunk.
    const cells = this.#options.combinations.filter(({ hunt }) => hunt === undefined);
    const run = runs
      .filter((one) => one.replayed === undefined && cells.some(({ id }) => id === one.cell))
      .find((one) => existsSync(one.directory ?? ''));
    const known = run && this.#failed.get(identifyFailure(run));
    if (known !== undefined) return known;
    const cell = cells.find(({ id }) => id === run?.cell);
    const record = await readOptionalRunRecord(run?.directory);
    if (run === undefined || cell === undefined || record === undefined) return undefined;
    const { faults, verdict } = buildReportJson(record, []);
    const injected = faults.filter(isInjectedFault);
    const violations = verdict === null ? [] : findViolatingOperations(verdict);
    const [culprit] = violations;
    const times = violations.map(({ operation }) => operation.returnTime ?? Infinity);
    const isInForce = (fault: InjectedFault): boolean =>
      (culprit?.faults ?? []).some(
        ({ kind, startTime }) =>
          kind === fault.kind && Math.abs(startTime - fault.startedNs) < FAULT_START_TOLERANCE_NS,
      );
    const all = injected.map((_, i) => i + 1);
    const active = injected.flatMap((fault, i) => (isInForce(fault) ? [i + 1] : []));
    const { failures } = await assessRun(cell, record, run.exit);
    // The finding of a repeat may be a crash that came with a violation.
    const wanted = kindToReproduce(failures.filter(({ exit }) => exit === run.exit));
    const [plan, firstViolationNs] = [record.manifest?.plan, Math.min(...times)];
    const [terms, audit] = [record.manifest?.terms, pinAuditFaults(record)];
    const failed = {
      run,
      cell,
      wanted,
      injected,
      plan,
      terms,
      audit,
      all,
      active,
      firstViolationNs,
    };
    this.#failed.set(identifyFailure(run), failed);
    return failed;
  }

  /** Returns the options of `gong run`, and the planned faults if the search drew them. */
  async #writeSchedule({ run, cell, injected, plan, audit }: FailedRun, some: FaultSubset) {
    const seeded = {
      ...(addReplayOptions(cell.options) ?? cell.options),
      ...audit,
      seed: run.seed,
    };
    if (some.length === 0) return { options: replaceFaults(seeded) };
    const chosen = injected.filter((_, i) => some.includes(i + 1));
    const victims = run.schedule === undefined ? 'by-shape' : 'planned';
    const converted = toSchedule(chosen, { victims, plan: run.schedule ?? plan, lookUpShape });
    const schedule = run.schedule && converted.faults;
    const content = serializeSchedule(
      schedule ? { faults: alignForConvergence(schedule, cell.options), isExact: true } : converted,
    );
    // The report of a kept repeat names this file, so no other attempt may overwrite it.
    const digest = hash('sha256', JSON.stringify(content)).slice(0, 8);
    const name = `finding-${digest}-${some.length}-of-${injected.length}-faults.json`;
    const file = path.join(this.#options.folder, name);
    await writeJson(file, content);
    // Extended faults can outlast the original --duration. A convergence test ends during a fault.
    const duration = durationForFaults(converted.faults, seeded);
    const isShort = (parseDuration(duration) ?? 0) > (parseDuration(seeded.duration ?? '') ?? NaN);
    const { allowsLag } = needsOf(findMaelstromWorkload(String(seeded.workload)) ?? {});
    const longer = isShort && !allowsLag && { duration };
    return { options: replaceFaults({ ...seeded, ...longer }, file), schedule, content };
  }
}

/** A repeat cannot stop at its violation, because its final reads decide the kind of finding. */
function shortenDuration({ cell, firstViolationNs }: FailedRun): { readonly duration?: string } {
  const enough = Math.ceil((REPEAT_DURATION_FACTOR * firstViolationNs) / SECOND);
  const seconds = Math.max(REPEAT_SECONDS_MIN, enough);
  const wholeNs = parseDuration(cell.options.duration ?? '') ?? 0;
  return seconds * SECOND < wholeNs ? { duration: `${seconds}s` } : {};
}

function describeAttempt(some: FaultSubset, all: FaultSubset): string {
  if (some.length === 0) return 'without faults';
  if (some.length === all.length) return 'with all of its faults';
  return `with ${some.length === 1 ? 'fault' : 'faults'} ${some.join(', ')} of its ${all.length}`;
}

/** Older logs have only the exit code, and a key such as `with faults 1, 4 of its 5`. */
function toRepeat(logged: LoggedRun, { run, all }: FailedRun): Repeat {
  const { faultSubset, recurrence, attempt = '', exit } = logged;
  const named = (attempt.match(/\d+/g) ?? []).slice(0, -1).map(Number);
  const otherwise = isViolationOrCrashExit(exit) ? 'other-finding' : 'absent';
  return {
    faults: faultSubset ?? (attempt === 'with all of its faults' ? all : named),
    recurrence: recurrence ?? (exit === run.exit ? 'recurred' : otherwise),
  };
}
