import type { Operation } from '../../../../checker/index.ts';
import { formatDuration } from '../../../lib/duration.ts';
import type { DiagnosedOperation, Diagnosis, DiagnosisName } from '../../../results/diagnosis.ts';
import { isRead } from '../relaxation.ts';
import { withIgnoredCondition } from './catalog.ts';
import { serverOf } from './cluster-timeline.ts';
import { stateLaterObservation, UNKNOWN_SURVIVAL_FACT } from './facts.ts';
import type { ObservedViolation, PatternMatch, PatternMatcher } from './patterns.ts';

/** The outcome of a run is one line of the cluster log, which listings read from its end. */
const DESCRIPTION_LENGTH_MAX = 120;
const EXPLANATION_LENGTH_MAX = 600;
const LISTED_FAULTS_MAX = 10;

export type DiagnosisExample = Pick<
  Diagnosis,
  | 'anomaly'
  | 'key'
  | 'summary'
  | 'explanation'
  | 'operations'
  | 'line'
  | 'facts'
  | 'furtherFacts'
  | 'faults'
> &
  Pick<PatternMatch, 'typicalCause'>;

/** The violations of one kind that fit one pattern. */
export interface DiagnosisTally {
  readonly name: DiagnosisName;
  /** Replaces the title of the pattern. */
  readonly title?: string;
  readonly count: number;
  /** The example with the highest rank represents the diagnosis. */
  readonly rank: number;
  readonly example: () => DiagnosisExample;
  /** For lost writes, the times of their first and last acknowledgement. */
  readonly acknowledgedNs?: readonly [number, number] | undefined;
}

export interface TallyContext {
  readonly matcher: PatternMatcher;
  readonly key: string | null;
  readonly describe: (operation: Operation) => string;
  /** The explanation of the classification rule, for a violation without a missed write. */
  readonly explain: () => string;
}

/** Diagnoses `count` violations that one operation observed. Each lost write is diagnosed separately. */
export function tallyViolations(
  violation: ObservedViolation,
  count: number,
  context: TallyContext,
): readonly DiagnosisTally[] {
  if (violation.lost === undefined) return [tallyViolation(violation, count, context)];
  const each = violation.lost.map((missed) => tallyViolation({ ...violation, missed }, 1, context));
  const tallies = addTallies([], each);
  if (each.length === count) return tallies;
  // Some of the writes survived, so only a pattern that fits all of them is certain.
  const [only, ...others] = tallies;
  if (only !== undefined && others.length === 0) return [{ ...only, count }];
  return [tallyViolation(violation, count, context)];
}

function tallyViolation(
  violation: ObservedViolation,
  count: number,
  { matcher, key, describe, explain }: TallyContext,
): DiagnosisTally {
  const { kind, observer, missed, seenBy, firstMiss, overtakenBy, others = [] } = violation;
  const match = matcher.match(violation);
  const { name } = match;
  const isLost = kind === 'lost-write';
  const { findLastWrites } = violation;
  const isOfValue = name === 'failed-write-applied' || name === 'value-never-written';
  const ambiguous = findLastWrites && isOfValue ? withIgnoredCondition(name) : undefined;
  const example = (): DiagnosisExample => {
    const involved = new Set([
      ...others,
      ...(findLastWrites?.() ?? []),
      missed,
      overtakenBy,
      observer,
    ]);
    const operations = [...involved].flatMap((one) => one ?? []).toSorted((a, b) => a.id - b.id);
    const isSeenLater =
      missed && seenBy && !isLost && !isRead(missed) && seenBy.return > observer.return;
    const isOpen = violation.isSurvivalUnknown === true && !name.endsWith('-read');
    const fate = isSeenLater
      ? [stateLaterObservation(missed, seenBy)]
      : isOpen
        ? [UNKNOWN_SURVIVAL_FACT]
        : [];
    // If it is unknown which writes are lost, any earlier fault may have lost them.
    const fromNs = missed?.invokeTime ?? (isLost ? 0 : (operations[0] ?? observer).invokeTime);
    const end = name === 'undiagnosed' ? observer : (firstMiss ?? observer);
    return {
      key,
      ...describeMatch(match, explainMissedWrite(violation, describe) ?? explain(), fate),
      ...(ambiguous && { typicalCause: ambiguous.typicalCause }),
      operations: operations.map((one) =>
        one === violation.failedWrite
          ? { ...toDiagnosedOperation(one, describe({ ...one, outcome: 'ok' })), outcome: 'fail' }
          : toDiagnosedOperation(one, describe(one)),
      ),
      line: observer.id + 1,
      faults: listFaultIndexes(matcher, fromNs, end.returnTime),
    };
  };
  // The stalest read has the clearest probes. Later violations of other kinds may be consequences.
  const staleNs = missed && name.endsWith('-read') ? observer.invokeTime - missed.returnTime : -1;
  // A write that lived through several restarts does not show which of them lost it.
  const restarts =
    name === 'lost-in-restart' && missed
      ? matcher.listRestartsOfState(missed, firstMiss ?? observer).length
      : 0;
  const lossRank = -(missed ?? observer).id - restarts * 2 ** 32;
  const rank = isLost ? lossRank : staleNs > 0 ? staleNs : -observer.id;
  // A read of the value settles the matter, so it is the better example.
  if (ambiguous) return { name, title: ambiguous.title, count, rank: rank - 2 ** 32, example };
  const acknowledgedNs =
    isLost && missed ? ([missed.returnTime, missed.returnTime] as const) : undefined;
  return { name, count, rank, example, acknowledgedNs };
}

