import type { Permission } from '../../contracts/allowance.ts';
import { WEAKNESS_CONDITIONS } from '../../contracts/anomaly.ts';
import { crashesVictimsAtOnce } from '../../contracts/fault-effects.ts';
import type { RunEvidence } from '../anomalies/classify.ts';
import { type Interval, listFaults } from '../anomalies/conditions.ts';
import { wasFaultInjected } from '../anomalies/excuses.ts';
import { STEP_DOWN_GRACE_NS } from '../anomalies/leader-kills.ts';
import type { LossWindow } from './weakening.ts';

/** Returns a window for each event of the run with which the excuse allows a loss. */
export function findLossWindows(excuse: Permission, run: RunEvidence): readonly LossWindow[] {
  const { disturbances } = run.conditions;
  const nodes = new Set(run.events.flatMap((one) => (one.type === 'status' ? one.node : [])));
  const isAlone = nodes.size === 1 && run.faults.every((one) => crashesVictimsAtOnce(one.effects));
  const graceNs = isAlone && excuse.needs !== 'eviction' ? 0 : STEP_DOWN_GRACE_NS;
  const roundsNs = [run.finalReadsNs, ...run.auditRoundsNs];
  return listLossEvents(excuse, run).map(([eventNs, toNs]) => {
    const recoveredNs = disturbances.reduce(
      (endNs, [from, to]) => (from <= endNs ? Math.max(endNs, to + graceNs) : endNs),
      toNs + graceNs,
    );
    return {
      startNs: findStartNs(eventNs, excuse.windowNs ?? Infinity, disturbances),
      eventNs,
      // SAFETY: with weakened final reads, the check would not see an earlier loss.
      endNs: Math.min(recoveredNs, ...roundsNs.filter((startNs) => startNs > eventNs)),
    };
  });
}

export function listLossEvents(excuse: Permission, run: RunEvidence): readonly Interval[] {
  const { faults, needs, needsOldLeader = false } = excuse;
  const named = listFaults(
    run.events.filter((one) => one.type !== 'inject' || wasFaultInjected(faults, [one])),
  );
  if (needs === undefined && faults !== undefined) return named;
  return (needs === undefined ? WEAKNESS_CONDITIONS : [needs])
    .flatMap((condition) => run.conditions.listEvents(condition))
    .filter(
      ([invokeTime, returnTime]) =>
        (faults === undefined || named.some(([fromNs]) => fromNs <= returnTime)) &&
        !(needsOldLeader && run.followsLeaderKill({ invokeTime, returnTime })),
    );
}

/** A disturbed store may neither sync nor replicate, so only the undisturbed time counts. */
function findStartNs(eventNs: number, windowNs: number, disturbances: readonly Interval[]): number {
  let [atNs, leftNs] = [eventNs, windowNs];
  for (const [fromNs, toNs] of disturbances.toSorted(([, a], [, b]) => b - a)) {
    if (fromNs >= atNs) continue;
    const quietNs = Math.max(0, atNs - toNs);
    if (quietNs > leftNs) break;
    [atNs, leftNs] = [fromNs, leftNs - quietNs];
  }
  return atNs - leftNs;
}
