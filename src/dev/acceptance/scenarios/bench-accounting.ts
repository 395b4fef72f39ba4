import { availableParallelism } from 'node:os';
import path from 'node:path';
import { type OperationCounts, sumCounts } from '../../../analysis/statistics/operation-counts.ts';
import type { LoadMeasurement } from '../../../analysis/statistics/load-measurement.ts';
import type { BenchJson } from '../../../experiments/bench/document.ts';
import { MEASUREMENT_LEAD_IN_MS } from '../../../experiments/bench/measure-all.ts';
import { stealSecondsOfMachine } from '../../../lib/processes/usage.ts';
import { gong, ROOT, createTempDirectory } from '../gong.ts';
import { awaitParts } from '../concurrency.ts';
import {
  type MockResponsePolicy,
  type MockRequestRecord,
  startRaftApiMock,
} from '../raft-api-mock.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const RAFT_CLIENTS_TARGET_PATH = path.join(ROOT, 'src/dev/acceptance/testdata/raft-clients.ts');
const LOAD_GENERATORS = [
  { name: 'autocannon, closed loop', flags: [] },
  { name: "Gong's clients, closed loop", flags: ['--target', RAFT_CLIENTS_TARGET_PATH] },
  // A stall lasts longer than the connections can absorb, so operations start after their due time.
  { name: "Gong's clients, open loop", flags: ['--rate', '200/s'] },
] as const;

/** One measurement for each stall. The first and the last stall reach beyond the measured interval. */
const STALL_TEST_CASES = [
  { operation: 'write', stall: 'start', from: -0.02 },
  { operation: 'read', stall: 'middle', from: 0.4 },
  { operation: 'cas', stall: 'end', from: 0.9 },
] as const;
/** The length of a stall, like `from` as a share of the measured interval. */
const STALL_DURATION_FRACTION = 0.25;
/** With many connections, a fast mock would queue requests before it logs their arrival. */
const FAST_MOCK_SETTINGS = { latencyMs: 3, connections: 4 };
const SLOW_MOCK_SETTINGS = { latencyMs: 30, connections: 16 };
const QUANTILES = { p50: 0.5, p90: 0.9, p95: 0.95, p99: 0.99, p999: 0.999, max: 1 } as const;
const TIMING_TOLERANCE = { share: 0.1, ms: 2 };
/** The mock knows the start of the measured interval only to a few milliseconds. */
const INTERVAL_COUNT_TOLERANCE = 0.02;
/**
 * While the hypervisor withholds a CPU, a request waits before the mock logs its arrival, or a response
 * waits after the mock logged it. Gong counts that time and the log does not, so the log is a valid
 * reference only on a machine with little steal time. Measured: about one request is delayed by more
 * than 2 ms for each 10 ms of steal time.
 */
const CPU_STEAL_FRACTION_MAX = 0.0025;
const TRIAL_ATTEMPTS_MAX = 8;

interface BenchTrialSettings {
  readonly generator: (typeof LOAD_GENERATORS)[number];
  readonly latencyMs: number;
  readonly connections: number;
  readonly measuredMs: number;
}

export const benchAccounting: Scenario = {
  name: 'bench-accounting',
  promise:
    "gong bench reports the counts of a mock's own log, and its percentiles within 10 % or 2 ms, with a " +
    'stall at the start, middle and end: for autocannon, and for its own clients in both loops',
  nightlyOnly: 'it compares measured latencies',
  measures: 'limits',
  async run(context) {
    if (context.isShort) {
      // Counts do not depend on the speed of the machine, so the trials can share it.
      const trials = LOAD_GENERATORS.map((generator) => ({
        generator,
        ...SLOW_MOCK_SETTINGS,
        measuredMs: 600,
      }));
      await awaitParts(trials.map((trial) => checkBenchAccounting(trial, context)));
      return;
    }
    const deviations: string[] = [];
    for (const speed of [FAST_MOCK_SETTINGS, SLOW_MOCK_SETTINGS]) {
      for (const generator of LOAD_GENERATORS) {
        const trial = { generator, ...speed, measuredMs: 4000 };
        deviations.push(...(await runUndisturbedTrial(trial, context)));
      }
    }
    for (const line of deviations) context.log(line);
    context.limit('timings out of tolerance', deviations.length, { max: 0 });
  },
};

