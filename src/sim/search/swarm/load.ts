import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { drawBernoulli, logUniform, pickWeighted } from '../draws.ts';
import type { ClientLoadSettings } from '../scenario.ts';
import { SIMULATED_WORKLOADS } from '../workloads.ts';

/** The approximate total rate: high enough for operations to overlap, and low enough to check. */
const OPERATIONS_PER_SECOND = 50;

/**
 * Draws the client load of a seed.
 *
 * @param fixedWorkload - overrides the drawn workload
 */
export function drawClientLoad(
  random: SeededRandomGenerator,
  fixedWorkload?: string,
): ClientLoadSettings {
  const concurrency = pickWeighted(random, [
    [1, 1],
    [3, random.integer(2, 5)],
    [3, random.integer(6, 12)],
    [1, random.integer(13, 30)],
  ]);
  const isOpen = drawBernoulli(random, 0.5);
  const hasFewValues = drawBernoulli(random, 0.3);
  const registers = random.pick(['register', 'rw-register']);
  const workload = fixedWorkload ?? drawWorkload(registers, random.fork('workload'));
  return {
    workload,
    concurrency,
    // With few distinct values and indeterminate writes, long key histories are expensive to check
    // and prove nothing more.
    keyOps: logUniform(random, 20, hasFewValues ? 100 : 400),
    values: hasFewValues ? random.integer(2, 6) : null,
    settings: {
      readShare: random.pick([0.1, 0.3, 0.5, 0.7, 0.9]),
      keys: logUniform(random, 1, 16),
      ...drawWorkloadSettings(workload, random.fork(`settings of ${workload}`)),
    },
    ratePerSecond: isOpen ? logUniform(random, 25, 2 * OPERATIONS_PER_SECOND) : null,
    thinkNs: isOpen ? 0 : Math.round((concurrency / OPERATIONS_PER_SECOND) * SECOND),
    deadlineNs: logUniform(random, 200 * MILLISECOND, 5 * SECOND),
  };
}

/** Half of the seeds use registers, which are cheapest to check. The rest use other workloads. */
function drawWorkload(registers: string, random: SeededRandomGenerator): string {
  if (drawBernoulli(random, 0.5)) return registers;
  const others = [...SIMULATED_WORKLOADS.keys()].filter(
    (name) => !REGISTER_WORKLOADS.includes(name),
  );
  const drawn = random.pick(others.filter((name) => !SEPARATELY_DRAWN_WORKLOADS.includes(name)));
  const later = random.fork('later');
  return drawBernoulli(later, SEPARATELY_DRAWN_WORKLOADS.length / others.length)
    ? later.pick(SEPARATELY_DRAWN_WORKLOADS)
    : drawn;
}

const REGISTER_WORKLOADS = ['register', 'rw-register'];
/** These newer workloads are drawn separately so that most seeds kept their scenario. */
const SEPARATELY_DRAWN_WORKLOADS = ['bank', 'staleness', 'churn'];

function drawWorkloadSettings(
  workload: string,
  random: SeededRandomGenerator,
): Readonly<Record<string, number>> {
  switch (workload) {
    case 'append':
    case 'set':
      return { elements: logUniform(random, 5, 100) };
    case 'queue':
      return { enqueueShare: random.pick([0.4, 0.5, 0.6]) };
    case 'lock':
      return {
        expiringShare: random.pick([0, 0.3, 0.7, 1]),
        // Leases range from shorter than an election to longer than a fault.
        leaseMs: logUniform(random, 50, 20_000),
      };
    case 'txn':
      return { groupKeys: random.integer(2, 5) };
    case 'bank':
      return { accounts: random.integer(2, 6), balance: logUniform(random, 1, 100) };
    case 'churn':
      return { registers: logUniform(random, 5, 100) };
    default:
      return {};
  }
}
