import { workloads } from '../../../workloads/index.ts';
import type { Client, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Workload } from '../../contracts/workload.ts';
import { runGeneratorOnClients } from '../../harness/interpreter/interpreter.ts';
import {
  createClosedLoopPacer,
  createOpenLoopPacer,
  type OperationPacer,
} from '../../harness/interpreter/pace.ts';
import type { ClientDependencies } from '../../harness/interpreter/ports.ts';
import { defined } from '../../lib/assert.ts';
import type { ClientWorkloadOptions } from '../client.ts';
import type { SimCluster } from '../cluster.ts';
import type { Simulation } from '../simulation.ts';
import type { ClientLoadSettings, ScheduledOperation } from './scenario.ts';
import { LogicalClient } from '../../harness/interpreter/logical-client.ts';

export interface RunningClientsHandle {
  /** Resolves to the first unused process id once all clients have stopped. */
  readonly working: Promise<number>;
  readonly finalReads: () => readonly Invocation[];
}

export function clientOptionsFor(load: ClientLoadSettings): ClientWorkloadOptions {
  const { model, inSessions = false } = requireWorkload(load);
  const { leaseShare = 0 } = load;
  return { model, inSessions, leaseShare };
}

function requireWorkload({ workload }: ClientLoadSettings): Workload {
  return defined(workloads.get(workload), `there is no workload ${workload}`);
}

interface StartClientsOptions {
  readonly sim: Simulation;
  readonly cluster: SimCluster;
  readonly ports: ClientDependencies;
  /** No operation starts after this signal. Pending ones are awaited. */
  readonly ended: AbortSignal;
}

export function startClients(
  load: ClientLoadSettings,
  options: StartClientsOptions,
): RunningClientsHandle {
  const { sim, cluster, ports, ended } = options;
  const workload = requireWorkload(load);
  const { operations } = load;
  if (operations !== undefined) {
    const kind = clientOptionsFor(load);
    const runs = operations.map((one, process) =>
      runScriptedOperation(one, process, kind, options),
    );
    const keys = new Set(operations.flatMap(({ key }) => key ?? []));
    return {
      working: Promise.all(runs).then(() => operations.length),
      finalReads: () => [...keys].flatMap((key) => workload.finalReadsFor(key)),
    };
  }
  const generator = workload.generator(
    {
      keyOps: load.keyOps,
      concurrency: load.concurrency,
      values: load.values ?? undefined,
      settings: load.settings,
    },
    sim.forkRandom('workload'),
  );
  const working = runGeneratorOnClients({
    ...ports,
    generator,
    pace: makeRequestPacer(sim, load),
    nodes: cluster.nodes,
    concurrency: load.concurrency,
    signal: ended,
  });
  return { working, finalReads: () => generator.finalReads() };
}

function makeRequestPacer(
  sim: Simulation,
  { ratePerSecond, thinkNs = 0 }: ClientLoadSettings,
): OperationPacer {
  if (ratePerSecond !== null) return createOpenLoopPacer(sim, ratePerSecond);
  if (thinkNs === 0) return createClosedLoopPacer();
  const random = sim.forkRandom('thinking');
  return {
    ...createClosedLoopPacer(),
    async waitForNextStart(signal) {
      await sim.sleep(random.integer(0, 2 * thinkNs), signal);
      return undefined;
    },
  };
}

/** Runs an operation on its own client, so that removing it shifts none of the others. */
async function runScriptedOperation(
  { atNs, node, f, key, value }: ScheduledOperation,
  process: number,
  kind: ClientWorkloadOptions,
  { cluster, ports, ended }: StartClientsOptions,
): Promise<void> {
  await ports.clock.sleep(atNs, ended);
  if (ended.aborted) return;
  const { node: id } = cluster.node(node);
  // The send time identifies the client's PRNG stream independently of other operations.
  const connect = (to: NodeId): Client => cluster.connect(to, `at/${atNs}`, kind);
  await using client = new LogicalClient({ ...ports, connect }, () => id, process, 1);
  await client.perform({ f, ...(key === undefined ? {} : { key }), value });
}