/** Repeats a trial that steal time disturbed, whatever its result was. The counts must match every time. */
async function runUndisturbedTrial(
  trial: BenchTrialSettings,
  context: ScenarioContext,
): Promise<readonly string[]> {
  for (let attempt = 1; attempt <= TRIAL_ATTEMPTS_MAX; attempt++) {
    const [beganMs, stolenBefore] = [performance.now(), stealSecondsOfMachine()];
    const deviations = await checkBenchAccounting(trial, context);
    const cpuSeconds = (availableParallelism() * (performance.now() - beganMs)) / 1000;
    const share = (stealSecondsOfMachine() - stolenBefore) / cpuSeconds;
    const isValid = share <= CPU_STEAL_FRACTION_MAX;
    const steal = `steal time ${(100 * share).toFixed(2)} %, ${deviations.length} out of tolerance`;
    context.log(isValid ? steal : `${steal}: the timings of this attempt are discarded`);
    if (isValid) return deviations;
  }
  return [`${trial.generator.name}: too much steal time in ${TRIAL_ATTEMPTS_MAX} attempts`];
}

/**
 * Checks the counts, and returns the timings that are out of tolerance (none in the short form).
 */
async function checkBenchAccounting(
  trial: BenchTrialSettings,
  context: ScenarioContext,
): Promise<readonly string[]> {
  const { generator, latencyMs, connections, measuredMs } = trial;
  const { id, isShort, log: print } = context;
  await using results = await createTempDirectory();
  await using mock = await startRaftApiMock(createMockBehaviour(trial, { hasTimeout: !isShort }));
  const operations = STALL_TEST_CASES.map(({ operation }) => operation).join(',');
  const load = `--operations ${operations} --connections ${connections} --keys 20 --duration ${measuredMs}ms`;
  const ended = await gong(
    [
      ...`bench ${load} --no-ceiling --json --endpoints ${mock.url}`.split(' '),
      ...generator.flags,
      '--results-dir',
      results.path,
    ],
    { id, exit: 5 },
  );
  const title = `${generator.name}, ${latencyMs} ms`;
  const { figures, unmeasured, gateFailures }: BenchJson = JSON.parse(ended.stdout);
  must(
    gateFailures.some(({ gate }) => gate === 'bench-error-rate'),
    `${title}: the errors are not the reason for exit 5\n${ended.stderr}`,
  );
  assertLoggedCounts(
    `${title}, warm-up`,
    unmeasured,
    // The last load reads the keys of `cas` back.
    mock.loads.toSpliced(STALL_TEST_CASES.length, STALL_TEST_CASES.length).flat(),
  );
  return STALL_TEST_CASES.flatMap(({ stall }, i) => {
    const subject = `${title}, stall at the ${stall}`;
    const [one, log] = [figures[i], mock.loads[STALL_TEST_CASES.length + i]];
    must(one !== undefined && log !== undefined, `${subject}: no measurement\n${ended.stderr}`);
    const counts = assertLoggedCounts(subject, sumCounts([one.leadIn, one]), log);
    must(one.latency.count === one.succeeded, `${subject}: a success has no latency`);
    print(`${subject}: ${counts}, as in the log`);
    return isShort
      ? []
      : findTimingMismatches(one, log, print).map((text) => `${subject}: ${text}`);
  });
}

/**
 * One request in 5 takes twice as long, one in 10 is refused, and one in 50 loses its connection.
 * One in 200 takes ten times as long: without that tail, p99.9 would be the longest pause of the
 * machine and not a known latency.
 *
 * @param options.hasTimeout - whether one request of the last measurement gets no response
 */
function createMockBehaviour(
  { latencyMs, measuredMs }: BenchTrialSettings,
  { hasTimeout }: { readonly hasTimeout: boolean },
): MockResponsePolicy {
  let mustIgnoreOne = hasTimeout;
  return ({ load, index, sinceLoadBeganMs }) => {
    // The first loads are the warm-up.
    const measurement = STALL_TEST_CASES[load - STALL_TEST_CASES.length];
    const sinceStallMs =
      sinceLoadBeganMs - MEASUREMENT_LEAD_IN_MS - (measurement?.from ?? Infinity) * measuredMs;
    const stallMs =
      sinceStallMs < 0 ? 0 : Math.max(0, STALL_DURATION_FRACTION * measuredMs - sinceStallMs);
    const factor = index % 200 === 101 ? 10 : index % 5 === 0 ? 2 : 1;
    const delayMs = stallMs + factor * latencyMs;
    if (mustIgnoreOne && stallMs > 0 && measurement?.stall === 'end') {
      mustIgnoreOne = false;
      return { outcome: 'ignored', delayMs };
    }
    if (index % 10 === 3) return { outcome: 'refused', delayMs };
    return { outcome: index % 50 === 7 ? 'closed' : 'succeeded', delayMs };
  };
}

