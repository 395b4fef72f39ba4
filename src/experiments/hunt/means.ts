import { lookUpEffects } from '../../../nemesis/index.ts';
import { leaseTtlNs } from '../../../workloads/lease.ts';
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { nameNodes } from '../../clusters/launch-request.ts';
import { hasCommonData } from '../../contracts/servers.ts';
import { listReplaceableNodes } from '../../harness/faults/goal.ts';
import { assignRoles, listBackendRoles, selectServingNodes } from '../../lib/roles.ts';
import { hasFixedPrimary } from '../../plan/faults/audit-plan.ts';
import type { HuntScenario, ScenarioMeans } from './scenarios/scenario.ts';
import { mayRepairData, type ScheduleLimits } from './schedules.ts';
import type { ClusterChoice, SearchSpace, WorkloadChoice } from './space.ts';
import { countRetainedWrites } from './trial-settings.ts';

/** The choices of the user that limit the scenarios. */
export interface MeansOptions extends Partial<Pick<ScheduleLimits, 'faultDuration'>> {
  readonly space: SearchSpace;
  readonly faultsAtOnce?: number | undefined;
}

function mustNotOverlap({ faults }: ClusterChoice, { faultsAtOnce }: MeansOptions): boolean {
  if (faultsAtOnce !== undefined) return faultsAtOnce === 1;
  return faults.some(({ isRestricted }) => isRestricted);
}

function measureLeaseNs(workloads: readonly WorkloadChoice[]): number | undefined {
  const lease = workloads.find((one) => needsOf(one.workload).needsLeaseTerms);
  if (lease?.promise.leases === undefined) return undefined;
  return leaseTtlNs(lease.load) + lease.promise.leases.toleranceNs;
}

/** @param failsOver - what the trials have shown; see `ScenarioMeans.failsOver` */
export function describeMeans(
  cluster: ClusterChoice,
  options: MeansOptions,
  failsOver: boolean | undefined,
  workloads: readonly WorkloadChoice[] = [],
): ScenarioMeans {
  const { system } = options.space.base;
  const { target, clusterKind } = system;
  const voters = clusterKind.nameNodes?.(cluster.nodes) ?? nameNodes(cluster.nodes, target.servers);
  const roles = assignRoles(target.roles, { nodes: voters });
  const replaceableNodes = listReplaceableNodes({ voters, roles });
  const ofStore =
    target.servers === undefined && clusterKind.startsNodes ? (target.roles ?? []) : [];
  const isTiered =
    target.hasLeader !== true &&
    ofStore.length > 1 &&
    (ofStore.some((one) => one.isFrontend) ||
      selectServingNodes(replaceableNodes, roles).length === 0);
  const mayFailOver = replaceableNodes.length > 0 && target.electionTimeoutNsMax !== undefined;
  const sharesData = target.sharesDataDir === true && voters.length > 1 && hasCommonData(target);
  // An excuse for `kill:one` does not cover `kill:role=NAME`.
  const excusesOne = options.space.workloads
    .flat()
    .some(({ excusingFaults }) => excusingFaults.some((name) => name.endsWith(':one')));
  return {
    leaseNs: measureLeaseNs(workloads),
    ...cluster,
    // A delay of all links would overlap every other fault.
    ...(options.faultsAtOnce === 1 && { delayKind: undefined }),
    replaceableNodes,
    servingNodes: selectServingNodes(voters, roles),
    startsNodes: clusterKind.startsNodes,
    roles: excusesOne ? [] : ofStore,
    isTiered,
    failsOver: (isTiered && !mayFailOver) || sharesData ? false : failsOver,
    hasLeader: target.hasLeader === true,
    hasFixedPrimary: hasFixedPrimary(target),
    mayOverlap: !mustNotOverlap(cluster, options),
    backends: listBackendRoles(target),
    isService: target.servers !== undefined,
    retainedWrites: countRetainedWrites(system),
  };
}

/**
 * Returns why the hunt cannot use a scenario, if it cannot.
 *
 * @param failsOver - see `ScenarioMeans.failsOver`
 */
export function findScenarioObstacle(
  scenario: HuntScenario,
  options: MeansOptions,
  failsOver?: boolean,
): string | undefined {
  const { clusters, workloads } = options.space;
  const missing = clusters.map((cluster) =>
    scenario.findMissingMeans(describeMeans(cluster, options, failsOver, workloads.flat())),
  );
  if (!missing.includes(undefined)) return `needs ${missing[0]}`;
  return options.faultDuration && 'omit --fault-duration';
}

export function dropRepairingFaults(cluster: ClusterChoice): ClusterChoice {
  return { ...cluster, faults: cluster.faults.filter((one) => !mayRepairData(one)) };
}

/** One such fault would excuse the violations in its window, whatever their cause. */
export function dropExcusingFaults(
  cluster: ClusterChoice,
  mix: readonly WorkloadChoice[],
): ClusterChoice {
  const excusing = mix.flatMap(({ excusingFaults }) => excusingFaults);
  const faults = cluster.faults.filter((one) => !wasFaultInjected(excusing, [one]));
  const { delayKind: kind = '' } = cluster;
  const delay = { kind, shape: 'all', effects: lookUpEffects({ kind, shape: 'all' }) };
  return {
    ...cluster,
    faults,
    ...(wasFaultInjected(excusing, [delay]) && { delayKind: undefined }),
  };
}
