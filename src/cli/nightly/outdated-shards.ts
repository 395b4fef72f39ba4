import type { ShardNight } from './read-shard.ts';

/** The shards of one night start within this time: half the period of a daily schedule. */
const SAME_NIGHT_MS = 12 * 3600 * 1000;

/**
 * Whether a shard's latest night is left over from an earlier round, because the shard did not start
 * this time. It ended before another shard began, and that shard either began much later or has
 * recently run more nights. A night whose own directory the user named is never outdated.
 */
export function isOutdated(shard: ShardNight, all: readonly ShardNight[]): boolean {
  if (shard.isNamed) return false;
  return all.some((other) => {
    const { startedAt } = other.result;
    if (startedAt <= shard.endedAt) return false;
    const isRecent = (at: string): boolean =>
      Date.parse(startedAt) - Date.parse(at) < SAME_NIGHT_MS;
    const countRecent = ({ earlierStarts }: ShardNight): number =>
      earlierStarts.filter(isRecent).length;
    return !isRecent(shard.result.startedAt) || countRecent(other) > countRecent(shard);
  });
}
