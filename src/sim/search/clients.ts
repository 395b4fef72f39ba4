import { workloads } from '../../../workloads/index.ts';
import type { Client, Invocation } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { Workload } from '../../contracts/workload.ts';
import { interpret } from '../../harness/interpreter/interpreter.ts';
import { closedLoop, openLoop, type Pace } from '../../harness/interpreter/pace.ts';
import type { ClientPorts } from '../../harness/interpreter/ports.ts';
import { defined } from '../../lib/assert.ts';
import type { Random } from '../../lib/prng.ts';
import type { ClientBehaviour } from '../client.ts';
import type { SimCluster } from '../cluster.ts';
import type { Simulation } from '../simulation.ts';
import type { ScenarioLoad, ScheduledOperation } from './scenario.ts';
import { LogicalClient } from '../../harness/interpreter/logical-client.ts';

/** The running clients of a simulation. */
export interface RunningClients {
  /** Resolves to the first unused process id once all clients have stopped. */
  readonly working: Promise<number>;
  readonly finalReads: () => readonly Invocation[];
}

export function clientOptionsFor(load: ScenarioLoad): ClientBehaviour {
  const { model, inSessions = false } = workloadOf(load);
  const { leaseShare = 0 } = load;
  return { model, inSessions, leaseShare };
}

function workloadOf({ workload }: ScenarioLoad): Workload {
  return defined(workloads.get(workload), `workload ${workload} exists`);
}

/** Starts the clients of a scenario. They run until `ended` is aborted. */
export function startClients(
  load: ScenarioLoad,
  options: {
    readonly sim: Simulation;
    readonly cluster: SimCluster;
    readonly ports: ClientPorts;
    readonly ended: AbortSignal;
  },
): RunningClients {
  const { sim, cluster, ports, ended } = options;
  const workload = workloadOf(load);
  if (load.operations !== undefined) {
    const kind = clientOptionsFor(load);
    const connect = (node: NodeId, atNs: number): Client =>
      cluster.connect(node, `at/${atNs}`, kind);
    return performScript(load.operations, {
      ...ports,
      connect,
      nodes: cluster.nodes,
      lookAt: workload.finalReadsFor,
      ended,
    });
  }
  const generator = workload.generator(
    {
      keyOps: load.keyOps,
      concurrency: load.concurrency,
      values: load.values ?? undefined,
      settings: load.settings,
    },
    sim.random('workload'),
  );
  const working = interpret({
    ...ports,
    generator,
    pace: makeRequestPacer(sim, load),
    nodes: cluster.nodes,
    concurrency: load.concurrency,
    signal: ended,
  });
  return { working, finalReads: () => generator.finalReads() };
}

function makeRequestPacer(sim: Simulation, { ratePerSecond, thinkNs = 0 }: ScenarioLoad): Pace {
  if (ratePerSecond !== null) return openLoop(sim, ratePerSecond);
  return thinkNs === 0
    ? closedLoop()
    : closedLoopWithThinkTime(sim, thinkNs, sim.random('thinking'));
}

/** Returns a closed-loop pace with a random think time of up to twice `meanNs`. */
function closedLoopWithThinkTime(sim: Simulation, meanNs: number, random: Random): Pace {
  return {
    ...closedLoop(),
    async turn(signal) {
      await sim.sleep(random.integer(0, 2 * meanNs), signal);
      return undefined;
    },
  };
}

interface ScriptOptions extends Omit<ClientPorts, 'connect'> {
  /**
   * @param atNs - the operation's send time, which identifies the client independently of other
   *   operations
   */
  readonly connect: (node: NodeId, atNs: number) => Client;
  readonly nodes: readonly NodeId[];
  /** See `Workload.lookAt`. */
  readonly lookAt: (key: string) => readonly Invocation[];
  /** No operation starts after this signal. Pending ones are awaited. */
  readonly ended: AbortSignal;
}

/** Runs each operation on its own client, so that removing one shifts none of the others. */
function performScript(
  operations: readonly ScheduledOperation[],
  options: ScriptOptions,
): RunningClients {
  const working = Promise.all(
    operations.map((operation, process) => perform(operation, process, options)),
  );
  const keys = new Set(operations.flatMap(({ key }) => key ?? []));
  return {
    working: working.then(() => operations.length),
    finalReads: () => [...keys].flatMap(options.lookAt),
  };
}

async function perform(
  { atNs, node: name, f, key, value }: ScheduledOperation,
  process: number,
  { connect, nodes, ended, ...ports }: ScriptOptions,
): Promise<void> {
  await ports.clock.sleep(atNs, ended);
  if (ended.aborted) return;
  const node = defined(
    nodes.find((one) => one === name),
    `node ${name} exists`,
  );
  await using client = new LogicalClient(
    { ...ports, connect: (to) => connect(to, atNs) },
    () => node,
    process,
    1,
  );
  await client.perform({ f, ...(key === undefined ? {} : { key }), value });
}
