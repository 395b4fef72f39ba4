import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { FINAL_RECOVERY_NS } from '../../harness/faults/plan.ts';
import { serializeSchedule } from '../../harness/faults/schedule-file.ts';
import { parseDuration } from '../../lib/duration.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { makeRandom } from '../../lib/prng.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { DEFAULT_FAULTS_AT_ONCE, faultTimeUnitNs, type TrialFault } from '../hunt/schedules.ts';
import { ScheduleSearch } from '../hunt/search.ts';
import { addTestedPoints, NO_SITES, rememberSites } from '../hunt/site-memory.ts';
import { alignForConvergence } from '../run/convergence-flags.ts';
import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log.ts';
import type { NightlyRunJob } from './job.ts';
import type { JobResult, JobRunner } from './run-job.ts';
import { replaceFaults } from '../../lib/options/values.ts';

interface FaultSearchOptions {
  /** The directory of the nightly run, which receives the schedule files. */
  readonly folder: string;
  /** Returns the runs of all nightly runs so far. They are the memory of the search. */
  readonly runs: () => readonly LoggedRun[];
  readonly combinations: readonly Combination[];
}

/**
 * Lets the search of `gong hunt` draw the faults of combinations whose suite names none. The first
 * run of a combination has an ordinary plan, which measures the failover time.
 */
export function withFaultSearch(runJob: JobRunner, options: FaultSearchOptions): JobRunner {
  return async (job, signal) => {
    if (job.purpose !== 'search' || job.cell.drawableFaults === undefined)
      return runJob(job, signal);
    const own = options.combinations.filter(({ target }) => target === job.cell.target);
    const runs = options
      .runs()
      .filter((run) => run.purpose === 'search' && own.some(({ id }) => id === run.cell));
    // The first run of a combination has no schedule.
    const drawn = runs.filter((run) => run.cell === job.cell.id).length - 1;
    const search = new ScheduleSearch(Math.max(0, drawn));
    for (const { schedule = [], newStates } of runs) search.remember(schedule, newStates ?? []);
    const schedule = chooseSchedule(job, runs, search);
    let seconds = 0;
    if (schedule.length > 0) {
      const informed = addTestedPoints(
        schedule,
        runs.reduce(
          (memory, { storage }) => (storage ? rememberSites(memory, storage, false) : memory),
          NO_SITES,
        ),
      );
      const result = await runJob(await toScheduledJob(job, informed, options.folder), signal);
      if (result.facts.exit !== EXIT.provedNothing || signal.aborted)
        return addSearchFacts(result, schedule, search);
      // Overlapping faults may hide each other's evidence, so an ordinary plan decides.
      seconds = result.seconds;
    }
    const result = await runJob(job, signal);
    return addSearchFacts({ ...result, seconds: seconds + result.seconds }, [], search);
  };
}

/** Returns no faults if the job should use an ordinary plan. */
function chooseSchedule(
  { cell, seed }: NightlyRunJob,
  runs: readonly LoggedRun[],
  search: ScheduleSearch,
): readonly TrialFault[] {
  const { drawableFaults: faults = [], options, id } = cell;
  const earlier = runs.filter((run) => run.cell === id);
  const repeated = earlier.findLast((run) => run.seed === seed);
  if (repeated !== undefined || earlier.length === 0) return repeated?.schedule ?? [];
  const limits = {
    faults,
    unitNs: faultTimeUnitNs(runs.findLast((run) => run.failoverNs !== undefined)?.failoverNs),
    endNs: (parseDuration(String(options['duration'])) ?? 0) - FINAL_RECOVERY_NS,
    faultsAtOnce: DEFAULT_FAULTS_AT_ONCE,
  };
  return search.drawSchedule(limits, makeRandom(seed).fork('schedule'));
}

async function toScheduledJob(
  job: NightlyRunJob,
  schedule: readonly TrialFault[],
  folder: string,
): Promise<NightlyRunJob> {
  const file = path.join(folder, 'schedules', `${job.seed}.json`);
  await mkdir(path.dirname(file), { recursive: true }).catch((cause: unknown) => {
    throw makeFileWriteError(file, cause);
  });
  const faults = alignForConvergence(schedule, job.cell.options);
  await writeJson(file, serializeSchedule({ faults, isExact: true }));
  return { ...job, options: replaceFaults(job.cell.options, file) };
}

function addSearchFacts(
  result: JobResult,
  schedule: readonly TrialFault[],
  search: ScheduleSearch,
): JobResult {
  const newStates = search.remember(schedule, result.facts.states ?? []);
  const isUseful = newStates.length > 0 || result.facts.exit !== EXIT.pass;
  const facts = {
    ...result.facts,
    ...(newStates.length > 0 && { newStates }),
    ...(schedule.length > 0 && isUseful && { schedule }),
  };
  return { ...result, facts };
}
