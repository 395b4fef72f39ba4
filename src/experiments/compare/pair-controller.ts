import type { Clock } from '../../contracts/clock.ts';
import {
  addSamples,
  type ClosedLoopSample,
  type LoadController,
  type LoadControls,
  throughputOf,
} from '../../harness/controlled-load.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';

const SLICE_NS = 100 * MILLISECOND;
/** The warm-up compares the throughput of consecutive windows of this many slices per variant. */
const WARM_UP_WINDOW_SLICES = 4;
/** A variant has settled if a window exceeds the best earlier window by at most this factor. */
const SETTLED_GROWTH_MAX = 1.1;
const WARM_UP_NS_MAX = 10 * SECOND;
/** Beside an interval at a fixed rate, each variant gets a turn for this share of the duration. */
const SECONDARY_THROUGHPUT_SHARE = 0.2;
/** The unmeasured start of a turn is as long as its measured part, up to this limit. */
const LEAD_IN_NS_MAX = SECOND;
/** The pause in which the nodes finish the background work of the turns. */
const QUIET_PERIOD_NS = 100 * MILLISECOND;

export interface PairControllerOptions {
  readonly clock: Clock;
  readonly random: SeededRandomGenerator;
  /** How long each variant is measured. */
  readonly durationNs: number;
  /** The rate for each variant; undefined for a closed loop. */
  readonly ratePerSecond: number | undefined;
  /** Whether closed-loop turns precede an interval at a fixed rate. */
  readonly measuresThroughput: boolean;
  readonly onPhase: (phase: string) => void;
}

/** The part of one run in a pair. */
export interface PairMember {
  readonly loadController: LoadController;
  /** Must be called when the run has ended, so that its partner never waits for a failed start. */
  readonly leave: () => void;
}

/**
 * Generates the load of two runs so that both experience the same noise of the machine: requests
 * alternate at a fixed rate, and closed loops follow each other directly.
 *
 * @see Bulej et al. 2020, Duet benchmarking: improving measurement accuracy in the cloud
 */
export function createPairMembers(
  options: PairControllerOptions,
): readonly [PairMember, PairMember] {
  const createArrival = () => Promise.withResolvers<LoadControls | undefined>();
  const arrivals = [createArrival(), createArrival()] as const;
  const measured = Promise.all(arrivals.map(({ promise }) => promise)).then((sides) =>
    measurePair(
      sides.filter((side) => side !== undefined),
      options,
    ),
  );
  const member = ({ resolve }: (typeof arrivals)[number]): PairMember => ({
    async loadController(controls) {
      resolve(controls);
      await unlessAborted(measured, controls.signal);
    },
    leave: () => resolve(undefined),
  });
  return [member(arrivals[0]), member(arrivals[1])];
}

async function measurePair(
  sides: readonly LoadControls[],
  options: PairControllerOptions,
): Promise<void> {
  const { clock, durationNs, ratePerSecond, onPhase } = options;
  if (haveEnded(sides)) return;
  onPhase('warming up');
  const hasSettled = await warmUp(sides, options);
  for (const side of sides) side.endWarmUp(hasSettled);
  onPhase('measuring');
  if (ratePerSecond === undefined) {
    await takeTurns(sides, durationNs, options);
  } else {
    if (options.measuresThroughput)
      await takeTurns(sides, SECONDARY_THROUGHPUT_SHARE * durationNs, options);
    await clock.sleep(QUIET_PERIOD_NS);
    for (const side of sides) side.beginMeasurement();
    await interleaveOperations(sides, ratePerSecond, options);
  }
  onPhase('checking the histories');
}

function haveEnded(sides: readonly LoadControls[]): boolean {
  return sides.every(({ signal }) => signal.aborted);
}

/** Runs closed loops until the throughput of both variants has stopped growing, or time is up. */
async function warmUp(
  sides: readonly LoadControls[],
  options: PairControllerOptions,
): Promise<boolean> {
  const { clock } = options;
  const endNs = clock.now() + WARM_UP_NS_MAX;
  let best: readonly number[] | undefined;
  while (clock.now() < endNs && !haveEnded(sides)) {
    const window = await alternateSlices(sides, WARM_UP_WINDOW_SLICES * SLICE_NS, options);
    const rates = window.map(throughputOf);
    if (best?.every((rate, i) => (rates[i] ?? 0) <= SETTLED_GROWTH_MAX * rate) === true)
      return true;
    best = rates.map((rate, i) => Math.max(rate, best?.[i] ?? 0));
  }
  return false;
}

/**
 * Gives the variants closed-loop slices in random order, for `durationNs` each. A slice of a slow
 * store lasts longer than planned, so the number of rounds is not fixed.
 */
async function alternateSlices(
  sides: readonly LoadControls[],
  durationNs: number,
  { clock, random }: PairControllerOptions,
): Promise<readonly ClosedLoopSample[]> {
  const endNs = clock.now() + sides.length * durationNs;
  const totals = sides.map((side) => ({ side, sample: { ok: 0, busyNs: 0 } }));
  do {
    for (const total of random.shuffle(totals))
      total.sample = addSamples(total.sample, await total.side.runSlice(SLICE_NS));
  } while (clock.now() + SLICE_NS < endNs && !haveEnded(sides));
  return totals.map(({ sample }) => sample);
}

/**
 * Gives each variant one continuous closed loop, in random order. Short slices would measure bursts
 * instead of throughput: an idle store refills its rate limiter and drains its queues. The lead-in
 * uses up that reserve.
 */
async function takeTurns(
  sides: readonly LoadControls[],
  durationNs: number,
  { random }: PairControllerOptions,
): Promise<void> {
  const leadInNs = Math.min(LEAD_IN_NS_MAX, durationNs);
  for (const side of random.shuffle(sides)) await side.runTurn({ leadInNs, durationNs });
}

/** Schedules one operation per variant in each period, evenly spaced and in random order. */
async function interleaveOperations(
  sides: readonly LoadControls[],
  ratePerSecond: number,
  { clock, random, durationNs }: PairControllerOptions,
): Promise<void> {
  const periodNs = SECOND / ratePerSecond;
  const beganNs = clock.now();
  const sleepUntil = (offsetNs: number, { signal }: LoadControls): Promise<void> =>
    clock.sleep(Math.max(0, beganNs + offsetNs - clock.now()), signal);
  for (let period = 0; period * periodNs < durationNs && !haveEnded(sides); period++) {
    for (const [position, side] of random.shuffle(sides).entries()) {
      await sleepUntil((period + position / sides.length) * periodNs, side);
      side.scheduleOperation();
    }
  }
  await Promise.all(sides.map((side) => sleepUntil(durationNs, side).then(() => side.drain())));
}
