import path from 'node:path';
import { NO_TURNS, type TurnRecord } from '../../experiments/hunt/turn-record.ts';
import type { Combination } from '../../experiments/nightly/combinations.ts';
import type { Commit } from '../../experiments/nightly/commit.ts';
import type { LoggedRun } from '../../experiments/nightly/log-line.ts';
import { inferCause } from '../../experiments/outcome/finding-cause.ts';
import type { JobResult, NightlyRunJob } from '../../experiments/nightly/job.ts';
import { startOrResumeNightly } from '../../experiments/nightly/run-nightly.ts';
import type { SavedNightlyRun } from '../../experiments/nightly/save.ts';
import { SECOND } from '../../lib/duration.ts';
import { recordEvents } from './events.ts';
import type { ExperimentControl } from '../../experiments/control.ts';

const OPTIONS = { target: 'store', duration: '2s' };
const COMBINATIONS: readonly Combination[] = [
  { id: 'store register kill', target: 'store', options: OPTIONS },
  {
    id: 'store hunt',
    target: 'store',
    options: OPTIONS,
    hunt: { workloads: undefined, jobs: undefined },
  },
];
const SCENARIOS = ['a', 'b', 'c', 'd'];
const RUN_SECONDS = 10;

export interface ScriptedFinding extends Pick<LoggedRun, 'kind' | 'diagnosis' | 'priorFaults'> {
  readonly finding: string;
  /** The kinds of the faults that remain after shrinking. */
  readonly shrinksTo?: readonly string[];
}

export interface NightScript {
  readonly budgetS?: number;
  readonly shard?: readonly [index: number, count: number];
  /** The option `rate` of both combinations. */
  readonly rate?: string;
  /** One hexadecimal digit, which is repeated to form the id of the commit; or the whole commit. */
  readonly commit?: string | Commit;
  /** The digest of the program. */
  readonly build?: string;
  /** The findings of the hunt, whose replays have failed in 5 of 10 runs. */
  readonly found?: readonly ScriptedFinding[];
  /** The finding of the plain combination. Its run is not kept, so it gets no replay. */
  readonly foundInRun?: ScriptedFinding;
  /** Whether a replay shows its finding. By default, it passes. */
  readonly recurs?: (finding: string) => boolean;
  /** The finding that every replay shows instead of its own. */
  readonly replaysShow?: NonNullable<JobResult['facts']['otherFinding']>;
  /** The result of every job, instead of the above. */
  readonly facts?: JobResult['facts'];
  /** Called before each job. An error ends the night as a kill would. */
  readonly beforeJob?: (job: NightlyRunJob) => void;
}

/** Runs a suite of one plain combination and one hunt. Each hunt gives one scenario a turn. */
export function runScriptedNight(
  resultsDir: string,
  script: NightScript = {},
  control: ExperimentControl = recordEvents(),
): Promise<SavedNightlyRun> {
  const { budgetS = 200, shard: [index, count] = [1, 1], commit = 'a', rate = '9/s' } = script;
  return startOrResumeNightly(
    {
      suite: {
        name: 's',
        file: undefined,
        budgetNs: budgetS * SECOND,
        combinations: COMBINATIONS.map((one) => ({ ...one, options: { ...OPTIONS, rate } })),
        skipped: [],
        build: 'make',
      },
      shard: { index, count },
      resultsDir,
      seed: undefined,
      retentionMs: Infinity,
      commit: typeof commit === 'string' ? { id: commit.repeat(40), hasChanges: false } : commit,
      versionOf: () => 'v',
      buildOf: () => script.build ?? 'v',
      runJob: async (job) => {
        script.beforeJob?.(job);
        return script.facts === undefined
          ? runJob(job, script, resultsDir)
          : { facts: script.facts, seconds: RUN_SECONDS };
      },
    },
    control,
  );
}

function runJob(
  { slice, replay, seed }: NightlyRunJob,
  { found = [], foundInRun, recurs, replaysShow }: NightScript,
  resultsDir: string,
): JobResult {
  if (replay !== undefined) {
    const { finding, kind } = replay.finding;
    if (replaysShow !== undefined && replaysShow.finding !== finding) {
      const facts = { exit: 1, otherFinding: replaysShow, replayed: 'other-finding' } as const;
      return { facts, seconds: RUN_SECONDS };
    }
    const facts = recurs?.(finding)
      ? ({ exit: 1, finding, kind, replayed: 'recurred' } as const)
      : ({ exit: 0, replayed: 'passed' } as const);
    return { facts, seconds: RUN_SECONDS };
  }
  if (slice === undefined)
    return { facts: { exit: foundInRun ? 1 : 0, ...foundInRun }, seconds: RUN_SECONDS };
  for (const [i, { shrinksTo, ...one }] of found.entries()) {
    const facts = { ...one, exit: 1, directory: path.join(resultsDir, `${seed}-${i}`) };
    const isKnown = slice.isKnown({ ...one, cause: inferCause(one) });
    slice.onFinding(facts, { options: OPTIONS, terms: undefined, reproduction: null });
    if (!isKnown)
      slice.onFinding(facts, {
        options: OPTIONS,
        terms: undefined,
        faults: shrinksTo?.map((kind) => ({ kind })),
        reproduction: { runs: 10, failed: 5 },
      });
  }
  const hunt = {
    trials: { passed: 1, failed: found.length, inconclusive: 0 },
    turns: takeTurn(slice.turns ?? NO_TURNS, slice.turnOffset ?? 0),
    subjects: { scenarios: SCENARIOS, faults: [], workloads: [] },
    kept: [],
  };
  return { facts: { exit: 0, hunt }, seconds: slice.budgetNs / SECOND };
}

function takeTurn(turns: TurnRecord, offset: number): TurnRecord {
  const untried = SCENARIOS.filter((name) => !(name in turns.scenarios));
  const [name = 'a'] = untried.slice(Math.floor(offset * untried.length));
  const now = new Date().toISOString();
  return {
    ...turns,
    scenarios: { ...turns.scenarios, [name]: { count: 1, lastAt: now, testedAt: now } },
  };
}
