import { existsSync } from 'node:fs';
import path from 'node:path';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { type Combination, optionsToArgs } from './combinations.ts';
import { isViolationOrCrashExit, type LoggedRun } from './log.ts';
import {
  type ReproductionFaultSubset,
  chooseBestReproduction,
  type FaultCountAndActiveFaults,
  chooseNextReproduction,
  type ReproductionCounts,
} from '../hunt/shrink.ts';
import { toScheduleFile } from '../hunt/trial.ts';
import { buildReportJson } from '../../report/index.ts';
import { findViolatingOperations } from '../../results/verdict.ts';
import { readOptionalRunRecord } from '../outcome/failure-name.ts';
import { writeJson } from '../../results/atomic-file.ts';

type InjectedFault = Extract<FaultRecord, { readonly outcome: 'injected' }>;

/** The history and the cluster log record the same fault within this time of each other. */
const FAULT_START_TOLERANCE_NS = 1_000_000_000;

interface FailedRunReplayInputs {
  readonly faults: readonly InjectedFault[];
  /** The planned faults, if the search drew them. */
  readonly schedule: LoggedRun['schedule'];
  readonly known: FaultCountAndActiveFaults;
  /** The arguments of `gong run`, without the faults. */
  readonly args: readonly string[];
  readonly prefix: string;
}

export interface ReproductionCommand {
  readonly name: string;
  readonly args: readonly string[];
}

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
  readonly #failed = new Map<string, FailedRunReplayInputs>();

  constructor(options: ReproducerOptions) {
    this.#options = options;
  }

  /**
   * Returns the next attempt, or undefined if none could improve the result. `isKnown` is true if a
   * reproduction with more faults is already known.
   *
   * @throws UserError (`infrastructure`, GONG-E041)
   */
  async nextReproduction(
    finding: string,
  ): Promise<(ReproductionCommand & { readonly isKnown: boolean }) | undefined> {
    const failed = await this.#loadFailedRun(finding);
    if (failed === undefined) return undefined;
    const next = chooseNextReproduction(failed.known, this.#attemptCountsFor(finding));
    if (next.type !== 'try') return undefined;
    return {
      ...(await writeReproductionSchedule(failed, next.attempt)),
      isKnown: next.known !== undefined,
    };
  }

  /** Returns the best reproduction if the run still exists. @throws UserError GONG-E041 */
  async bestReproduction(
    finding: string,
  ): Promise<(ReproductionCommand & { readonly tried: ReproductionCounts }) | undefined> {
    const failed = await this.#loadFailedRun(finding);
    if (failed === undefined) return undefined;
    const counts = this.#attemptCountsFor(finding);
    const { attempt, tried } = chooseBestReproduction(failed.known, counts);
    return { ...(await writeReproductionSchedule(failed, attempt)), tried };
  }

  #attemptCountsFor(finding: string): ReadonlyMap<string, ReproductionCounts> {
    const runs = this.#options
      .runs()
      .filter((run) => run.purpose === 'repeat' && run.finding === finding);
    const tried = new Map<string, ReproductionCounts>();
    for (const { attempt = '', exit } of runs) {
      const { runs: count, failed } = tried.get(attempt) ?? { runs: 0, failed: 0 };
      tried.set(attempt, {
        runs: count + 1,
        failed: failed + (isViolationOrCrashExit(exit) ? 1 : 0),
      });
    }
    return tried;
  }

  async #loadFailedRun(finding: string): Promise<FailedRunReplayInputs | undefined> {
    const known = this.#failed.get(finding);
    if (known !== undefined) return known;
    const searches = this.#options.runs().filter(({ purpose }) => purpose === 'search');
    const findings = new Set(searches.flatMap((run) => run.finding ?? []));
    // A CI cache may have restored the log without the run directories.
    const run = searches.find((one) => one.finding === finding && existsSync(one.directory ?? ''));
    const cell = this.#options.combinations.find(({ id }) => id === run?.cell);
    const record = await readOptionalRunRecord(run?.directory);
    if (run === undefined || cell === undefined || record === undefined) return undefined;
    const { faults, verdict } = buildReportJson(record, []);
    const injected = faults.flatMap((fault) => (fault.outcome === 'injected' ? [fault] : []));
    const [culprit] = verdict === null ? [] : findViolatingOperations(verdict);
    const isInForce = (fault: InjectedFault): boolean =>
      (culprit?.faults ?? []).some(
        ({ kind, startTime }) =>
          kind === fault.kind && Math.abs(startTime - fault.startedNs) < FAULT_START_TOLERANCE_NS,
      );
    const { nemesis: _nemesis, ...rest } = cell.options;
    const failed = {
      faults: injected,
      schedule: run.schedule,
      known: {
        count: injected.length,
        active: injected.flatMap((fault, i) => (isInForce(fault) ? [i + 1] : [])),
      },
      args: [...optionsToArgs(rest), '--seed', run.seed],
      prefix: path.join(this.#options.folder, `finding-${[...findings].indexOf(finding) + 1}`),
    };
    this.#failed.set(finding, failed);
    return failed;
  }
}

async function writeReproductionSchedule(
  { faults, schedule, args, prefix }: FailedRunReplayInputs,
  { name, faults: some }: ReproductionFaultSubset,
): Promise<ReproductionCommand> {
  if (some.length === 0) return { name, args: [...args, '--nemesis', 'none'] };
  const file = `${prefix}-${some.length}-of-${faults.length}-faults.json`;
  const chosen = faults.filter((_, i) => some.includes(i + 1));
  const planned = schedule?.filter((_, i) => chosen.some(({ fault }) => fault === i));
  await writeJson(
    file,
    planned === undefined
      ? { schema: 1, faults: chosen.map(toScheduleEntry) }
      : toScheduleFile(planned, true),
  );
  return { name, args: [...args, '--schedule', file] };
}

function toScheduleEntry({ kind, shape, atNs, durationNs, victims, value }: InjectedFault): object {
  const fault = { kind, shape, atNs, durationNs };
  // Another node may be the leader next time, so the shape selects the node again.
  return shape.includes('leader') ? fault : { ...fault, nodes: victims, value };
}
