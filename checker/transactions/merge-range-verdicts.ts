import { type Anomaly, violatesLevel } from './anomaly.ts';
import type { TransactionOptions } from './budget.ts';
import { compareBySeverity } from './findings.ts';
import { impliesLevel, type Level, reportedLevels, strongestLevels } from './levels.ts';
import type { TransactionVerdict } from './verdict.ts';

interface RangeVerdicts {
  /** The check in which range reads cause anti-dependencies. It may leave repeatable read open. */
  readonly strict: TransactionVerdict;
  /** The check in which they cause none. Its anomalies are real, but it proves no higher level. */
  readonly lenient: TransactionVerdict;
}

/** Combines the two checks of a history with range reads. The one that decides `wanted` had `allow`. */
export function mergeRangeVerdicts(
  { strict, lenient }: RangeVerdicts,
  { wanted, allow = [] }: Pick<TransactionOptions, 'wanted' | 'allow'>,
): TransactionVerdict {
  const reported = reportedLevels(wanted);
  const decide = (level: Level): boolean | undefined => {
    const applies = lenient.levels[level] === false || impliesLevel('repeatable-read', level);
    return strict.levels[level] ?? (applies ? lenient.levels[level] : undefined);
  };
  const reasons = reported
    .filter((level) => decide(level) === undefined)
    .map((level) => [
      level,
      (level === 'repeatable-read' ? lenient : strict).unknownReasons?.[level],
    ]);
  const isLenientWanted = wanted === 'repeatable-read';
  const { unknownReasons: _, ...main } = isLenientWanted ? lenient : strict;
  const violatesRepeatableRead = (one: Anomaly): boolean => violatesLevel(one, 'repeatable-read');
  // An example from the other check has not been compared with the tolerated anomalies.
  const mayAdd = (one: Anomaly): boolean =>
    allow.length === 0 || wanted === undefined || !violatesLevel(one, wanted);
  const ofLenient = lenient.anomalies.filter(
    (one) => isLenientWanted || (violatesRepeatableRead(one) && mayAdd(one)),
  );
  const ofStrict = strict.anomalies.filter(
    (one) => (!isLenientWanted || mayAdd(one)) && !ofLenient.some(({ name }) => name === one.name),
  );
  return {
    ...main,
    levels: Object.fromEntries(
      reported.map((level) => [level, decide(level)]),
    ) as TransactionVerdict['levels'],
    ...(reasons.length > 0 && { unknownReasons: Object.fromEntries(reasons) }),
    strongest: strongestLevels(reported.filter((level) => decide(level) === true)),
    anomalies: [...ofLenient, ...ofStrict].toSorted(compareBySeverity),
  };
}
