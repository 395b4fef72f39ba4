/** Checks that leases last as long as their time to live, on the real clock of the clients. */
import { type Operation, Table } from '../../../checker/index.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { plural } from '../../lib/text.ts';
import type { DiagnosedOperation } from '../../results/diagnosis.ts';
import type { AnomalyOccurrence, HistoryFindings } from '../../results/eventual.ts';
import { LEASE_TERMS_EVENT_NAME, type LeaseTerms } from '../../results/lease-terms.ts';
import type { LoadedHistory } from '../histories/read.ts';
import { createLineMapper } from '../judge/choose-model.ts';

const WORDS = { property: 'on time', kept: 'LEASES ON TIME', broken: 'LEASE TIMING BROKEN' };
const ANOMALIES = {
  early: {
    name: 'early-lease',
    title: 'Lease ended early',
    kind: 'two-holders',
    typicalCause:
      'a grant ignores the holder, or the expiry follows a wall clock that has stepped forward',
  },
  late: {
    name: 'late-lease',
    title: 'Lease ended late',
    kind: 'other',
    typicalCause:
      'the store misses an expiry, or the expiry follows a wall clock that has stepped back',
  },
} as const;

/** After a fault or an election, a store may start a lease anew, and add this grace period. */
const RECOVERY_GRACE_NS = 10 * SECOND;

/** A lease, and the operation that shows when it has ended or that it still lasted. */
interface ObservedLease {
  readonly timing: keyof typeof ANOMALIES | 'on-time';
  readonly grant: Operation;
  readonly witness: Operation;
  /** All refusals after the end of a late lease. */
  readonly refusals?: readonly Operation[];
}

type Period = readonly [fromNs: number, toNs: number];

const ttlOf = ({ input }: Operation): number => Number(input) * MILLISECOND;
const isGrant = ({ outcome, applied }: Operation): boolean => outcome === 'ok' && applied;

/** @throws UserError (`usage`) if the history has other operations than those of the workload `lease` */
export function judgeLeaseTiming(history: LoadedHistory): HistoryFindings {
  const operations = new Table(history.columns).operations();
  const foreign = operations.find(({ f, input }) => f !== 'acquire' || typeof input !== 'number');
  if (foreign !== undefined) {
    throw usageError({
      code: 'GONG-E392',
      what: `the model lease-timing does not apply to this ${foreign.f} operation`,
      why: 'it needs the history of a run with --workload lease',
      fix: 'pass --model lease-lock for other histories of locks',
    });
  }
  const event = history.nemesis.findLast(({ f }) => f === LEASE_TERMS_EVENT_NAME);
  const terms = event?.value as LeaseTerms | undefined;
  const base = {
    words: WORDS,
    diagnosis: 'lease-timing',
    subject: 'no lease',
    anomalies: [],
  } as const;
  if (event === undefined || terms === undefined)
    return { ...base, undecided: 'the run ended before it recorded the tolerance' };
  // The terms omit later disturbances, such as the faults of an audit.
  const disturbancesNs: readonly Period[] = [...terms.disturbancesNs, [event.time, Infinity]];
  const leases = selectUndisturbedLeases(operations, { ...terms, disturbancesNs });
  const skipped = listLeases(operations, terms.toleranceNs).length - leases.length;
  const skips =
    skipped === 0
      ? ''
      : `; ${skipped} more skipped, because a fault, an election or a slow response may have moved their end`;
  const hidesEarly = operations.some((one) => ttlOf(one) <= terms.toleranceNs);
  const lineOf = createLineMapper(history);
  const anomalies = (['early', 'late'] as const).flatMap((timing) => {
    const [first, ...others] = leases
      .filter((one) => one.timing === timing)
      .map((one) => describeAnomaly(one, terms, lineOf));
    return first ? { ...ANOMALIES[timing], ...first, count: 1 + others.length, others } : [];
  });
  return {
    ...base,
    subject: `${plural(leases.length, 'lease')} with a tolerance of ${formatDuration(terms.toleranceNs)}${hidesEarly ? ', which hides early ends unless workload.leaseMs exceeds it' : ''}${skips}`,
    anomalies,
    ...(leases.length === 0 && {
      undecided:
        'no lease was seen to be held and to end without a fault, a change of the leader or a slow response',
    }),
  };
}

