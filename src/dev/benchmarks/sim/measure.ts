import { SECOND } from '../../../lib/duration.ts';
import { median } from '../checker/measure.ts';
import { runOnCores } from './cores.ts';
import {
  drawScenario,
  searchSeeds,
  runScenario,
  type Scenario,
} from '../../../sim/search/index.ts';

const OPERATIONS_PER_SECOND = 50;
/** The number of clients must be high enough that slow simulated machines do not limit the rate. */
const CLIENT_COUNT_MIN = 10;

/** The cost of all seeds for one cluster size. */
export interface SimulationSpeedResult {
  readonly nodes: number;
  readonly simulatedSeconds: number;
  readonly cpuSeconds: number;
  readonly simulatedPerCpu: number;
  readonly eventsPerCpu: number;
  readonly eventsPerSimulated: number;
  readonly operationsPerSimulated: number;
}

/** The speedup from a second core, as medians. */
export interface SecondCoreSpeedup {
  /** Simulated seconds per second of wall time, with one thread and with two. */
  readonly one: number;
  readonly two: number;
  readonly gain: number;
  /** Whether the single-thread run was restricted to one core. */
  readonly isRestricted: boolean;
}

/** Draws a scenario from the seed, but with the same operation rate for all seeds. */
function drawFixedRateScenario(seed: string, nodes: number, simTimeNs: number): Scenario {
  const scenario = drawScenario(seed, { nodes, simTimeNs });
  const { load } = scenario;
  return {
    ...scenario,
    load: {
      ...load,
      ratePerSecond: OPERATIONS_PER_SECOND,
      concurrency: Math.max(CLIENT_COUNT_MIN, load.concurrency),
    },
  };
}

/**
 * Runs the seeds sequentially in this thread, with invariants, coverage and checker. Throws on a
 * violation, which would make the cost meaningless.
 */
export async function measureSimulationSpeed(
  nodes: number,
  { seeds, simTimeNs }: { readonly seeds: readonly string[]; readonly simTimeNs: number },
): Promise<SimulationSpeedResult> {
  let simulatedNs = 0;
  let events = 0;
  let operations = 0;
  const before = process.cpuUsage();
  for (const seed of seeds) {
    const result = await runScenario(drawFixedRateScenario(seed, nodes, simTimeNs));
    if (result.violation !== undefined) {
      throw new Error(`${nodes} nodes, seed ${seed}: ${result.violation.sentence}`);
    }
    simulatedNs += result.simulatedNs;
    events += result.events;
    for (const { type } of result.history) if (type === 'invoke') operations += 1;
  }
  // The CPU time includes the compiler and GC threads.
  const { user, system } = process.cpuUsage(before);
  const cpuSeconds = (user + system) / 1e6;
  const simulatedSeconds = simulatedNs / SECOND;
  return {
    nodes,
    simulatedSeconds,
    cpuSeconds,
    simulatedPerCpu: simulatedSeconds / cpuSeconds,
    eventsPerCpu: events / cpuSeconds,
    eventsPerSimulated: events / simulatedSeconds,
    operationsPerSimulated: operations / simulatedSeconds,
  };
}

/**
 * Runs the same seeds with one thread on one core and with two on two, as `gong sim` does,
 * including thread startup.
 */
export async function measureThreadSpeedup(given: {
  readonly nodes: number;
  readonly seeds: readonly string[];
  readonly simTimeNs: number;
  readonly rounds: number;
}): Promise<SecondCoreSpeedup> {
  const { nodes, seeds, simTimeNs, rounds } = given;
  const speed = async (threads: number): Promise<number> => {
    const result = await searchSeeds({ seeds, constraints: { nodes, simTimeNs }, threads });
    return result.simulatedNs / result.wallNs;
  };
  const ones: number[] = [];
  const twos: number[] = [];
  let isRestricted = true;
  for (let round = 0; round < rounds; round++) {
    const first = await runOnCores(1, () => speed(1));
    const second = await runOnCores(2, () => speed(2));
    isRestricted &&= first.isRestricted;
    ones.push(first.value);
    twos.push(second.value);
  }
  const [one, two] = [median(ones), median(twos)];
  return { one, two, gain: two / one, isRestricted };
}
