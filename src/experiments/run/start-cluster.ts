import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { withDataCorruption } from '../../clusters/damage.ts';
import { FaultScriptRunner, withFaultScripts } from '../../clusters/endpoints/hooks.ts';
import { extendCluster } from '../../clusters/extend-cluster.ts';
import { withRestarts } from '../../clusters/restarts.ts';
import { withRoleLinks } from '../../clusters/role-links.ts';
import { withAdminOperations } from '../../clusters/admin-operations.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { listEffects } from '../../contracts/fault-effects.ts';
import type { Nemesis, PlannedFault } from '../../contracts/nemesis.ts';
import { findShape } from '../../harness/faults/selection.ts';
import { assignRoles, CLIENTS_ROLE } from '../../lib/roles.ts';
import type { LaunchContext } from '../../plan/cluster-kinds/kind.ts';
import { mayEraseNodes } from '../../plan/user-code/custom-controls.ts';
import { refuseDataLoss } from '../guards/data-loss.ts';
import { withInstanceRestarts } from '../../clusters/service/instance-restarter.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import type { FaultPlan } from '../../plan/faults/fault-plan.ts';

export interface StartClusterOptions extends Omit<LaunchContext, 'faults' | 'uses'> {
  readonly plan: RunPlan;
  /** Adds a note to the result of the run. */
  readonly recordNote: (text: string) => void;
}

/** Starts or connects to the cluster, and attaches the fault scripts of the plan. */
export async function startCluster(options: StartClusterOptions): Promise<Cluster> {
  const { plan, paths, clock, signal, print } = options;
  const { system, audit, seed } = plan;
  const [{ target, clusterKind }, { nemeses, scripts }] = [system, plan.faults];
  // The first probe of a target may create its table or its streams.
  await refuseDataLoss(plan, signal, print);
  await prepareVersions(plan, signal, print);
  const planned = [...plan.faults.planned, audit?.isolation ?? [], audit?.restart ?? []].flat();
  const faults = planned.flatMap(({ kind }) => nemeses.get(kind) ?? []);
  const uses = new Set(faults.map(({ requires }) => requires));
  const absorbing = [...new Set(faults)].filter((one) => one.absorbExit !== undefined);
  // A custom fault may cut links.
  if (absorbing.length > 0) uses.add('links');
  if (absorbing.some(({ effects }) => mayEraseNodes(effects))) uses.add('wipe');
  const parts = { target, clock, signal };
  const started = await clusterKind.launch({ ...options, faults, uses });
  const launched =
    faults.length === 0 ? started : withInstanceRestarts(started, { ...parts, print });
  const proxiesClients =
    launched.clients === undefined &&
    clusterKind.serviceRoles?.includes(CLIENTS_ROLE) !== true &&
    plan.faults.planned.some((one) => disturbsClients(nemeses, one));
  const linked = await withRoleLinks(launched, assignRoles(target.roles, launched), proxiesClients);
  const baseCluster =
    absorbing.length === 0 ? linked : withoutAbsorbedExits(linked, absorbing, options);
  const cluster = clusterKind.startsNodes
    ? withRestarts(withAdminOperations(withDataCorruption(baseCluster, parts), parts), parts)
    : baseCluster;
  if (scripts.length === 0) return cluster;
  try {
    mkdirSync(paths.logsDir, { recursive: true });
    const hooks = await FaultScriptRunner.startWithWatchdog({
      scripts,
      cluster,
      seed,
      limitNs: system.hookTimeoutNs,
      logFile: path.join(paths.logsDir, 'hooks.log'),
      clock,
      signal,
    });
    return withFaultScripts(cluster, hooks);
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

function disturbsClients(nemeses: FaultPlan['nemeses'], { kind, shape }: PlannedFault): boolean {
  const nemesis = nemeses.get(kind);
  const effects = nemesis && listEffects(nemesis, findShape(nemesis, shape));
  return effects?.includes('disturbs-clients') === true;
}

function withoutAbsorbedExits(
  cluster: Cluster,
  nemeses: readonly Nemesis[],
  { recordNote }: StartClusterOptions,
): Cluster {
  return extendCluster(cluster, {
    onUnexpectedExit: (listener) =>
      cluster.onUnexpectedExit((exit) => {
        // Gong already restarts an instance whose exit an outage explains.
        const cause =
          exit.explainedBy === undefined
            ? nemeses.find((one) => one.absorbExit?.(exit.node))
            : undefined;
        if (cause === undefined) listener(exit);
        else
          recordNote(
            `note: ${exit.node} exited during the fault ${cause.kind}, which may end nodes`,
          );
      }),
  });
}

/** Fetches or builds both versions of an upgrade. */
export async function prepareVersions(
  { system: { target }, faults: { versions } }: RunPlan,
  signal: AbortSignal,
  print: (text: string) => void,
): Promise<void> {
  for (const version of versions === undefined ? [] : [versions.older, versions.newer]) {
    await target.versions?.prepare?.(version, { signal, onProgress: (line) => print(`${line}\n`) });
  }
}