/** Returns the leases whose end the history shows, unless the store may rightly have moved that end. */
export function selectUndisturbedLeases(
  operations: readonly Operation[],
  { toleranceNs, disturbancesNs, clockStepsNs = disturbancesNs }: LeaseTerms,
): readonly ObservedLease[] {
  // A store that responds this slowly may also be late with its expiries.
  const stalls = operations
    .filter(
      ({ outcome, invokeTime, returnTime }) =>
        outcome === 'ok' && returnTime - invokeTime > toleranceNs / 2,
    )
    .map(({ invokeTime, returnTime }): Period => [invokeTime, returnTime]);
  const outages = [...disturbancesNs, ...stalls.filter(([from, to]) => to - from > SECOND)];
  return listLeases(operations, toleranceNs)
    .flatMap((lease) => {
      const { timing, grant, witness, refusals = [] } = lease;
      const endNs = Math.max(grant.returnTime, witness.returnTime);
      // The holder of a lease relies on its whole time to live, also during a fault.
      const isDisturbed =
        overlaps(timing === 'early' ? clockStepsNs : disturbancesNs, grant.invokeTime, endNs) ||
        (timing === 'late' && overlaps(stalls, grant.returnTime + ttlOf(grant), endNs));
      if (!isDisturbed) return lease;
      const last = findLastingRefusal(
        refusals,
        outages,
        ttlOf(grant) + toleranceNs + RECOVERY_GRACE_NS,
      );
      return last === undefined || overlaps(clockStepsNs, grant.invokeTime, last.returnTime)
        ? []
        : { ...lease, witness: last };
    })
    .toSorted((a, b) => a.witness.id - b.witness.id);
}

function overlaps(periods: readonly Period[], fromNs: number, toNs: number): boolean {
  return periods.some(([start, end]) => start <= toNs && end >= fromNs);
}

/** Returns the refusal that shows a lock to be held for this long without an outage. */
function findLastingRefusal(
  refusals: readonly Operation[],
  outages: readonly Period[],
  lengthNs: number,
): Operation | undefined {
  let first: Operation | undefined;
  return refusals.find((one) => {
    if (first === undefined || overlaps(outages, first.invokeTime, one.returnTime)) first = one;
    return one.invokeTime - first.returnTime > lengthNs;
  });
}

function listLeases(operations: readonly Operation[], toleranceNs: number): ObservedLease[] {
  return Map.groupBy(operations, ({ key }) => key)
    .values()
    .flatMap((ofKey) => observeLeases(ofKey, toleranceNs))
    .toArray();
}

/** @param operations - those of one lock, in the order of their invocations */
function* observeLeases(
  operations: readonly Operation[],
  toleranceNs: number,
): Generator<ObservedLease> {
  const grants = operations.filter(isGrant);
  // An acquire with an unknown outcome may start a lease at any later time.
  const unknownNs = operations.find(({ outcome }) => outcome !== 'ok')?.invokeTime ?? Infinity;
  let [at, earlierReturnNs] = [0, -Infinity];
  for (const [i, grant] of grants.entries()) {
    const next = grants[i + 1];
    // The store may have ordered two overlapping grants either way.
    const isOrdered = earlierReturnNs < grant.invokeTime;
    earlierReturnNs = Math.max(earlierReturnNs, grant.returnTime);
    const earliestEndNs = grant.invokeTime + ttlOf(grant) - toleranceNs;
    if (next !== undefined && Math.max(grant.returnTime, next.returnTime) < earliestEndNs) {
      yield { timing: 'early', grant, witness: next };
      continue;
    }
    const [latestEndNs, rivalNs] = [
      grant.returnTime + ttlOf(grant) + toleranceNs,
      Math.min(unknownNs, next?.invokeTime ?? Infinity),
    ];
    const refusals: Operation[] = [];
    // With a tolerance beyond the time to live, a store that grants every request is never early.
    let wasHeld = earliestEndNs > grant.returnTime;
    for (let one; (one = operations[at]) !== undefined && one.invokeTime < rivalNs; at++) {
      wasHeld ||= one.invokeTime > grant.returnTime;
      if (one.invokeTime > latestEndNs && one.returnTime < rivalNs) refusals.push(one);
    }
    if (isOrdered && refusals[0] !== undefined)
      yield { timing: 'late', grant, witness: refusals[0], refusals };
    else if (wasHeld && next !== undefined && next.invokeTime <= latestEndNs)
      yield { timing: 'on-time', grant, witness: next };
  }
}

function describeAnomaly(
  { timing, grant, witness }: ObservedLease,
  { toleranceNs }: LeaseTerms,
  lineOf: (id: number) => number,
): AnomalyOccurrence {
  const describe = ({
    id,
    process,
    node,
    input,
    output,
    applied,
    invokeTime,
    returnTime,
  }: Operation): DiagnosedOperation => ({
    line: lineOf(id),
    process,
    description: `acquire for ${Number(input)} ms → ${applied ? `token ${JSON.stringify(output)}` : 'refused'}`,
    node: node ?? null,
    outcome: 'ok',
    invokeTime,
    returnTime,
  });
  const observation =
    timing === 'early'
      ? `was granted again ${formatDuration(Math.max(grant.returnTime, witness.returnTime) - grant.invokeTime)} after its request`
      : `was still held ${formatDuration(witness.invokeTime - grant.returnTime)} after its grant`;
  return {
    count: 1,
    key: grant.key ?? null,
    sentence: `the lock ${grant.key} with a lease of ${formatDuration(ttlOf(grant))} ${observation}; the tolerance is ${formatDuration(toleranceNs)}`,
    operations: [describe(grant), describe(witness)],
    line: lineOf(witness.id),
  };
}
