/** Assigns each failure in the log to a finding. The log is all that CI keeps between nightly runs. */
import type { FindingCause, FindingIdentity } from '../../results/finding.ts';
import { joinCauses } from '../outcome/finding-cause.ts';
import { CAUSES_BY_SYMPTOM, isSameFinding } from '../outcome/recurrence.ts';
import { CodeHistory } from './code-history.ts';
import type { Commit } from './commit.ts';
import { collectCauses, identifyFailure, listDecidingRuns } from './failures.ts';
import { FindingStatus, type Lineage } from './finding-status.ts';
import type { NightlyLog } from './log.ts';
import type { LoggedReplay, LoggedRun } from './log-line.ts';

export interface NightAndCommit {
  readonly night: string;
  readonly commit?: Commit | undefined;
}

export type ScopedFailure = FindingIdentity & Pick<LoggedRun, 'scope'>;

export interface TrackedFinding extends ScopedFailure {
  /** The id of the first failure. */
  readonly id: string;
  finding: string;
  cause: FindingCause;
  readonly first: LoggedRun;
  /** The failures by their ids. */
  readonly failures: Map<string, LoggedRun>;
  /** The nightly runs that have seen the finding, and the names of its failures. */
  readonly nights: Set<string>;
  readonly names: Set<string>;
  readonly life: FindingStatus;
  readonly history: CodeHistory;
}

type TrackedLines = Pick<NightlyLog, 'runs' | 'replays'> & Partial<Pick<NightlyLog, 'ancestry'>>;

/** The lines of the nightly runs of one suite, including the `current` one. */
export function selectSuiteLines(
  { runs, marks, replays, ancestry = [] }: TrackedLines & Pick<NightlyLog, 'marks'>,
  suite: string,
  current?: string,
): Required<TrackedLines> {
  const nights = new Set(marks.flatMap((mark) => (mark.suite === suite ? [mark.night] : [])));
  const isOwn = ({ night }: NightAndCommit): boolean => night === current || nights.has(night);
  return { runs: runs.filter(isOwn), replays: replays.filter(isOwn), ancestry };
}

/** Older logs lack the kind and the scope, but one combination has one scope. */
export function describeFailure({
  kind,
  anomaly,
  scope,
  cell,
}: LoggedRun): Pick<ScopedFailure, 'kind' | 'scope'> {
  return { kind: kind ?? anomaly, scope: scope ?? cell };
}

/** One bug appears under the names of many workloads, but only with the same target and settings. */
export function mayBeOneFinding(one: ScopedFailure, other: ScopedFailure): boolean {
  const isSameStore =
    one.finding === other.finding || (one.scope !== undefined && one.scope === other.scope);
  return isSameStore && isSameFinding(one, other);
}

/** Returns the finding of a failure. A fixed one returns only if no open one fits. */
export function findTracked(
  all: readonly TrackedFinding[],
  failure: ScopedFailure,
  run: Parameters<FindingStatus['accepts']>[0],
): TrackedFinding | undefined {
  const rank = ({ life, names }: TrackedFinding): number =>
    2 * Number(life.closed !== undefined && life.closed.run.night !== run.night) +
    Number(!names.has(failure.finding));
  return all
    .filter((one) => one.life.accepts(run) && mayBeOneFinding(one, failure))
    .toSorted((a, b) => rank(a) - rank(b))[0];
}

/**
 * Returns every finding of a suite, oldest first.
 *
 * @param tip - the commit for which the findings are open or fixed; by default, that of the last run
 */
export function trackFindings(lines: TrackedLines, tip?: Commit): readonly TrackedFinding[] {
  // The lines of merged shards are not in the order of time.
  const byTime = (a: { at: string }, b: { at: string }): number =>
    Number(a.at > b.at) - Number(a.at < b.at);
  const runs = lines.runs.toSorted(byTime);
  const history = new CodeHistory(runs, lines.ancestry ?? []);
  const includes = history.selectLineage(tip ?? runs.at(-1)?.commit);
  const tracker = new Tracker({ history, includes }, lines.replays);
  for (const line of [...runs, ...lines.replays].toSorted(byTime)) tracker.add(line);
  return tracker.all;
}

