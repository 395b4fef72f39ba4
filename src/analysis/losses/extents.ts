import { type Allowance, needsEvent, type Permission } from '../../contracts/allowance.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import { STEP_DOWN_GRACE_NS } from '../anomalies/leader-kills.ts';
import type { AllowedFlaws, Extent } from './weakening.ts';
import { listLossEvents } from './windows.ts';

/** Translates the selectors of the permissions into the operations of this run that they concern. */
export function locateFlaws(allowance: Allowance, run: RunEvidence): AllowedFlaws {
  const locate = (permissions: readonly Permission[]): readonly Extent[] =>
    permissions.flatMap((one) => listExtents(one, run));
  return {
    stale: allowance.stale
      .filter(isLagPermission)
      .flatMap((one) => listExtents(one, run).map((extent) => ({ ...extent, f: one.f }))),
    // A loss that needs an event has windows instead.
    lost: locate(allowance.lost.filter((one) => !needsEvent(one))),
    repeated: locate(allowance.repeated),
    appliedDespiteFailure: locate(allowance.appliedDespiteFailure),
    outages: allowance.appliedDespiteFailure.length > 0 ? listOutages(run) : [],
    finalRoundsNs: [run.finalReadsNs, ...run.auditRoundsNs],
  };
}

/**
 * `needs` relates a read to the write that it has missed, which no weakening of the read alone can
 * express. The classification finds that write, so such stale reads are excused by their kind.
 */
export function isLagPermission({ allows, needs }: Permission): boolean {
  return allows?.includes('stale-read') === true && needs === undefined;
}

/** Lists the times from the first to the last probe that a node has left unanswered between its kill and its restart. */
function listOutages({ events }: RunEvidence): AllowedFlaws['outages'] {
  const killed = new Map<string, number | undefined>();
  const restartsNs = new Map<string, number>();
  const healsNs = new Map(
    events.flatMap((one) =>
      one.type === 'fault' && one.outcome === 'injected'
        ? [[one.fault, one.healedNs] as const]
        : [],
    ),
  );
  return events.flatMap((one) => {
    if (one.type === 'inject' && one.effects.includes('may-restart-node'))
      for (const node of one.victims) {
        killed.set(node, undefined);
        restartsNs.set(node, healsNs.get(one.fault) ?? Infinity);
      }
    if (one.type === 'status' && killed.get(one.node) !== undefined) killed.delete(one.node);
    if (one.type !== 'unreachable' || !killed.has(one.node)) return [];
    const { node, time } = one;
    // A restarted node may be only paused or cut off, and so still apply its requests.
    if (time > (restartsNs.get(node) ?? Infinity)) return [];
    const fromNs = killed.get(node) ?? time;
    killed.set(node, time);
    return { node, key: undefined, fromNs, toNs: time };
  });
}

function listExtents(permission: Permission, run: RunEvidence): readonly Extent[] {
  const { key, needs } = permission;
  if (!needsEvent(permission)) return [{ key, fromNs: -Infinity, toNs: Infinity }];
  return listLossEvents(permission, run).map(([fromNs, toNs]) => ({
    key,
    fromNs,
    toNs: needs === undefined ? Infinity : toNs + STEP_DOWN_GRACE_NS,
  }));
}
