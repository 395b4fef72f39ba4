import { createHash } from 'node:crypto';
import type { SuiteConfig } from './config/config.ts';
import {
  type Combination,
  isReferenceTarget,
  listSuiteTargets,
  stringifyOptions,
  type SimulatedRunsAndSeeds,
} from './combinations.ts';

/** A small budget lowers this, down to the minimum. */
const SIMULATED_S_PER_SEED = 60;
const SIMULATED_S_PER_SEED_MIN = 10;
/** The limit keeps a simulated run about as short as a real run. */
const SEEDS_PER_RUN_MAX = 10;
/** The speed of the simulator on a slow machine. */
const SIMULATED_S_PER_REAL_S = 40;
/** The number of seeds for a self-test. The first few usually detect the planted bug. */
export const SELF_TEST_SEED_COUNT = 100;

/**
 * Returns one simulated combination per workload, if the suite includes the reference node.
 *
 * @param amountS - the total simulated time of all combinations
 * @param known - the workloads that can be simulated
 */
export function simulatedCombinations(
  suite: SuiteConfig,
  amountS: number,
  known: readonly string[],
): readonly Combination[] {
  const raft = findReferenceTarget(suite);
  if (raft === undefined || amountS === 0) return [];
  const workloads = known.filter((name) => suite.workloads?.includes(name) ?? true);
  const shareS = Math.round(amountS / workloads.length);
  const seedS = Math.max(SIMULATED_S_PER_SEED_MIN, Math.min(SIMULATED_S_PER_SEED, shareS));
  const seeds = Math.max(1, Math.round(shareS / SIMULATED_S_PER_SEED));
  const runs = Math.ceil(seeds / SEEDS_PER_RUN_MAX);
  const { name } = raft;
  return workloads.map((workload) => ({
    id: `${name} ${workload} simulated`,
    target: `${name} simulated`,
    options: { simTime: `${seedS}s`, workload },
    simulated: { runs, seedsPerRun: Math.ceil(seeds / runs) },
  }));
}

/** Returns true if the suite requests simulated time but has no target that can be simulated. */
export function lacksSimulatedTarget(suite: SuiteConfig): boolean {
  const isRequested = typeof suite.simulated === 'string';
  return isRequested && findReferenceTarget(suite) === undefined;
}

function findReferenceTarget(suite: SuiteConfig) {
  return listSuiteTargets(suite).find(({ target, options }) =>
    isReferenceTarget({ ...stringifyOptions({ ...suite.options, ...options }), target }),
  );
}

/**
 * Returns one `--seeds` range per run of a simulated combination. The ranges depend only on the
 * arguments, so shards together search the same seeds as a single machine.
 *
 * @param night - the base seed, which is the same on all machines
 */
export function seedRanges({ id, simulated }: Combination, night: string): readonly string[] {
  if (simulated === undefined) return [];
  const { runs, seedsPerRun } = simulated;
  const first = hashToNumber(`${night} ${id}`);
  return Array.from({ length: runs }, (_, run) =>
    formatSeedRange(first + run * seedsPerRun, seedsPerRun),
  );
}

export function selfTestSeedRange(seed: string): string {
  return formatSeedRange(hashToNumber(seed), SELF_TEST_SEED_COUNT);
}

function formatSeedRange(first: number, count: number): string {
  return `${first}..${first + count - 1}`;
}

/** Hashes text to a number of at most 12 digits; `--seeds` accepts 15. */
function hashToNumber(text: string): number {
  return Number.parseInt(createHash('sha256').update(text).digest('hex').slice(0, 9), 16) + 1;
}

export function estimateSimulationSeconds({ seedsPerRun }: SimulatedRunsAndSeeds): number {
  return Math.ceil((seedsPerRun * SIMULATED_S_PER_SEED) / SIMULATED_S_PER_REAL_S) + 2;
}
