import { SECOND } from '../../../lib/duration.ts';
import { makeRandom, type Random } from '../../../lib/prng.ts';
import { livenessBounds } from '../../liveness/liveness.ts';
import { chance, weighted } from '../draws.ts';
import type { Scenario } from '../scenario.ts';
import { drawFaults } from './faults.ts';
import { drawLeases } from './leases.ts';
import { drawLoad } from './load.ts';
import { drawSpares } from './membership.ts';
import { drawProfile } from './profile.ts';

/** What is not left to the seed. */
export interface Constraints {
  /** For how long clients and faults go on. Default 60 s. */
  readonly simTimeNs?: number | undefined;
  /** 1 to 7. */
  readonly nodes?: number | undefined;
  /** Name of one. */
  readonly workload?: string | undefined;
  /** Nodes beside the members everywhere, which come and go. */
  readonly changesMembers?: boolean | undefined;
  /** `raft.electionTimeout` is much shorter at nodes that are started again, everywhere. */
  readonly changesTimeout?: boolean | undefined;
  /** Logs hold a few entries only, everywhere: whoever was away for a moment is sent a snapshot. */
  readonly compactsOften?: boolean | undefined;
  /** Messages take long everywhere, and disks do not. */
  readonly isFar?: boolean | undefined;
  /** Logs are bounded by bytes, and clients write long values, everywhere. */
  readonly boundsLog?: boolean | undefined;
  /** `raft.fsync` is `interval` or `never` everywhere. */
  readonly syncsLazily?: boolean | undefined;
  /** Names of sorts of faults that come everywhere, whatever else does. */
  readonly faults?: readonly string[] | undefined;
  /** Leases everywhere, on clocks that are as wrong as nodes are told. */
  readonly readsByLease?: boolean | undefined;
  /** Leases everywhere, on clocks that are more wrong than nodes believe: what must be caught. */
  readonly driftsBeyondBound?: boolean | undefined;
}

const SIM_TIME_NS = 60 * SECOND;
/** What calm is for in most seeds: elections may split, processes must start. */
const CALM_ELECTIONS = 12;
/** Entries in a log for each second of a run, at most about. */
const ENTRIES_PER_SECOND = 50;

/**
 * Draws a scenario: each seed has its own mix of cluster size, machines, tunables, workload and faults,
 * so that rare combinations appear (swarm testing, Groce et al. 2012). The same seed and constraints
 * give the same scenario.
 */
export function drawScenario(seed: string, constraints: Constraints = {}): Scenario {
  const random = makeRandom(seed).fork('swarm');
  const durationNs = constraints.simTimeNs ?? SIM_TIME_NS;
  const drawn = weighted(random.fork('nodes'), [
    [1, 1],
    [1, 2],
    [9, 3],
    [1, 4],
    [9, 5],
    [1, 6],
    [2, 7],
  ]);
  const nodes = constraints.nodes ?? drawn;
  const leases = drawLeases(random.fork('leases'), constraints);
  const { changesTimeout, compactsOften } = constraints;
  const profile = leases.on(
    drawProfile(random.fork('profile'), { ...constraints, ...leases.drift }),
  );
  const spares = drawSpares(random.fork('membership'), nodes, constraints.changesMembers);
  const electionNs = profile.node.electionTimeout.maxNs;
  const calmNs = drawCalm(random.fork('calm'), { profile, nodes, durationNs });
  return {
    seed,
    nodes,
    ...(spares === undefined ? {} : { spares }),
    durationNs,
    profile,
    load: leases.load(drawLoad(random.fork('load'), constraints.workload ?? leases.workload)),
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
        asked: constraints.faults,
      },
      random.fork('faults'),
    ),
  };
}

/** Long enough to get on as a rule; in every third seed so long that liveness may be asked for in it. */
function drawCalm(
  random: Random,
  { profile, nodes, durationNs }: Pick<Scenario, 'profile' | 'nodes' | 'durationNs'>,
): number {
  const entries = Math.ceil((durationNs / SECOND) * ENTRIES_PER_SECOND);
  const { leaderNs, progressNs } = livenessBounds({ profile, nodes, entries });
  if (chance(random, 1 / 3)) return leaderNs + progressNs;
  return CALM_ELECTIONS * profile.node.electionTimeout.maxNs + profile.restartNs.maxNs + SECOND;
}
