import { hash } from 'node:crypto';
import path from 'node:path';
import { omitOptions } from '../../lib/options/values.ts';
import { writeJson } from '../../results/atomic-file.ts';
import { countPassesToConfirm, MEASUREMENT_RUNS } from '../hunt/reproduce.ts';
import type { Combination } from './combinations.ts';
import type { NightlyRunJob } from './job.ts';
import type { LoggedRun } from './log-line.ts';
import type { TrackedFinding } from './tracked-findings.ts';
import type { Shard } from '../../lib/shard.ts';

/** A nightly run gives up a replay after this many runs that neither passed nor showed its finding. */
const UNDECIDED_RUNS_MAX = 3;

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
  { replay }: TrackedFinding,
  combinations: readonly Combination[],
): Combination | undefined {
  return combinations.find(
    (one) => one.id === replay?.cell && digestCombination(one) === replay.combination,
  );
}

/** Returns the combination of a replay if its options have changed since the finding. */
export function findChangedCombination(
  { replay }: TrackedFinding,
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

/**
 * Writes the replay file of a finding, with its current rate and the current `expect` of the suite.
 *
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeTrackedReplay(
  { replay, counts, finding }: TrackedFinding,
  cell: Combination,
  folder: string,
): Promise<string> {
  const file = path.join(folder, `replay-${hash('sha256', finding).slice(0, 8)}.json`);
  const options = { ...replay?.content.options, expect: cell.options.expect };
  const reproduction = { ...counts, passesToConfirm: countPassesToConfirm(counts) };
  await writeJson(file, { ...replay?.content, finding, options, reproduction });
  return file;
}

/**
 * Chooses the open finding of an earlier nightly run that has had the fewest replays in this one. A
 * finding that has recurred is replayed only to measure its rate.
 *
 * @param now.runs - the runs of this nightly run
 */
export async function chooseReplay(
  tracked: readonly TrackedFinding[],
  now: {
    readonly night: string;
    readonly runs: readonly LoggedRun[];
    readonly combinations: readonly Combination[];
    readonly shard: Shard;
    readonly folder: string;
  },
): Promise<NightlyRunJob | undefined> {
  const replays = now.runs.filter(({ purpose }) => purpose === 'replay');
  const due = tracked.flatMap((one) => {
    const cell = findReplayCombination(one, now.combinations);
    const own = replays.filter(({ finding }) => finding === one.finding);
    const count = (...outcomes: readonly LoggedRun['replayed'][]): number =>
      own.filter(({ replayed }) => outcomes.includes(replayed)).length;
    const isMeasured = one.counts.runs + one.passes >= MEASUREMENT_RUNS;
    const isOver =
      one.closed !== undefined ||
      one.replay?.night === now.night ||
      (one.names.has(now.night) && (isMeasured || count('recurred') === 0)) ||
      count('excused') > 0 ||
      count('inconclusive', 'other-finding') >= Math.max(UNDECIDED_RUNS_MAX, count('passed'));
    return cell === undefined || isOver || !isOfShard(one, cell, now.shard)
      ? []
      : { one, cell, turns: own.length };
  });
  const [next] = due.toSorted((a, b) => a.turns - b.turns);
  if (next?.one.replay === undefined) return undefined;
  const { one, cell } = next;
  const { content } = next.one.replay;
  const { options } = content;
  return {
    cell,
    seed: options.seed ?? '',
    purpose: 'replay',
    options: { ...options, expect: cell.options.expect } as NightlyRunJob['options'],
    why: `replaying ${one.finding}`,
    marks: { finding: one.finding },
    replay: { file: await writeTrackedReplay(one, cell, now.folder), finding: one, content },
  };
}
