import { MICROSECOND, MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { SharedNodeSettings, RangeNs, SimProfile } from '../../profile.ts';
import { drawBernoulli, logUniform, drawRangeNs, pickWeighted } from '../draws.ts';
import type { ScenarioConstraints } from './parameters.ts';

const KIBIBYTE = 1024;
const MEBIBYTE = 1024 * KIBIBYTE;

type ProfileConstraints = ScenarioConstraints & { readonly driftPpmMax?: number };

/**
 * Draws the machines, network and node settings of a seed. The timing always meets Raft's
 * requirement (§5.6, broadcast time ≪ election timeout), so that liveness can be checked for every
 * seed. The margin varies from narrow to wide.
 */
export function drawProfile(
  random: SeededRandomGenerator,
  constraints: ProfileConstraints = {},
): SimProfile {
  const { isFar = false } = constraints;
  const latency = drawRangeNs(random.fork('latency'), {
    minNs: isFar ? 20 * MILLISECOND : 100 * MICROSECOND,
    maxNs: isFar ? 40 * MILLISECOND : 8 * MILLISECOND,
    spread: isFar ? 1.1 : 6,
  });
  const disks = random.fork('disk');
  const sync = drawRangeNs(disks, {
    minNs: 50 * MICROSECOND,
    maxNs: isFar ? 200 * MICROSECOND : 8 * MILLISECOND,
    spread: 8,
  });
  const read = drawRangeNs(disks, { minNs: 10 * MICROSECOND, maxNs: MILLISECOND, spread: 4 });
  const driftPpmMax = constraints.driftPpmMax ?? drawClockDrift(random.fork('drift'));
  const elections = random.fork('elections');
  // The broadcast time is a round trip plus one fsync.
  const broadcastNs = 2 * latency.maxNs + sync.maxNs;
  return {
    disk: { read, sync, write: drawRangeNs(disks, { minNs: 1000, maxNs: 200_000, spread: 4 }) },
    latency,
    bufferBytes: random.fork('buffers').pick([256, 4096, 65_536]),
    driftPpmMax,
    clientLatency: drawRangeNs(random.fork('clients'), {
      minNs: 100 * MICROSECOND,
      maxNs: 5 * MILLISECOND,
      spread: 3,
    }),
    turnNs: logUniform(random.fork('turn'), 5 * MICROSECOND, 500 * MICROSECOND),
    restartNs: drawRangeNs(random.fork('restart'), {
      minNs: MILLISECOND,
      maxNs: SECOND,
      spread: 3,
    }),
    node: {
      ...drawNodeSettings(random.fork('tunables'), broadcastNs, driftPpmMax, constraints),
      ...withFrequentCompaction(
        drawSegmentSnapshotSettings(random.fork('snapshots')),
        constraints.compactsOften,
      ),
      ...drawLogByteLimits(random.fork('log bytes'), constraints.boundsLog),
      // Safety must not depend on PreVote or CheckQuorum.
      preVote: drawBernoulli(elections, 0.85),
      checkQuorum: drawBernoulli(elections, 0.85),
      ...drawBatchDelay(random.fork('batch delay')),
      ...drawFsyncMode(random.fork('syncs'), constraints.syncsLazily),
    },
  };
}

function drawNodeSettings(
  random: SeededRandomGenerator,
  broadcastNs: number,
  driftPpmMax: number,
  { changesTimeout }: ScenarioConstraints,
): Omit<SharedNodeSettings, 'segmentBytesMax'> {
  const heartbeatIntervalNs = logUniform(random, 30 * MILLISECOND, 200 * MILLISECOND);
  // The fastest clock must tolerate a slightly late heartbeat from the slowest clock.
  const apart = (1e6 + driftPpmMax) / (1e6 - driftPpmMax);
  const least = Math.ceil(apart * (heartbeatIntervalNs * 1.5 + 2 * broadcastNs));
  const minNs = logUniform(random, least, 5 * least);
  // A narrow timeout range provokes split votes.
  const spread = drawBernoulli(random, 0.3)
    ? 1.02 + 0.2 * random.float()
    : 1.3 + 1.7 * random.float();
  const timeoutOf = (ns: number): RangeNs => ({ minNs: ns, maxNs: Math.ceil(ns * spread) });
  return {
    ...(changesTimeout === true
      ? { electionTimeout: timeoutOf(5 * least), nextElectionTimeout: timeoutOf(least) }
      : {
          electionTimeout: timeoutOf(minNs),
          ...drawElectionTimeoutChange(random.fork('change'), least, minNs),
        }),
    heartbeatIntervalNs,
    maxEntriesPerAppend: random.pick([1, 2, 4, 16, 64]),
    maxBytesPerAppend: random.pick([64, 1024, 65_536]),
    maxInflightAppends: random.pick([1, 2, 4, 8, 16]),
    requestTimeoutNs: logUniform(random, 200 * MILLISECOND, 5 * SECOND),
    // The expiry ranges from barely longer than an operation to longer than most runs.
    sessionExpiryNs: MILLISECOND * Math.round(logUniform(random.fork('sessions'), 500, 60_000)),
  };
}

/** In some seeds, the election timeout changes node by node as nodes restart. */
function drawElectionTimeoutChange(
  random: SeededRandomGenerator,
  least: number,
  minNs: number,
): Pick<SharedNodeSettings, 'nextElectionTimeout'> {
  if (!drawBernoulli(random, 0.3)) return {};
  const nextNs = logUniform(random, least, minNs);
  return { nextElectionTimeout: { minNs: nextNs, maxNs: 2 * nextNs } };
}

/**
 * Draws the segment size and snapshot settings. Snapshots are often frequent enough for faults to
 * hit while one is taken, sent or installed.
 */
function drawSegmentSnapshotSettings(
  random: SeededRandomGenerator,
): Pick<SharedNodeSettings, 'segmentBytesMax' | 'snapshots'> {
  const segments = random.fork('segments');
  // Without snapshots no segment is removed, so small segments would make every start read
  // thousands of files.
  if (drawBernoulli(random, 0.1))
    return { segmentBytesMax: segments.pick([65_536, 64 * MEBIBYTE]) };
  const threshold = logUniform(random, 20, 500);
  return {
    segmentBytesMax: pickWeighted(segments, [
      [1, 1],
      [2, 512],
      [3, 4096],
      [2, 65_536],
      [2, 64 * MEBIBYTE],
    ]),
    snapshots: {
      threshold,
      // Retain from no entries to enough that the previous snapshot is still usable.
      trailing: drawBernoulli(random, 0.2) ? 0 : logUniform(random, 1, 2 * threshold),
      sliceBytes: random.pick([256, 1024, 65_536]),
      chunkBytes: random.pick([64, 512, 4096, 65_536]),
      windowBytes: random.pick([64, 1024, 16_384, 262_144]),
    },
  };
}

/** Compacts so aggressively that a follower which misses a few entries needs a snapshot. */
function withFrequentCompaction(
  log: Pick<SharedNodeSettings, 'segmentBytesMax' | 'snapshots'>,
  isRequired: boolean = false,
): Pick<SharedNodeSettings, 'segmentBytesMax' | 'snapshots'> {
  if (!isRequired) return log;
  // One small chunk at a time makes a snapshot transfer last a while.
  const chunking = { chunkBytes: 64, windowBytes: 64 };
  return { ...log, snapshots: { ...log.snapshots, threshold: 10, trailing: 0, ...chunking } };
}

/** In some seeds, logs are limited by bytes and clients write large values. */
function drawLogByteLimits(
  random: SeededRandomGenerator,
  isRequired: boolean = false,
): Pick<SharedNodeSettings, 'snapshots'> {
  if (!drawBernoulli(random, 0.05) && !isRequired) return {};
  const bytes = (): number => logUniform(random, 64 * KIBIBYTE, 160 * KIBIBYTE);
  const entries = { threshold: 100_000, trailing: 100_000 };
  return { snapshots: { ...entries, thresholdBytes: bytes(), trailingBytes: bytes() } };
}

/** Most seeds use the default of no delay. Any delay stays far below the request timeout. */
function drawBatchDelay(random: SeededRandomGenerator): Pick<SharedNodeSettings, 'batchDelayNs'> {
  if (drawBernoulli(random, 0.85)) return {};
  return { batchDelayNs: logUniform(random, 100 * MICROSECOND, 20 * MILLISECOND) };
}

/** Most seeds sync every write, since little can be checked after a power failure otherwise. */
function drawFsyncMode(
  random: SeededRandomGenerator,
  isLazy: boolean = false,
): Pick<SharedNodeSettings, 'fsync'> {
  if (!drawBernoulli(random, 0.15) && !isLazy) return {};
  if (drawBernoulli(random, 0.4)) return { fsync: { mode: 'never' } };
  return { fsync: { mode: 'interval', everyNs: logUniform(random, MILLISECOND, 2 * SECOND) } };
}

/** Draws no drift, a realistic drift, or one large enough to expose any reliance on clocks. */
function drawClockDrift(random: SeededRandomGenerator): number {
  return pickWeighted(random, [
    [2, 0],
    [3, logUniform(random, 10, 500)],
    [3, logUniform(random, 1000, 300_000)],
  ]);
}
