import { SECOND } from '../../../lib/duration.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { deriveRecoveryBounds } from '../../liveness/liveness.ts';
import { drawBernoulli, pickWeighted } from '../draws.ts';
import type { Scenario } from '../scenario.ts';
import { drawFaults } from './faults.ts';
import { drawLeaseSettings } from './leases.ts';
import { drawClientLoad } from './load.ts';
import { drawSpareNodeCount } from './membership.ts';
import { drawProfile } from './profile.ts';
import type { ScenarioConstraints } from './parameters.ts';

const DEFAULT_SIM_DURATION_NS = 60 * SECOND;
/** The typical fault-free interval in election timeouts, allowing for split votes. */
const FAULT_FREE_ELECTION_TIMEOUTS = 12;
/** A rough upper estimate of the log growth. */
const ESTIMATED_LOG_ENTRIES_PER_SECOND = 50;

/**
 * Draws a scenario. Each seed has its own mix of cluster size, machines, settings, workload and
 * faults, so that rare combinations occur (swarm testing, Groce et al. 2012). The same seed and
 * constraints always give the same scenario.
 */
export function drawScenario(seed: string, constraints: ScenarioConstraints = {}): Scenario {
  const random = makeRandom(seed).fork('swarm');
  const durationNs = constraints.simTimeNs ?? DEFAULT_SIM_DURATION_NS;
  const drawn = pickWeighted(random.fork('nodes'), [
    [1, 1],
    [1, 2],
    [9, 3],
    [1, 4],
    [9, 5],
    [1, 6],
    [2, 7],
  ]);
  const nodes = constraints.nodes ?? drawn;
  const leases = drawLeaseSettings(random.fork('leases'), constraints);
  const { changesTimeout, compactsOften } = constraints;
  const profile = leases.on(
    drawProfile(random.fork('profile'), { ...constraints, ...leases.drift }),
  );
  const spares = drawSpareNodeCount(random.fork('membership'), nodes, constraints.changesMembers);
  const electionNs = profile.node.electionTimeout.maxNs;
  const calmNs = drawFaultFreeDurationNs(random.fork('calm'), { profile, nodes, durationNs });
  return {
    seed,
    nodes,
    ...(spares === undefined ? {} : { spares }),
    durationNs,
    profile,
    load: leases.load(drawClientLoad(random.fork('load'), constraints.workload ?? leases.workload)),
    faults: drawFaults(
      {
        nodes,
        durationNs,
        electionNs,
        calmNs,
        changesMembers: spares !== undefined,
        changesTimeout: changesTimeout === true,
        compactsOften: compactsOften === true,
        clocks: leases.clocks,
        writesLongValues: profile.node.snapshots?.thresholdBytes !== undefined,
        requiredFamilies: constraints.faults,
      },
      random.fork('faults'),
    ),
  };
}

/**
 * Draws the length of fault-free intervals: usually enough for progress, and in a third of the
 * seeds enough for a liveness check.
 */
function drawFaultFreeDurationNs(
  random: SeededRandomGenerator,
  { profile, nodes, durationNs }: Pick<Scenario, 'profile' | 'nodes' | 'durationNs'>,
): number {
  const entries = Math.ceil((durationNs / SECOND) * ESTIMATED_LOG_ENTRIES_PER_SECOND);
  const { leaderNs, progressNs } = deriveRecoveryBounds({ profile, nodes, entries });
  if (drawBernoulli(random, 1 / 3)) return leaderNs + progressNs;
  return (
    FAULT_FREE_ELECTION_TIMEOUTS * profile.node.electionTimeout.maxNs +
    profile.restartNs.maxNs +
    SECOND
  );
}
