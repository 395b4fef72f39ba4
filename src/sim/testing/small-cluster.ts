import { PAPER_RULES, type RaftSafetyRules } from '../../raft/core/rules.ts';
import type { Disk } from '../../raft/driver/ports.ts';
import { SimCluster } from '../cluster.ts';
import type { EnvironmentEvent, SimObserver } from '../observer.ts';
import type { SimProfile } from '../profile.ts';
import { Simulation } from '../simulation.ts';
import { TEST_PROFILE } from './test-profile.ts';

/** A test profile with small segments, so that the WAL rotates often. */
export const SMALL_SEGMENT_PROFILE: SimProfile = {
  ...TEST_PROFILE,
  node: { ...TEST_PROFILE.node, segmentBytesMax: 4096 },
};

export interface TestCluster {
  readonly sim: Simulation;
  readonly cluster: SimCluster;
  /** All environment events so far, in order. */
  readonly happened: readonly EnvironmentEvent[];
  /** Returns the number of environment events of one kind. */
  readonly count: (kind: string) => number;
  /** Advances simulated time. */
  readonly pass: (ns: number) => Promise<void>;
  /** Runs the simulation until `work` is done. */
  readonly play: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Creates a simulated cluster and starts all its nodes. */
export function startTestCluster(
  options: {
    readonly seed?: string;
    readonly size?: number;
    readonly spares?: number;
    readonly profile?: Partial<SimProfile>;
    readonly rules?: Partial<RaftSafetyRules>;
    readonly wrapDisk?: (disk: Disk) => Disk;
    readonly observers?: readonly SimObserver[];
  } = {},
): TestCluster {
  const { seed = 'small', size = 3, spares, profile, rules, wrapDisk, observers = [] } = options;
  const sim = new Simulation(seed);
  const happened: EnvironmentEvent[] = [];
  const cluster = new SimCluster(sim, {
    size,
    spares,
    profile: { ...SMALL_SEGMENT_PROFILE, ...profile },
    rules: { ...PAPER_RULES, ...rules },
    planted: { wrapDisk },
    observers: [...observers, { onEnvironmentEvent: (what) => void happened.push(what) }],
  });
  cluster.startAllNodes();
  return {
    sim,
    cluster,
    happened,
    count: (kind) => happened.filter((what) => what.kind === kind).length,
    pass: (ns) => sim.runUntilSettled(sim.sleep(ns)),
    play: (work) => sim.runUntilSettled(work()),
  };
}
