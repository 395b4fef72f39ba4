import type { InstantForm } from '../../../checker/index.ts';
import { evidence } from '../../../nemesis/index.ts';
import { formatInstant } from '../../lib/duration.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { FaultWindow } from '../../results/verdict.ts';

/** One line: which fault, on whom, when, and the evidence that it bit. */
export function describeFault(fault: FaultRecord): string {
  const name = `fault ${fault.fault + 1}  ${fault.kind}:${fault.shape}`;
  if (fault.outcome === 'skipped') return `${name}  not injected: the run ended before`;
  if (fault.outcome === 'unresolved') {
    const why = fault.voters === undefined ? 'no leader was known' : 'too few voted';
    return `${name}  not injected: ${why}`;
  }
  const { election, victimOperations } = fault;
  const { fail, info, delayed = 0 } = victimOperations;
  const seen = [
    `${fail + info} of its operations did not succeed`,
    delayed > 0 ? `${delayed} had to wait for it` : undefined,
    ...fault.required.flatMap((name) => evidence.get(name)?.seen?.(fault) ?? []),
    election === null
      ? undefined
      : `${election.node} took over in term ${election.term} (was ${election.termBefore})`,
    ...fault.processes
      .filter(({ pidBefore, pidAfter }) => pidBefore !== pidAfter)
      .map(
        ({ node, pidBefore, pidAfter }) => `${node} came back, pid ${pidBefore} then ${pidAfter}`,
      ),
  ].filter((part) => part !== undefined);
  return (
    `${name} ${onVictims(fault.victims)}  ${formatInstant(fault.startedNs)} to ` +
    `${formatInstant(fault.healedNs)}: ${seen.join(', ')}`
  );
}

/** ` on n1, n2`; empty when nobody knows whom it hits: a script's own business. */
export function onVictims(victims: readonly string[]): string {
  return victims.length === 0 ? '' : ` on ${victims.join(', ')}`;
}

/** `partition:leader-minority of n1, n5, 13.848 s to 17.710 s`. */
export function describeFaultInForce(
  { kind, shape, victims, startTime, healTime, lines }: FaultWindow,
  form?: InstantForm,
): string {
  const name = shape === null ? kind : `${kind}:${shape}`;
  const of = victims.length === 0 ? '' : ` of ${victims.join(', ')}`;
  const [start, heal] = lines === undefined ? [startTime, healTime] : [lines.start, lines.heal];
  const format = (at: number): string =>
    lines === undefined ? formatInstant(at, form) : `line ${at}`;
  return `${name}${of}, ${format(start)} to ${heal === null ? 'the end' : format(heal)}`;
}

/** All that were in force, or that there was none. */
export function describeFaultsInForce(faults: readonly FaultWindow[]): string {
  return faults.length === 0
    ? 'no fault was in force'
    : `during ${faults.map((fault) => describeFaultInForce(fault)).join(' and ')}`;
}
