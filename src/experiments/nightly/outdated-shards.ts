import type { MergeMark } from './log.ts';
import type { ShardRun } from './read-shard.ts';

/** The shards of one nightly run start within this time, which is half of a daily period. */
const SAME_ROUND_MS = 12 * 3600 * 1000;

/**
 * Explains why a shard is older than the other shards, or returns undefined if it is current. A
 * nightly run whose own directory the user passed is never outdated.
 *
 * @param merges - the merge marks in the logs of all machines and of the destination
 */
export function explainOutdated(
  shard: ShardRun,
  all: readonly ShardRun[],
  merges: readonly MergeMark[],
): string | undefined {
  if (shard.isNamed) return undefined;
  const order = ({ result }: ShardRun): string => `${result.startedAt} ${result.night}`;
  const later = all.filter((other) => order(other) > order(shard));
  const own = merges.filter(({ shards }) => shards.includes(shard.result.night));
  const companions = new Set(own.flatMap(({ shards }) => shards));
  const isUsed = own.length > 0 && later.some(({ result }) => !companions.has(result.night));
  if (isUsed || isLeftOver(shard, all)) return 'another shard has run again since';
  const [target] = later.flatMap((other) => listChangedTargets(shard, other));
  return target === undefined ? undefined : `a later shard tested another version of ${target}`;
}

function listChangedTargets(a: ShardRun, b: ShardRun): readonly string[] {
  const differ = (x: string | null | undefined, y: string | null | undefined): boolean =>
    typeof x === 'string' && typeof y === 'string' && x !== y;
  const versionsOf = ({ result }: ShardRun): ReadonlyMap<string, string | null> =>
    new Map(result.programs?.map(({ target, version }) => [target, version]));
  return (
    [
      [a.builds, b.builds],
      [versionsOf(a), versionsOf(b)],
    ] as const
  ).flatMap(([own, other]) =>
    [...own.keys()].filter((target) => differ(own.get(target), other.get(target))),
  );
}

/**
 * Returns true if a shard did not start this time, so that its latest result is from an earlier
 * round. Such a shard ended before another began, and that other shard either began much later or
 * has recently run more often.
 */
function isLeftOver(shard: ShardRun, all: readonly ShardRun[]): boolean {
  return all.some((other) => {
    const { startedAt } = other.result;
    if (startedAt <= shard.endedAt) return false;
    const isRecent = (at: string): boolean =>
      Date.parse(startedAt) - Date.parse(at) < SAME_ROUND_MS;
    const countRecent = ({ earlierStarts }: ShardRun): number =>
      earlierStarts.filter(isRecent).length;
    return !isRecent(shard.result.startedAt) || countRecent(other) > countRecent(shard);
  });
}