function explainMissedWrite(
  { kind, observer, missed, overtakenBy }: ObservedViolation,
  describe: TallyContext['describe'],
): string | undefined {
  if (missed === undefined || missed.return > observer.invoke) return undefined;
  const [what, other] = [observer, missed].map((one) => shorten(describe(one)));
  const delay = formatDuration(observer.invokeTime - missed.returnTime);
  const completed = isRead(missed) ? 'had completed' : 'had been acknowledged';
  const later =
    overtakenBy === undefined ? '' : `, but contains the later ${shorten(describe(overtakenBy))}`;
  const subject = kind === 'lost-write' ? `the final ${what}` : what;
  return `${subject} misses ${other}, which ${completed} ${delay} earlier${later}`;
}

export function listFaultIndexes(
  { cluster }: Pick<PatternMatcher, 'cluster'>,
  fromNs: number,
  toNs: number,
): number[] {
  return cluster
    .faultsBetween(fromNs, toNs)
    .slice(0, LISTED_FAULTS_MAX)
    .map(({ fault }) => fault);
}

export function toDiagnosedOperation(
  operation: Pick<Operation, 'id' | 'process' | 'invokeTime' | 'returnTime'> &
    Parameters<typeof serverOf>[0],
  description: string,
): DiagnosedOperation {
  const { id, process, invokeTime, returnTime } = operation;
  return {
    line: id + 1,
    process,
    description: shorten(description),
    node: serverOf(operation) ?? null,
    outcome: returnTime === Infinity ? 'info' : 'ok',
    invokeTime,
    returnTime: returnTime === Infinity ? null : returnTime,
  };
}

/** Cuts out the middle, because the newest elements of a list stand at its end. */
function shorten(text: string, lengthMax: number = DESCRIPTION_LENGTH_MAX): string {
  if (text.length <= lengthMax) return text;
  return `${text.slice(0, lengthMax / 2)}…${text.slice(1 - lengthMax / 2)}`.toWellFormed();
}

export function describeMatch(
  match: PatternMatch,
  fullExplanation: string,
  furtherFacts: readonly string[] = [],
): Pick<DiagnosisExample, 'summary' | 'explanation' | 'facts' | 'furtherFacts' | 'typicalCause'> {
  const explanation = shorten(fullExplanation, EXPLANATION_LENGTH_MAX);
  const facts = match.facts();
  const leading = match.isContext === true ? undefined : facts[0];
  const all = [...facts, ...furtherFacts];
  const further = all.slice(leading === undefined ? 0 : 1);
  return {
    summary: leading ?? explanation,
    explanation,
    facts: all,
    furtherFacts: further,
    ...(match.typicalCause && { typicalCause: match.typicalCause }),
  };
}

export function mergeTallies(a: DiagnosisTally | undefined, b: DiagnosisTally): DiagnosisTally {
  if (a === undefined) return b;
  const [first, second] = [a.acknowledgedNs, b.acknowledgedNs];
  return {
    ...(b.rank > a.rank ? b : a),
    count: a.count + b.count,
    acknowledgedNs:
      first && second && ([Math.min(first[0], second[0]), Math.max(first[1], second[1])] as const),
  };
}

/** Returns the sum of both lists, with one tally for each pattern. */
export function addTallies(
  known: readonly DiagnosisTally[],
  added: readonly DiagnosisTally[],
): readonly DiagnosisTally[] {
  const byName = new Map(known.map((tally) => [tally.name, tally]));
  for (const tally of added) byName.set(tally.name, mergeTallies(byName.get(tally.name), tally));
  return [...byName.values()];
}