/** Throws unless the counts equal those of the log, and returns them as text. */
function assertLoggedCounts(
  subject: string,
  counts: OperationCounts,
  log: readonly MockRequestRecord[],
): string {
  const logged = (outcome: MockRequestRecord['outcome']): number =>
    log.filter((entry) => entry.outcome === outcome).length;
  const format = (...[started, succeeded, failed, refused, unanswered]: number[]): string =>
    `${started} started, ${succeeded} succeeded, ${failed} failed (${refused} with 503), ${unanswered} unanswered`;
  const refused = counts.errorKinds
    .filter(({ kind }) => kind.includes('503'))
    .reduce((sum, { count }) => sum + count, 0);
  const actual = format(
    counts.started,
    counts.succeeded,
    counts.failed,
    refused,
    counts.unanswered,
  );
  const expected = format(
    log.length,
    logged('succeeded'),
    logged('refused') + logged('closed'),
    logged('refused'),
    logged('ignored'),
  );
  must(actual === expected, `${subject}: Gong reports ${actual}; the log has ${expected}`);
  return actual;
}

/** Returns the figures that are out of tolerance. */
function findTimingMismatches(
  figures: LoadMeasurement,
  log: readonly MockRequestRecord[],
  print: ScenarioContext['log'],
): readonly string[] {
  const timed = withStartTimes(log, figures.askedPerSecond);
  const intervalBeganMs = (timed[0]?.startedMs ?? 0) + MEASUREMENT_LEAD_IN_MS;
  const inInterval = log.filter(({ endedMs }) => endedMs >= intervalBeganMs).length;
  // The lead-in consists of the operations that ended first.
  const latenciesMs = timed
    .filter(({ outcome }) => outcome === 'succeeded')
    .toSorted((a, b) => a.endedMs - b.endedMs)
    .slice(figures.leadIn.succeeded)
    .map(({ startedMs, endedMs }) => endedMs - startedMs);
  const all = [
    {
      text: `${figures.started} in the measurement (${inInterval})`,
      isClose: Math.abs(figures.started / inInterval - 1) <= INTERVAL_COUNT_TOLERANCE,
    },
    ...comparePercentiles(figures, latenciesMs),
  ];
  print(`  Gong (log): ${all.map(({ text }) => text).join(', ')}`);
  return all.filter(({ isClose }) => !isClose).map(({ text }) => `${text} is out of tolerance`);
}

/** Compares each percentile of a measurement with that of the logged latencies. */
export function comparePercentiles(
  figures: LoadMeasurement,
  loggedMs: readonly number[],
): readonly { readonly text: string; readonly isClose: boolean }[] {
  const latenciesMs = loggedMs.toSorted((a, b) => a - b);
  return (Object.keys(QUANTILES) as (keyof typeof QUANTILES)[]).map((name) => {
    const expected = latenciesMs[Math.ceil(QUANTILES[name] * latenciesMs.length) - 1] ?? NaN;
    const actual = figures.latency[`${name}Ns`] / 1e6;
    return {
      text: `${name} ${actual.toFixed(1)} ms (${expected.toFixed(1)})`,
      isClose:
        Math.abs(actual - expected) <=
        Math.max(TIMING_TOLERANCE.ms, TIMING_TOLERANCE.share * expected),
    };
  });
}

/** In an open loop a request starts at its due time. No request arrives before that time. */
function withStartTimes(
  log: readonly MockRequestRecord[],
  ratePerSecond: number | null,
): readonly (MockRequestRecord & { readonly startedMs: number })[] {
  if (ratePerSecond === null) return log.map((entry) => ({ ...entry, startedMs: entry.arrivedMs }));
  const offsetMs = (index: number): number => (1000 * index) / ratePerSecond;
  const beganMs = Math.min(...log.map(({ arrivedMs }, index) => arrivedMs - offsetMs(index)));
  return log.map((entry, index) => ({ ...entry, startedMs: beganMs + offsetMs(index) }));
}
