import { hash } from 'node:crypto';
import path from 'node:path';
import { omitOptions } from '../../lib/options/values.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { estimateSeconds, MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { Combination } from './combinations.ts';
import type { NightlyRunJob } from './job.ts';
import type { LoggedRun } from './log-line.ts';
import type { TrackedFinding } from './tracked-findings.ts';
import type { Shard } from '../../lib/shard.ts';

/** A nightly run gives up a replay after this many runs that neither passed nor showed its finding. */
const UNDECIDED_RUNS_MAX = 3;
/** No replay of an open finding starts after this share of the budget. */
const OPEN_BUDGET_SHARE = 0.3;
/** The same for the fixed findings, whose replays are regression tests. */
const FIXED_BUDGET_SHARE = 0.05;
const FIXED_RUNS_MAX = 3;

/** Changes if the combination tests another store, or in another way. Its replays then no longer apply. */
export function digestCombination({ options }: Combination): string {
  const entries = Object.entries(omitOptions(options, ['duration', 'expect', 'allowDocumented']));
  const sorted = entries.toSorted(([a], [b]) => Number(a > b) - Number(a < b));
  return hash('sha256', JSON.stringify(sorted)).slice(0, 12);
}

/**
 * Returns the combination under which a replay runs.
 *
 * SAFETY: a replay names its cluster and its faults, which the suite may no longer allow.
 */
export function findReplayCombination(
  { life: { replay } }: TrackedFinding,
  combinations: readonly Combination[],
): Combination | undefined {
  return combinations.find(
    (one) => one.id === replay?.cell && digestCombination(one) === replay.combination,
  );
}

/** Returns the combination of a replay if its options have changed since the finding. */
export function findChangedCombination(
  { life: { replay } }: TrackedFinding,
  combinations: readonly Combination[],
): Combination | undefined {
  return combinations.find(
    (one) => one.id === replay?.cell && digestCombination(one) !== replay.combination,
  );
}

/** Every shard has the hunts, so their findings are dealt out by name. */
export function isOfShard({ finding }: TrackedFinding, cell: Combination, shard: Shard): boolean {
  const number = Number.parseInt(hash('sha256', finding).slice(0, 8), 16);
  return cell.hunt === undefined || number % shard.count === shard.index - 1;
}

/** A replay excuses what the other runs of its combination excuse today. */
function withCurrentExcuses<Options>(
  options: Options,
  { options: { expect, allowDocumented } }: Combination,
): Options {
  return { ...options, expect, ...(allowDocumented === true && { allowDocumented }) };
}

/**
 * Writes the replay file of a finding, with its current rate and the current excuses of the suite.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeTrackedReplay(
  { life, finding, id }: TrackedFinding,
  cell: Combination,
  folder: string,
): Promise<string> {
  const { replay, counts, passesToConfirm } = life;
  const file = path.join(folder, `replay-${id.slice(0, 8)}.json`);
  const options = withCurrentExcuses(replay?.content.options, cell);
  const reproduction = { ...counts, passesToConfirm };
  await writeJson(file, {
    ...replay?.content,
    finding,
    cause: replay?.cause,
    options,
    reproduction,
  });
  return file;
}

interface ReplayContext {
  readonly night: string;
  /** The runs of this nightly run. */
  readonly runs: readonly LoggedRun[];
  readonly budgetS: number;
  readonly combinations: readonly Combination[];
  readonly shard: Shard;
}

/** Returns the runs of a finding's replay among `runs`. */
export function listReplayRuns(
  { failures, names }: TrackedFinding,
  runs: readonly LoggedRun[],
): readonly LoggedRun[] {
  return runs.filter(
    ({ purpose, origin, finding = '' }) =>
      purpose === 'replay' && (origin === undefined ? names.has(finding) : failures.has(origin)),
  );
}

/**
 * Selects the open finding of an earlier nightly run that has had the fewest replays in this one, and
 * after those the fixed finding whose replay has waited longest.
 */
