/** Derives the life of each finding from the log, which is all that CI keeps between nightly runs. */
import { EXIT } from '../../lib/exit-codes.ts';
import { countPassesToConfirm } from '../hunt/reproduce.ts';
import type { ReproductionCounts } from '../hunt/shrink.ts';
import { isSameFinding } from '../outcome/recurrence.ts';
import type { Commit } from './commit.ts';
import { listDecidingRuns } from './findings.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedReplay, LoggedRun } from './log-line.ts';
import type { FindingIdentity } from '../../results/finding.ts';

/** A replay that has never failed is given up after this many passes. */
const UNMEASURED_PASSES_MAX = 30;

export interface NightAndCommit {
  readonly night: string;
  readonly commit?: Commit | undefined;
}

/** Why a finding is no longer tracked. */
export type Closure = 'fixed' | 'never-reproduced' | 'changed-terms' | 'lapsed';

export interface TrackedFinding extends FindingIdentity {
  readonly first: LoggedRun;
  /** The names under which each nightly run has seen the finding. */
  readonly names: Map<string, Set<string>>;
  replay: LoggedReplay | undefined;
  /** The runs of the replay at times when the bug was present. */
  counts: ReproductionCounts;
  /** The passes of the replay since the finding was last seen. */
  passes: number;
  /** The passes since the replay itself last failed. */
  quietPasses: number;
  closed: (NightAndCommit & { readonly why: Closure }) | undefined;
}

/** The lines of the nightly runs of one suite. */
export function selectSuiteLines(
  { runs, marks, replays }: Pick<NightlyLog, 'runs' | 'marks' | 'replays'>,
  suite: string,
): Pick<NightlyLog, 'runs' | 'replays'> {
  const nights = new Set(marks.flatMap((mark) => (mark.suite === suite ? [mark.night] : [])));
  const isOwn = ({ night }: NightAndCommit): boolean => nights.has(night);
  return { runs: runs.filter(isOwn), replays: replays.filter(isOwn) };
}

/**
 * One bug appears under the names of many workloads. Failures of the same kind are therefore one
 * finding, as long as they concern the same target with the same settings.
 */
export function findTracked(
  all: readonly TrackedFinding[],
  failure: FindingIdentity & Pick<LoggedRun, 'scope'>,
): TrackedFinding | undefined {
  return (
    all.find(({ finding }) => finding === failure.finding) ??
    all.find(
      (one) =>
        failure.scope !== undefined &&
        one.first.scope === failure.scope &&
        isSameFinding(one, failure),
    )
  );
}

/** Whether the replay has passed so often, while the search still had the finding, that it cannot confirm a fix. */
export function isReplayOutdated({ replay, quietPasses }: TrackedFinding): boolean {
  const measured = replay?.content.reproduction;
  return quietPasses >= ((measured && countPassesToConfirm(measured)) ?? UNMEASURED_PASSES_MAX);
}

/** Returns every finding of a suite, oldest first. A finding that returns after its fix is a new one. */
export function trackFindings({
  runs,
  replays,
}: Pick<NightlyLog, 'runs' | 'replays'>): readonly TrackedFinding[] {
  const all: TrackedFinding[] = [];
  let current: TrackedFinding[] = [];
  const passes = runs.filter(
    ({ purpose, replayed }) => purpose === 'replay' && replayed !== 'recurred',
  );
  // The lines of merged shards are not in the order of time.
  const lines = [...listDecidingRuns(runs), ...passes, ...replays].toSorted(
    (a, b) => Number(a.at > b.at) - Number(a.at < b.at),
  );
  for (const line of lines) {
    // The search of the same nightly run may still refute a fix.
    current = current.filter(({ closed }) => (closed?.night ?? line.night) === line.night);
    const named = current.find(({ finding }) => finding === line.finding);
    if (line.type === 'replay') {
      if (named !== undefined) adoptReplay(named, line);
    } else if (line.purpose === 'replay' && line.replayed !== 'recurred') {
      if (named !== undefined) recordQuietReplay(named, line);
    } else if (line.finding === undefined) {
      for (const one of current) recordRetriedSeed(one, line);
    } else {
      const { finding, kind, scope } = line;
      const known = findTracked(current, { finding, kind, scope });
      const tracked = known ?? createTracked(line, finding);
      if (known === undefined) for (const list of [all, current]) list.push(tracked);
      recordSighting(tracked, line, finding);
    }
  }
  return all;
}

function createTracked(first: LoggedRun, finding: string): TrackedFinding {
  const state = { counts: { runs: 0, failed: 0 }, passes: 0, quietPasses: 0 };
  return {
    finding,
    kind: first.kind,
    first,
    names: new Map(),
    replay: undefined,
    ...state,
    closed: undefined,
  };
}

function adoptReplay(tracked: TrackedFinding, replay: LoggedReplay): void {
  const counts = replay.content.reproduction ?? { runs: 0, failed: 0 };
  // Several shards may have found it.
  const isUsable = tracked.closed === undefined && !isReplayOutdated(tracked);
  if (isUsable && counts.failed < tracked.counts.failed) return;
  Object.assign(tracked, { replay, counts, passes: 0, quietPasses: 0, closed: undefined });
}

/** The passes since the last sighting happened with the bug present, so they lower its rate. */
function recordSighting(
  tracked: TrackedFinding,
  { night, purpose }: LoggedRun,
  name: string,
): void {
  const { counts, passes, names } = tracked;
  const failed = Number(purpose === 'replay');
  names.set(night, new Set([...(names.get(night) ?? []), name]));
  tracked.counts = {
    ...counts,
    runs: counts.runs + passes + failed,
    failed: counts.failed + failed,
  };
  tracked.passes = 0;
  if (failed > 0) tracked.quietPasses = 0;
  if (tracked.closed?.why !== 'changed-terms') tracked.closed = undefined;
}

function recordQuietReplay(tracked: TrackedFinding, { replayed, night, commit }: LoggedRun): void {
  const close = (why: Closure): void => void (tracked.closed = { why, night, commit });
  if (replayed === 'changed-terms') return close('changed-terms');
  if (replayed !== 'passed') return;
  tracked.passes++;
  tracked.quietPasses++;
  const needed = countPassesToConfirm(tracked.counts);
  if (tracked.passes >= (needed ?? UNMEASURED_PASSES_MAX))
    close(needed === null ? 'never-reproduced' : 'fixed');
}

/** Without a replay, the seed runs again. A pass proves a fix only in the simulator, which is deterministic. */
function recordRetriedSeed(tracked: TrackedFinding, run: LoggedRun): void {
  const { first, replay } = tracked;
  const isRetry = run.cell === first.cell && run.seed === first.seed && run.exit === EXIT.pass;
  if (replay !== undefined || !isRetry || tracked.names.has(run.night)) return;
  const why = run.seeds === undefined ? 'lapsed' : 'fixed';
  tracked.closed = { why, night: run.night, commit: run.commit };
}
