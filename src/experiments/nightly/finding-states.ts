import { shellQuote } from '../../lib/text.ts';
import { countPassesToConfirm, estimateSeconds, MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';
import { type Bisection, planBisection } from './bisection.ts';
import type { Combination } from './combinations.ts';
import { isCommitId } from './commit.ts';
import { hasTestedStore } from './log.ts';
import type { LoggedRun } from './log-line.ts';
import { findReplayCombination, isOfShard, writeTrackedReplay } from './replays.ts';
import type { NightAndCommit, TrackedFinding } from './tracked-findings.ts';
import type { Shard } from '../../lib/shard.ts';

export interface ReproductionCommand extends ReproductionCounts {
  readonly command: string;
  /** The name of the attempt, such as `without faults`. */
  readonly how: string;
}

/** The history of a finding that a nightly run has seen. */
export interface FindingLife {
  readonly state: 'new' | 'recurring';
  /** The nightly run that first saw the finding. */
  readonly since: NightAndCommit;
  /** The last nightly run before that one which tested the store; null if there is none. */
  readonly lastWithout: NightAndCommit | null;
  /** Null unless the rate of the replay is measured, and an earlier commit was tested. */
  readonly bisection: Bisection | null;
}

/** A finding of an earlier nightly run that this one has not seen. */
export interface AbsentFinding {
  readonly name: string;
  /**
   * - `open`: the replay has not yet passed often enough
   * - `expected`: the replay had the violation, and it is excused
   * - `unconfirmed`: no replay can confirm a fix, so the finding is no longer tracked
   */
  readonly state: 'fixed' | 'open' | 'expected' | 'unconfirmed';
  readonly since: NightAndCommit;
  /** The passes of the replay since the finding was last seen, and those that confirm a fix. */
  readonly passes: number;
  readonly passesToConfirm: number | null;
  /** Why the replay was given up, or could not run. */
  readonly why: string | null;
}

export interface FindingStates {
  /** By the name under which the nightly run has seen each finding. */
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
  'changed-terms': "the suite's options, the target's promise or the workload file has changed",
};

const toNightAndCommit = ({ night, commit }: LoggedRun): NightAndCommit => ({ night, commit });

/** Writes the replay files of the findings that the nightly run has seen. @throws UserError GONG-E041 */
export async function describeFindingStates(
  all: readonly TrackedFinding[],
  context: StateContext,
): Promise<FindingStates> {
  const seen = new Map<string, FindingLife & { readonly again?: ReproductionCommand }>();
  for (const tracked of all) {
    const names = tracked.names.get(context.night);
    const life = names && (await describeLife(tracked, context));
    // The commands appear once for all names of a finding.
    for (const [i, name] of [...(names ?? [])].entries())
      if (life !== undefined) seen.set(name, i === 0 ? life : { ...life, bisection: null });
  }
  const unseen = all.filter(({ names }) => !names.has(context.night));
  return { seen, absent: unseen.flatMap((one) => describeAbsence(one, context) ?? []) };
}

async function describeLife(
  tracked: TrackedFinding,
  { night, folder, past, combinations, build }: StateContext,
): Promise<FindingLife & { readonly again?: ReproductionCommand }> {
  const { first, counts, replay } = tracked;
  const before = past
    .filter((run) => run.at < first.at && !tracked.names.has(run.night) && hasTestedStore(run))
    .filter(({ scope }) => scope === undefined || scope === first.scope)
    .toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
  const last = before.at(-1);
  const life = {
    state: first.night === night ? 'new' : 'recurring',
    since: toNightAndCommit(first),
    lastWithout: last === undefined ? null : toNightAndCommit(last),
    bisection: null,
  } as const;
  const cell = findReplayCombination(tracked, combinations);
  if (cell === undefined || replay === undefined) return life;
  const replayFile = await writeTrackedReplay(tracked, cell, folder);
  const repeats = countPassesToConfirm(counts) ?? MEASUREMENT_RUNS;
  const command = `npx gong run --schedule ${shellQuote(replayFile)} --until-failure ${repeats}`;
  const bad = first.commit?.id;
  // A nightly run of the same commit has missed the finding by chance.
  const good = before.findLast(({ commit }) => commit !== undefined && commit.id !== bad)?.commit
    ?.id;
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
  const { finding: name, first, passes, counts, closed } = tracked;
  const facts = {
    name,
    since: toNightAndCommit(first),
    passes,
    passesToConfirm: countPassesToConfirm(counts),
  };
  if (closed !== undefined) {
    if (closed.night !== night || closed.why === 'lapsed') return undefined;
    return closed.why === 'fixed'
      ? { ...facts, state: 'fixed', why: null }
      : { ...facts, state: 'unconfirmed', why: WHY_UNCONFIRMED[closed.why] };
  }
  const cell = findReplayCombination(tracked, combinations);
  if (cell === undefined || !isOfShard(tracked, cell, shard)) return undefined;
  const own = past.filter(
    (run) => run.night === night && run.purpose === 'replay' && run.finding === name,
  );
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