export function selectReplay(
  tracked: readonly TrackedFinding[],
  now: ReplayContext,
): { readonly one: TrackedFinding; readonly cell: Combination } | undefined {
  const all = tracked.flatMap((one) => {
    const cell = findReplayCombination(one, now.combinations);
    if (cell === undefined || !isOfShard(one, cell, now.shard)) return [];
    const { closed, lastPass } = one.life;
    const isFixed = closed?.why === 'fixed' && closed.run.night !== now.night;
    return {
      one,
      cell,
      isFixed,
      own: listReplayRuns(one, now.runs),
      lastAt: lastPass?.run.at ?? '',
    };
  });
  const [open, fixed] = [all.filter((each) => !each.isFixed), all.filter((each) => each.isFixed)];
  const hasTime = (group: typeof all, share: number): boolean =>
    group.flatMap(({ own }) => own).reduce((sum, run) => sum + run.seconds, 0) <
    share * now.budgetS;
  const dueOpen = open.filter(({ one, own }) => isOpenReplayDue(one, own, now.night));
  // A long regression test could leave a short night no time for any search.
  const hasSearched = now.runs.some(({ purpose }) => purpose === 'search');
  const isShort = ({ life: { replay } }: TrackedFinding): boolean =>
    replay !== undefined && estimateSeconds(replay.content) <= FIXED_BUDGET_SHARE * now.budgetS;
  const dueFixed = fixed.filter(
    ({ one, own }) =>
      (hasSearched || isShort(one)) &&
      !one.nights.has(now.night) &&
      own.length < FIXED_RUNS_MAX &&
      own.every(({ replayed }) => replayed === 'passed'),
  );
  const [next] = [
    ...(hasTime(open, OPEN_BUDGET_SHARE) ? dueOpen : []).toSorted(
      (a, b) => a.own.length - b.own.length,
    ),
    ...(hasTime(fixed, FIXED_BUDGET_SHARE) ? dueFixed : []).toSorted(
      (a, b) => a.own.length - b.own.length || a.lastAt.localeCompare(b.lastAt),
    ),
  ];
  return next;
}

/** A finding that has recurred is replayed only to measure its rate. */
function isOpenReplayDue(
  { life, nights }: TrackedFinding,
  own: readonly LoggedRun[],
  night: string,
): boolean {
  const count = (...outcomes: readonly LoggedRun['replayed'][]): number =>
    own.filter(({ replayed }) => outcomes.includes(replayed)).length;
  const isMeasured = life.counts.runs + life.passes >= MEASUREMENT_RUNS;
  const isOver =
    life.closed !== undefined ||
    life.replay?.night === night ||
    (nights.has(night) && (isMeasured || count('recurred') === 0)) ||
    // Passes that cannot confirm a fix only show whether the finding recurs.
    (life.lastPass?.code !== 'changed' && count('passed') >= MEASUREMENT_RUNS) ||
    count('excused', 'changed-terms') > 0 ||
    count('inconclusive', 'other-finding') >= Math.max(UNDECIDED_RUNS_MAX, count('passed'));
  return !isOver;
}

/** Returns the fields by which the log relates a run of a replay to its finding. */
export function markReplayRun({
  finding,
  id,
  life,
}: TrackedFinding): Pick<LoggedRun, 'finding' | 'origin'> {
  return { finding, origin: life.replay?.origin ?? id };
}

/** Returns the job of the next replay. @throws UserError (`infrastructure`, GONG-E041) */
export async function chooseReplay(
  tracked: readonly TrackedFinding[],
  now: ReplayContext & { readonly folder: string },
): Promise<NightlyRunJob | undefined> {
  const next = selectReplay(tracked, now);
  if (next?.one.life.replay === undefined) return undefined;
  const { one, cell } = next;
  const { content, cause } = next.one.life.replay;
  const { options } = content;
  const finding = { finding: one.finding, kind: content.kind ?? one.kind, cause };
  return {
    cell,
    seed: options.seed ?? '',
    purpose: 'replay',
    options: withCurrentExcuses(options, cell),
    why: `replaying ${one.life.closed === undefined ? '' : 'the fixed finding '}${one.finding}`,
    marks: markReplayRun(one),
    replay: { file: await writeTrackedReplay(one, cell, now.folder), finding, content },
  };
}
