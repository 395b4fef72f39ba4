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
import type { RunConfig } from '../../plan/run-config.ts';
import { withInstanceRestarts } from '../../clusters/service/instance-restarter.ts';

export interface StartClusterOptions extends Omit<LaunchContext, 'faults' | 'uses'> {
  readonly config: RunConfig;
  /** Adds a note to the result of the run. */
  readonly recordNote: (text: string) => void;
}

/** Starts or connects to the cluster, and attaches the fault scripts of the plan. */
export async function startCluster(options: StartClusterOptions): Promise<Cluster> {
  const { config, paths, clock, signal, print } = options;
  const { target, clusterKind, plan, audit, nemeses } = config;
  // The first probe of a target may create its table or its streams.
  await refuseDataLoss(config, signal, print);
  await prepareVersions(config, signal, print);
  const planned = [...plan, audit?.isolation ?? [], audit?.restart ?? []].flat();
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
    clusterKind.serviceRoles?.includes(CLIENTS_ROLE) !== true &&
    plan.some((one) => disturbsClients(nemeses, one));
  const linked = await withRoleLinks(launched, assignRoles(target.roles, launched), proxiesClients);
  const baseCluster =
    absorbing.length === 0 ? linked : withoutAbsorbedExits(linked, absorbing, options);
  const cluster = clusterKind.startsNodes
    ? withRestarts(withAdminOperations(withDataCorruption(baseCluster, parts), parts), parts)
    : baseCluster;
  if (config.scripts.length === 0) return cluster;
  try {
    mkdirSync(paths.logsDir, { recursive: true });
    const hooks = await FaultScriptRunner.startWithWatchdog({
      scripts: config.scripts,
      cluster,
      seed: config.seed,
      limitNs: config.hookTimeoutNs,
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

function disturbsClients(nemeses: RunConfig['nemeses'], { kind, shape }: PlannedFault): boolean {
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
  { target, versions }: RunConfig,
  signal: AbortSignal,
  print: (text: string) => void,
): Promise<void> {
  for (const version of versions === undefined ? [] : [versions.older, versions.newer]) {
    await target.versions?.prepare?.(version, { signal, onProgress: (line) => print(`${line}\n`) });
  }
}
