import { usageError } from '../../lib/failure-message.ts';
import type { ClusterKind } from '../../plan/cluster-kinds/kind.ts';
import { type Shard, parseShardFlag } from '../../lib/shard.ts';

export interface ShardFlags {
  readonly shard?: string;
  readonly startAt?: string;
}

export interface ShardSettings {
  readonly shard: Shard | undefined;
  /** The Unix time at which the warm-up starts. */
  readonly startAtMs: number | undefined;
}

/** A start time that is further away is probably a mistake, such as a time of an earlier benchmark. */
const START_DISTANCE_MS_MAX = { past: 10 * 60_000, future: 24 * 3_600_000 };

/** @throws UserError (`usage`): GONG-E361 (shard), GONG-E316 (combination), GONG-E317 (time) */
export function parseShardFlags(
  flags: ShardFlags,
  load: { readonly repetitions: number; readonly isKneeSearch: boolean },
  { startsNodes }: ClusterKind,
): ShardSettings {
  const shard = flags.shard === undefined ? undefined : parseShardFlag(flags.shard);
  if (shard !== undefined && (startsNodes || flags.startAt === undefined)) {
    throw usageError({
      code: 'GONG-E316',
      what: `--shard requires ${startsNodes ? '--endpoints' : '--start-at'}`,
      why: 'all shards of a benchmark must load the same cluster at the same time',
      fix: 'pass the same --endpoints and --start-at to every shard',
    });
  }
  if (flags.startAt !== undefined && (load.isKneeSearch || load.repetitions > 1)) {
    const flag = load.isKneeSearch ? '--knee' : '--repeat';
    throw usageError({
      code: 'GONG-E316',
      what: `--start-at cannot be combined with ${flag}`,
      why: 'the times of the measurements would not be known in advance',
      fix: `remove ${flag}, and run one benchmark for each ${load.isKneeSearch ? '--rate' : 'repetition'}`,
    });
  }
  return {
    shard,
    startAtMs: flags.startAt === undefined ? undefined : parseStartTime(flags.startAt),
  };
}

function parseStartTime(text: string): number {
  const hasTimeZone =
    /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)$/i.test(text);
  const seconds = /^\d{10}(?:\.\d+)?$/.test(text) ? Number(text) : NaN;
  const ms = hasTimeZone ? Date.parse(text) : Math.round(1000 * seconds);
  const nowMs = Date.now();
  if (ms >= nowMs - START_DISTANCE_MS_MAX.past && ms <= nowMs + START_DISTANCE_MS_MAX.future)
    return ms;
  const distance = ms < nowMs ? 'more than 10 minutes ago' : 'more than a day from now';
  throw usageError({
    code: 'GONG-E317',
    what: `--start-at ${text} is ${Number.isNaN(ms) ? 'not a time' : distance}`,
    why: `the flag takes a Unix time in seconds, or an ISO 8601 time with a time zone; the time now is ${new Date(nowMs).toISOString()}`,
    fix: 'for example --start-at "$(($(date +%s) + 60))", with the same value for every shard',
  });
}