class Tracker {
  readonly all: TrackedFinding[] = [];
  readonly #lineage: Lineage;
  readonly #causeOf: ReturnType<typeof collectCauses>;
  /** By the id of each failure. */
  readonly #origins = new Map<
    string | undefined,
    { readonly tracked: TrackedFinding; readonly cause: FindingCause; readonly isCurrent: boolean }
  >();

  constructor(lineage: Lineage, replays: readonly LoggedReplay[]) {
    this.#lineage = lineage;
    this.#causeOf = collectCauses(replays);
  }

  add(line: LoggedRun | LoggedReplay): void {
    if (line.type === 'replay') {
      const { isCurrent = true, cause } = this.#origins.get(line.origin) ?? {};
      const tracked = this.#findOwner(line);
      const origin = tracked?.failures.get(line.origin ?? '');
      tracked?.life.adoptReplay({ ...line, cause: cause ?? tracked.cause }, origin, isCurrent);
      return;
    }
    if (line.purpose === 'replay' && line.replayed !== 'recurred') {
      const tracked = this.#findOwner(line);
      tracked?.life.recordQuietReplay(line);
      const { finding = '', kind } = line.otherFinding ?? {};
      if (kind && tracked && isSameFinding({ finding, kind }, { ...tracked, cause: undefined }))
        tracked.life.recordLookalike(line);
      if (line.otherFinding === undefined) return;
    }
    for (const run of listDecidingRuns([line])) {
      if (run.finding !== undefined) this.#addFailure(run, run.finding);
      else for (const one of this.all) if (!one.nights.has(run.night)) one.life.recordSearch(run);
    }
  }

  /** Returns the finding of a replay or of its run. Older logs have only the name. */
  #findOwner(line: LoggedRun | LoggedReplay): TrackedFinding | undefined {
    const known = this.#origins.get(line.origin)?.tracked;
    if (known !== undefined) return known;
    const named = this.all.filter(
      ({ names, life }) => names.has(line.finding ?? '') && life.accepts(line),
    );
    return named.findLast(({ life }) => life.closed === undefined) ?? named.at(-1);
  }

  #addFailure(run: LoggedRun, finding: string): void {
    const id = identifyFailure(run);
    const cause = this.#causeOf(run, id);
    const failure = { ...describeFailure(run), finding, cause };
    // The job of a replay has already compared the causes.
    const replayed = run.purpose === 'replay' ? this.#findOwner(run) : undefined;
    const tracked =
      replayed ?? findTracked(this.all, failure, run) ?? this.#create(run, id, failure);
    if (replayed === undefined) tracked.cause = joinCauses(tracked.cause, cause);
    if (isBetterNamed(run, tracked)) tracked.finding = finding;
    tracked.failures.set(id, run);
    tracked.nights.add(run.night);
    tracked.names.add(finding);
    this.#origins.set(id, { tracked, cause, isCurrent: tracked.life.recordFailure(run) });
  }

  #create(
    first: LoggedRun,
    id: string,
    failure: ScopedFailure & { cause: FindingCause },
  ): TrackedFinding {
    const tracked: TrackedFinding = {
      ...failure,
      id,
      first,
      failures: new Map(),
      nights: new Set(),
      names: new Set(),
      life: new FindingStatus(first, this.#lineage),
      history: this.#lineage.history,
    };
    this.all.push(tracked);
    return tracked;
  }
}

/** In its first night, a finding that is named after a symptom takes the name of its cause. */
function isBetterNamed(run: LoggedRun, { first, failures, finding }: TrackedFinding): boolean {
  if (run.night !== first.night || run.anomaly === undefined) return false;
  const symptom = failures.values().find((one) => one.finding === finding)?.anomaly;
  return symptom !== undefined && CAUSES_BY_SYMPTOM[symptom]?.includes(run.anomaly) === true;
}
