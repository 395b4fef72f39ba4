import { shellQuote } from '../../lib/text.ts';
import { REPRODUCTION_RUNS_MAX } from '../../plan/replay-file.ts';
import { estimateSeconds, MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';
import { type Bisection, planBisection } from './bisection.ts';
import type { CodeRelation } from './code-history.ts';
import type { Combination } from './combinations.ts';
import { isCommitId } from './commit.ts';
import { hasTestedStore } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { findReplayCombination, isOfShard, listReplayRuns, writeTrackedReplay } from './replays.ts';
import type { NightAndCommit, TrackedFinding } from './tracked-findings.ts';
import type { FindingCause } from '../../results/finding.ts';
import { chooseDiagnosis } from './findings.ts';
import type { Shard } from '../../lib/shard.ts';

export interface ReproductionCommand extends ReproductionCounts {
  readonly command: string;
  /** The name of the attempt, such as `without faults`. */
  readonly how: string;
}

/** The history of a finding that a nightly run has seen. */
export interface FindingLife {
  /** Identifies the finding in later nightly runs. Two findings may have the same name. */
  readonly id: string;
  readonly state: 'new' | 'recurring';
  readonly cause: FindingCause;
  /** The nightly run that first saw the finding, or its return. */
  readonly since: NightAndCommit;
  /** For a finding that has returned: the nightly runs that first saw it, and that confirmed its fix. */
  readonly reopened: { readonly firstSeen: NightAndCommit; readonly fixed: NightAndCommit } | null;
  /** The last nightly run before that one which tested the store; null if there is none. */
  readonly lastWithout: NightAndCommit | null;
  /** Null unless the rate of the replay is measured, and an earlier commit was tested. */
  readonly bisection: Bisection | null;
}

/** A finding of an earlier nightly run that this one has not seen. */
export interface AbsentFinding {
  readonly name: string;
  /** Results of earlier versions lack this field and the next two. */
  readonly id?: string;
  /** The title of the diagnosis. */
  readonly title?: string | undefined;
  /**
   * The code on which the replay has passed in this nightly run; null if it has not. Passes count on
   * `changed` code, but not on the `same` code that has failed, or on `other` code that is no descendant.
   */
  readonly passedOn?: CodeRelation | null;
  /**
   * - `open`: the replay has not yet passed often enough
   * - `expected`: the replay had the violation, and it is excused
   * - `unconfirmed`: no replay can confirm a fix, so the finding is no longer tracked
   */
  readonly state: 'fixed' | 'open' | 'expected' | 'unconfirmed';
  readonly since: NightAndCommit;
  /** The passes on changed code since the finding was last seen, and those that confirm a fix. */
  readonly passes: number;
  readonly passesToConfirm: number | null;
  /** Why the replay was given up, or could not run. */
  readonly why: string | null;
}

export interface FindingStates {
  readonly tracked: readonly TrackedFinding[];
  /** By the id of each finding. */
  readonly seen: ReadonlyMap<string, FindingLife & { readonly again?: ReproductionCommand }>;
  readonly absent: readonly AbsentFinding[];
}

interface StateContext {
  readonly night: string;
  readonly folder: string;
  /** The runs of the suite, in order. */
  readonly past: readonly LoggedRun[];
  /** The combinations of this shard. */
  readonly combinations: readonly Combination[];
  readonly shard: Shard;
  readonly build: string | undefined;
}

const WHY_UNCONFIRMED = {
  'never-reproduced': 'its replay has never failed',
  'outlived-replay': 'its replay passes, but did not show its last failure',
  'other-branch': 'it has failed only on another branch',
  'changed-terms':
    "the suite's options, the target's promise, the workload file or the audit has changed",
};

const toNightAndCommit = ({ night, commit }: LoggedRun): NightAndCommit => ({ night, commit });

/** Writes the replay files of the findings that the nightly run has seen. @throws UserError GONG-E041 */
export async function describeFindingStates(
  all: readonly TrackedFinding[],
  context: StateContext,
): Promise<FindingStates> {
  const seen = new Map<string, FindingLife & { readonly again?: ReproductionCommand }>();
  for (const tracked of all)
    if (tracked.nights.has(context.night))
      seen.set(tracked.id, await describeLife(tracked, context));
  const unseen = all.filter(({ id }) => !seen.has(id));
  return {
    tracked: all,
    seen,
    absent: unseen.flatMap((one) => describeAbsence(one, context) ?? []),
  };
}

/** Lists the searches before a failure that have passed on its code or an ancestor, oldest first. */
function listRunsWithout(
  { nights, history }: TrackedFinding,
  failure: LoggedRun,
  past: readonly LoggedRun[],
): readonly LoggedRun[] {
  return past
    .filter((run) => run.at < failure.at && !nights.has(run.night) && hasTestedStore(run))
    .filter(({ scope }) => scope === undefined || scope === failure.scope)
    .filter(history.selectLineage(failure.commit))
    .toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
}

/** A reopened finding is bisected from its fix, unless that commit itself has failed. */
function chooseEnds(tracked: TrackedFinding, past: readonly LoggedRun[]) {
  const { onset, earlierFix } = tracked.life;
  const failures = [...tracked.failures.values()];
  const failed = new Set(failures.flatMap(({ commit }) => (commit?.hasChanges ? [] : commit?.id)));
  const isGood = ({ commit }: LoggedRun, bad: LoggedRun): boolean =>
    commit !== undefined && commit.id !== bad.commit?.id && !failed.has(commit.id);
  if (earlierFix !== undefined && isGood(earlierFix, onset))
    return { good: earlierFix.commit?.id, bad: onset.commit?.id };
  const bad = earlierFix === undefined ? onset : tracked.first;
  // A nightly run of a failing commit has missed the finding by chance.
  const good = listRunsWithout(tracked, bad, past).findLast((run) => isGood(run, bad));
  return { good: good?.commit?.id, bad: bad.commit?.id };
}

async function describeLife(
  tracked: TrackedFinding,
  { night, folder, past, combinations, build }: StateContext,
): Promise<FindingLife & { readonly again?: ReproductionCommand }> {
  const { id, cause, first } = tracked;
  const { onset, earlierFix, counts, replay, passesToConfirm } = tracked.life;
  const last = listRunsWithout(tracked, onset, past).at(-1) ?? earlierFix;
  const since = toNightAndCommit(earlierFix === undefined ? first : onset);
  const life = {
    id,
    state: since.night === night ? 'new' : 'recurring',
    cause,
    since,
    reopened: earlierFix
      ? { firstSeen: toNightAndCommit(first), fixed: toNightAndCommit(earlierFix) }
      : null,
    lastWithout: last === undefined ? null : toNightAndCommit(last),
    bisection: null,
  } as const;
  const cell = findReplayCombination(tracked, combinations);
  if (cell === undefined || replay === undefined) return life;
  const replayFile = await writeTrackedReplay(tracked, cell, folder);
  const repeats = Math.min(passesToConfirm ?? MEASUREMENT_RUNS, REPRODUCTION_RUNS_MAX);
  const command = `npx gong run --schedule ${shellQuote(replayFile)} --until-failure ${repeats}`;
  const { good, bad } = chooseEnds(tracked, past);
  const measured = { counts, seconds: estimateSeconds(replay.content) };
  const bisection =
    isCommitId(good) && isCommitId(bad)
      ? await planBisection({ good, bad, replayFile, build: build ?? null }, measured)
      : undefined;
  return {
    ...life,
    bisection: bisection ?? null,
    again: { command, how: 'of its replay', ...counts },
  };
}

function describeAbsence(
  tracked: TrackedFinding,
  { night, past, combinations, shard }: StateContext,
): AbsentFinding | undefined {
  const { onset, passes, passesToConfirm, closed, lastPass } = tracked.life;
  const facts = {
    name: tracked.finding,
    id: tracked.id,
    title: chooseDiagnosis([...tracked.failures.values()])?.title,
    since: toNightAndCommit(onset),
    passedOn: lastPass?.run.night === night ? lastPass.code : null,
    passes,
    passesToConfirm,
  };
  if (closed !== undefined) {
    if (closed.run.night !== night || closed.why === 'lapsed') return undefined;
    return closed.why === 'fixed'
      ? { ...facts, state: 'fixed', why: null }
      : { ...facts, state: 'unconfirmed', why: WHY_UNCONFIRMED[closed.why] };
  }
  const cell = findReplayCombination(tracked, combinations);
  if (cell === undefined || !isOfShard(tracked, cell, shard)) return undefined;
  const own = listReplayRuns(tracked, past).filter((run) => run.night === night);
  if (own.some(({ replayed }) => replayed === 'excused'))
    return { ...facts, state: 'expected', why: null };
  const last = own.at(-1);
  const why =
    last === undefined
      ? 'the budget left no time for its replay'
      : last.replayed === 'passed'
        ? null
        : `its replay had no result: ${last.otherFinding?.finding ?? last.sentence ?? `exit ${last.exit}`}`;
  return { ...facts, state: 'open', why };
}
