import type { MergeMark } from './night-log.ts';
import { quoted } from '../../report/index.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { type NightSource, suiteOfNight } from './find-nights.ts';
import { joinNights } from './join-nights.ts';
import { readShard } from './read-shard.ts';

/** Rejects a merge that would hide another suite's failure. @throws UserError GONG-E561 */
export function refuseFailedSuites(
  sources: readonly NightSource[],
  merges: readonly MergeMark[],
): void {
  const merged = new Set(merges.flatMap(({ night, shards }) => [night, ...shards]));
  const chosen = new Set(
    sources.flatMap(({ night }) => (night === undefined ? [] : [suiteOfNight(night)])),
  );
  const others = sources.flatMap((source) =>
    source.otherNights.map((night) => ({ ...source, night })),
  );
  for (const [suite, own] of Map.groupBy(others, ({ night }) => suiteOfNight(night))) {
    if (chosen.has(suite) || own.every(({ night }) => merged.has(night))) continue;
    const { exit } = joinNights(
      own.map((source) => readShard(source).result),
      suite,
    );
    if (exit === EXIT.pass) continue;
    throw usageError({
      code: 'GONG-E561',
      what: `the directories also contain the suite ${suite}, which has exit code ${exit} and was not merged`,
      why: `a merge covers one suite, and the result of ${[...chosen].join(', ')} would hide that failure`,
      fix: `merge each suite separately, with ${[suite, ...chosen].map((name) => `--suite ${quoted(name)}`).join(' and then ')}`,
    });
  }
}
