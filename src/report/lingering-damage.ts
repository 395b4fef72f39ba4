import type { FaultRecord } from '../contracts/fault-record.ts';
import { formatTimeSinceStart } from '../lib/duration.ts';

/** Names the nodes whose exemption for damaged files has lasted until the end of the run. */
export function describeLingeringDamage(faults: readonly FaultRecord[]): readonly string[] {
  const sinceNs = new Map<string, number>();
  for (const { disks = [], startedNs } of faults.filter((one) => one.outcome === 'injected')) {
    for (const { node, mayLinger, intactNs } of disks.filter((one) => one.type === 'damage')) {
      if (mayLinger === true && intactNs === undefined && !sinceNs.has(node))
        sinceNs.set(node, startedNs);
    }
  }
  return Array.from(
    sinceNs,
    ([node, ns]) =>
      `${node} may have kept its damage from ${formatTimeSinceStart(ns)} on, so its exits and its progress were not checked`,
  );
}
