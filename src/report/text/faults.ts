import { listRestartedProcesses } from '../../results/restarts.ts';
import type { InstantForm } from '../../../checker/index.ts';
import { evidence } from '../../../nemesis/index.ts';
import { plural } from '../../lib/text.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import {
  hasTestedFailover,
  type FaultGoal,
  type FaultRecord,
} from '../../contracts/fault-record.ts';
import type { FaultWindow } from '../../results/verdict.ts';

/** Describes a fault in one line: its kind, victims, times and observed effects. */
export function describeFault(fault: FaultRecord): string {
  const name = `fault ${fault.fault + 1}  ${fault.kind}:${fault.shape}`;
  if (fault.outcome === 'skipped')
    return `${name}  not injected: ${fault.reason ?? 'the run ended first'}`;
  if (fault.outcome === 'unresolved') {
    const cause =
      fault.lagging === undefined
        ? 'no leader or other suitable node was known'
        : 'a node had not caught up';
    const why = fault.voters === undefined ? cause : 'too few voting members';
    return `${name}  not injected: ${why}`;
  }
  const { election, victimOperations, goal } = fault;
  const { fail, info, delayed = 0 } = victimOperations;
  const seen = [
    fault.isAudit === true
      ? 'part of the audit'
      : fault.custom === undefined
        ? describeVictimOperations(fail + info, delayed)
        : 'a custom fault',
    fault.onlyReads === true ? 'they got only reads' : undefined,
    delayed > 0 && (fault.isAudit === true || fault.custom !== undefined)
      ? `${plural(delayed, 'operation')} delayed`
      : undefined,
    ...fault.required.flatMap((name) => evidence.get(name)?.describeObserved?.(fault) ?? []),
    election === null
      ? undefined
      : `${election.node} became leader in term ${election.term} (was ${election.termBefore})`,
    goal && describeGoal(goal),
    ...listRestartedProcesses(fault).map(
      ({ node, pidBefore, pidAfter }) => `${node} restarted (pid ${pidBefore} → ${pidAfter})`,
    ),
  ].filter((part) => part !== undefined);
  return (
    `${name} ${formatVictims(fault.victims)}  ${formatTimeSinceStart(fault.startedNs)} to ` +
    `${formatTimeSinceStart(fault.healedNs)}: ${seen.join(', ')}`
  );
}

function describeGoal({ writes, reads }: FaultGoal): string {
  const sent =
    reads === null || writes === 0 ? '' : ` and ${plural(reads, 'read')} of their keys followed`;
  return `the other nodes acknowledged ${plural(writes, 'write')}${sent}`;
}

/** Returns a note if faults isolated the leader, but none of them tested a failover. */
export function describeUntestedFailover(records: readonly FaultRecord[]): string | undefined {
  const faults = records.filter((one) => one.outcome === 'injected');
  const deposing = faults.filter(({ goal }) => goal?.mayDeposeLeader === true);
  if (deposing.some((one) => hasTestedFailover(one) && one.goal?.oldLeader !== null))
    return undefined;
  const stuck = deposing.find(
    ({ goal, election }) => goal?.isRequired === true && goal.writes === 0 && election === null,
  );
  if (stuck !== undefined) {
    const { victims, startedNs, healedNs } = stuck;
    return `no failover was tested: no other node took over while ${victims.join(', ')} was isolated for ${formatDuration(healedNs - startedNs)}`;
  }
  const wasCutShort = deposing.some(({ goal, election }) => !goal?.isRequired && election !== null);
  return wasCutShort
    ? 'no failover was tested: each fault ended before the new leader had acknowledged a write and the old leader had received a read; use longer faults'
    : undefined;
}

/** Formats ` on n1, n2`; empty if the victims are unknown, as for a custom script. */
export function formatVictims(victims: readonly string[]): string {
  return victims.length === 0 ? '' : ` on ${victims.join(', ')}`;
}

/** Formats a fault as `partition:leader-minority of n1, n5, 13.848 s to 17.710 s`. */
export function describeActiveFault(
  { kind, shape, victims, startTime, healTime, lines }: FaultWindow,
  form?: InstantForm,
): string {
  const name = shape === null ? kind : `${kind}:${shape}`;
  const of = victims.length === 0 ? '' : ` of ${victims.join(', ')}`;
  const [start, heal] = lines === undefined ? [startTime, healTime] : [lines.start, lines.heal];
  const format = (at: number): string =>
    lines === undefined ? formatTimeSinceStart(at, form) : `line ${at}`;
  return `${name}${of}, ${format(start)} to ${heal === null ? 'the end' : format(heal)}`;
}

export function describeActiveFaults(faults: readonly FaultWindow[]): string {
  return faults.length === 0
    ? 'no fault was active'
    : `during ${faults.map((fault) => describeActiveFault(fault)).join(' and ')}`;
}

/** @param unsuccessful - the operations that ended as `fail` or `info` */
function describeVictimOperations(unsuccessful: number, delayed: number): string {
  const were = `${delayed === 1 ? 'was' : 'were'} delayed`;
  const onNodes = (count: number): string => `${plural(count, 'operation')} on the affected nodes`;
  if (unsuccessful > 0)
    return `${onNodes(unsuccessful)} did not succeed${delayed > 0 ? `, ${delayed} ${were}` : ''}`;
  return delayed > 0 ? `${onNodes(delayed)} ${were}` : 'no operation on the affected nodes failed';
}
