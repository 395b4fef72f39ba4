import { usualMetrics, type ComparedMetric } from '../compare/metrics.ts';
import {
  type Cell,
  cellsInShard,
  cellsOf,
  combinationsOf,
  countCells,
  type Dimension,
  dimensionOfSetting,
  type Matrix,
  type Shard,
} from './matrix.ts';
import { partSettings, type Variant } from '../compare/variants.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { readVariant, wordsOfRuns } from '../compare/plan.ts';
import type { ReadRunWords } from '../compare/run-words.ts';
import { usageError } from '../../lib/failure-message.ts';
import { integerFlag } from '../run/flag-values.ts';
import { readRunConfig } from '../run/options.ts';
import { digestInputs, type Inputs, type PlannedRun } from './inputs.ts';
import type { SweepFlags } from './sweep.ts';

/** More cells than that are a mistake, or a plan for more than one machine. */
const CELLS_MAX = 1000;
/** What a run takes beside the time of its clients: nodes start, and the history is judged. */
const AROUND_RUN_NS = 6 * SECOND;

/** What a sweep is: the same command line gives the same one. */
export interface SweepPlan extends Matrix {
  /** The command line of every run, but for what differs. */
  readonly words: readonly string[];
  readonly seed: string;
  readonly shard: Shard | undefined;
  /** Those of the shard, in their order. */
  readonly cells: readonly Cell[];
  readonly metrics: readonly ComparedMetric[];
  /** How long one run takes, as far as anybody knows before the first one. */
  readonly runNs: number;
  readonly inputs: Inputs;
}

/** @throws UserError (`usage`) before anything starts, for whatever `gong run` refuses in any combination, too */
export async function planSweep(
  flags: SweepFlags,
  words: readonly string[],
  readRunWords: ReadRunWords,
): Promise<SweepPlan> {
  const repeat = integerFlag('--repeat', flags.repeat, { min: 1, max: 1000 });
  const shard = flags.shard === undefined ? undefined : shardFlag(flags.shard);
  const { common, dimensions } = dimensionsOf(flags);
  const matrix = { dimensions, repeat };
  const count = Math.ceil(countCells(matrix) / (shard?.count ?? 1));
  const shared = [...wordsOfRuns(flags, words), ...common.flatMap((pair) => ['--set', pair])];
  if (count > CELLS_MAX && flags.force !== true) {
    const { durationNs } = await readRunConfig({ ...readRunWords(shared), seed: '0' });
    throw tooMany(count, count * (durationNs + AROUND_RUN_NS));
  }
  const planned: PlannedRun[] = [];
  for (const choices of combinationsOf(dimensions)) {
    const allWords = [...shared, ...wordsOf(choices)];
    const config = await readRunConfig({ ...readRunWords(allWords), seed: '0' });
    planned.push({ config, words: allWords });
  }
  const configs = planned.map(({ config }) => config);
  const runNs =
    configs.reduce((max, { durationNs }) => Math.max(max, durationNs), 0) + AROUND_RUN_NS;
  // A dry run needs no installed program.
  const inputs = await digestInputs(planned).catch((error: unknown) => {
    if (flags.dryRun === true) return {};
    throw error;
  });
  const seed = flags.seed ?? '1';
  const all = cellsOf(matrix, seed);
  const cells = shard === undefined ? all : cellsInShard(all, shard);
  const metrics = usualMetrics(configs.some(({ plan }) => plan.length > 0));
  return { ...matrix, words: shared, seed, shard, cells, metrics, runNs, inputs };
}

/** What a combination adds to the command line. */
export function wordsOf(choices: readonly Variant[]): readonly string[] {
  return choices.flatMap(({ words }) => words);
}

function dimensionsOf({ set, variant }: SweepFlags): {
  readonly common: readonly string[];
  readonly dimensions: readonly Dimension[];
} {
  const { common, varied } = partSettings(set);
  const isVaried = (pair: string): boolean => pair.includes(',');
  const settings = [
    ...[...varied].map(([name, values]) => dimensionOfSetting(name, values)),
    ...common.filter(isVaried).map((pair) => {
      const at = pair.indexOf('=');
      return dimensionOfSetting(pair.slice(0, at), [pair.slice(at + 1)]);
    }),
  ];
  const named = variant.map(readVariant);
  const dimensions = [
    ...settings,
    ...(named.length === 0 ? [] : [{ name: 'variant', choices: named }]),
  ];
  const single = dimensions.find(
    ({ choices }) => new Set(choices.map(({ name }) => name)).size < 2,
  );
  if (dimensions.length > 0 && single === undefined) {
    return { common: common.filter((pair) => !isVaried(pair)), dimensions };
  }
  throw usageError({
    code: 'GONG-E360',
    what:
      single === undefined ? 'gong sweep has nothing to vary' : `${single.name} has one value only`,
    why: 'a sweep runs every combination of several values',
    fix: 'for example gong sweep --set raft.fsync=always,interval --set raft.batchDelay=0ms,2ms',
  });
}

/** `2/4`. */
function shardFlag(text: string): Shard {
  const [, index, count] = (/^(\d+)\/(\d+)$/.exec(text) ?? []).map(Number);
  if (index !== undefined && count !== undefined && index >= 1 && index <= count) {
    return { index, count };
  }
  throw usageError({
    code: 'GONG-E361',
    what: `--shard ${text} is no part of a sweep`,
    why: 'it takes the number of the part and how many parts there are',
    fix: 'for example --shard 1/4 on the first of four machines; gong merge puts them together',
  });
}

function tooMany(count: number, ns: number): Error {
  const days = ns / (86_400 * SECOND);
  const time = days >= 1 ? `${days.toFixed(1)} days` : formatDuration(ns);
  return usageError({
    code: 'GONG-E362',
    what: `this sweep has ${count} runs, which take ${time}`,
    why: `more than ${CELLS_MAX} are usually a mistake: every combination is run`,
    fix: 'name fewer values, part it with --shard 1/N, or pass --force',
  });
}
