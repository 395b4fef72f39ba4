import type { StatsFile } from '../../../analysis/statistics/load.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import { gong, createTempDirectory } from '../../acceptance/gong.ts';
import { startStore, STORE_TARGET_FILE } from '../../acceptance/external-store.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';

const STALL_PERIOD_SECONDS = 10;
const STALL_SECONDS = 2;
/**
 * The store's service time makes the clients limit the rate, not the machine. The expected latency
 * then follows from the closed loop's rate alone.
 */
const STORE_SERVICE_TIME_MS = 4;
const CLIENT_COUNT = 4;
const LATENCY_DEVIATION_MAX = 0.05;

interface LatencyMeasurement {
  readonly stats: StatsFile;
  readonly p99Seconds: number;
}

export const openLoop: Scenario = {
  name: 'open-loop',
  promise:
    'when a server stalls, the p99 latency of an open loop is the one that its schedule ' +
    'implies, while a closed loop hides the stall',
  async run(context) {
    const { log } = context;
    const closed = await measureLatencyWithStalls(context, ['--concurrency', `${CLIENT_COUNT}`]);
    // The closed loop makes no progress in a stall, so its rate is scaled to the time without
    // stalls.
    const working = 1 - STALL_SECONDS / STALL_PERIOD_SECONDS;
    const closedRate = closed.stats.load.startedPerSecond / working;
    log(
      `closed loop: ${Math.round(closedRate)}/s, p99 ${formatP99(closed)}, which hides the stalls`,
    );
    const hiddenSeconds = STALL_SECONDS * 0.1;
    must(closed.p99Seconds < hiddenSeconds, `the closed loop shows a p99 of ${formatP99(closed)}`);

    const half = Math.floor(closedRate / 2);
    // With the same number of clients, the backlog of a stall drains at the closed loop's rate.
    // With enough clients it drains at once.
    await compareOpenAndClosedLoop(context, {
      rate: half,
      concurrency: CLIENT_COUNT,
      drainRate: closedRate,
    });
    const enough = Math.ceil(half * STALL_SECONDS * 1.3);
    await compareOpenAndClosedLoop(context, {
      rate: half,
      concurrency: enough,
      drainRate: Infinity,
    });
  },
};

interface LoadSettings {
  readonly rate: number;
  readonly concurrency: number;
  /** The operations per second that complete after a stall. */
  readonly drainRate: number;
}

async function compareOpenAndClosedLoop(
  context: ScenarioContext,
  { rate, concurrency, drainRate }: LoadSettings,
): Promise<void> {
  const load = ['--rate', `${rate}/s`, '--concurrency', `${concurrency}`];
  const open = await measureLatencyWithStalls(context, load);
  const implied = computeExpectedP99Seconds(rate, drainRate);
  const { lateNs, neverStarted } = open.stats.load;
  const deviation = Math.abs(open.p99Seconds / implied - 1);
  context.log(
    `open loop at ${rate}/s, ${concurrency} clients: p99 ${formatP99(open)}, its schedule implies ` +
      `${implied.toFixed(3)} s, ${(deviation * 100).toFixed(1)} % off; ` +
      `at most ${(lateNs.max / 1e9).toFixed(2)} s late, ${neverStarted} never started`,
  );
  must(deviation <= LATENCY_DEVIATION_MAX, 'more than 5 % off');
}

/**
 * Computes the expected p99. An operation that is due in a stall waits for its end and then for the
 * earlier operations. Those that are due in the first (1 - s / stall) of the stall and its drain
 * time wait longer than `s` seconds.
 */
function computeExpectedP99Seconds(rate: number, drainRate: number): number {
  const backlogSeconds = (STALL_SECONDS * rate) / (drainRate - rate);
  const waitingShare = (STALL_SECONDS + backlogSeconds) / STALL_PERIOD_SECONDS;
  return STALL_SECONDS * (1 - 0.01 / waitingShare);
}

/** Runs two stall periods against a new store, so that every run meets the same stalls. */
async function measureLatencyWithStalls(
  { id }: ScenarioContext,
  load: readonly string[],
): Promise<LatencyMeasurement> {
  await using results = await createTempDirectory();
  const stall = { everyMs: STALL_PERIOD_SECONDS * 1_000, forMs: STALL_SECONDS * 1_000 };
  await using store = await startStore(id, { stall, serviceMs: STORE_SERVICE_TIME_MS });
  const args = '--workload rw-register --key-ops 10 --duration 20s --operation-timeout 10s --json';
  const where = [
    '--target',
    STORE_TARGET_FILE,
    '--endpoints',
    store.url,
    '--results-dir',
    results.path,
  ];
  const ended = await gong(['run', ...where, ...args.split(' '), ...load], { id, exit: 0 });
  const { statistics, load: report } = JSON.parse(ended.stdout);
  const stats: StatsFile = { ...statistics, load: report };
  return { stats, p99Seconds: p99Seconds(stats) };
}

/** Returns the p99 latency of all successful operations. */
function p99Seconds({ rows }: StatsFile): number {
  const all = new LatencyHistogram();
  for (const { outcome, histogram } of rows) {
    if (outcome === 'ok') all.merge(LatencyHistogram.decode(histogram));
  }
  return all.quantileNs(0.99) / 1e9;
}

function formatP99({ p99Seconds }: LatencyMeasurement): string {
  return `${p99Seconds.toFixed(3)} s`;
}
