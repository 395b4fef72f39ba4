import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { register } from '../../../../workloads/register.ts';
import { median } from '../checker/measure.ts';
import { runInTimeSlices } from '../time-slices.ts';
import type { Invocation } from '../../../contracts/client.ts';
import { defined } from '../../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { toStoreCall } from '../../../raft/client/calls.ts';
import { toGatewayRequest } from '../../../targets/etcd/requests.ts';
import {
  createTempDirectory,
  GONG_PROGRAM,
  type ProcessResult,
  type StartedProcess,
  startProcess,
} from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { startEtcdSystem } from '../raft/system.ts';

/**
 * The required share of the throughput of autocannon, which sends prepared bytes and parses no
 * body. Gong reaches about 0.8 on two slow cores, so the limit leaves room for the measurement's noise.
 */
const THROUGHPUT_RATIO_MIN = 0.75;
/** The time for connection setup and JIT compilation, which is long on a busy core. */
const WARM_UP_SECONDS = 20;
const MEASUREMENT_SECONDS = 12;
/** autocannon runs this much longer than Gong, which needs some time to start its clients. */
const AUTOCANNON_MARGIN_SECONDS = 5;
const ROUND_COUNT = 5;
const AUTOCANNON_PROGRAM = fileURLToPath(new URL('../etcd/autocannon-main.ts', import.meta.url));

export const etcdRate: Scenario = {
  name: 'etcd-rate',
  promise:
    "with one etcd node and no faults, Gong records at least 75 % of autocannon's throughput " +
    'with the same connections and bodies',
  needs: ['etcd'],
  async run({ id, log }) {
    await using results = await createTempDirectory();
    const directory = path.join(results.path, 'etcd');
    await using etcd = await startEtcdSystem(directory, 1);
    const url = await etcd.leaderUrl();
    const seconds = WARM_UP_SECONDS + MEASUREMENT_SECONDS;

    const startGong = (connections: number): StartedProcess => {
      const load = ['--concurrency', String(connections), '--duration', `${seconds}s`];
      const args = ['run', '--target', 'etcd', '--endpoints', url, ...load, '--json'];
      return startProcess([GONG_PROGRAM, ...args, '--results-dir', results.path], { id, exit: 0 });
    };
    const file = path.join(results.path, 'autocannon.json');

    for (const connections of [10, 64]) {
      const { invocations } = await readRecordedRun(await startGong(connections).ended);
      const pairs: { readonly ours: number; readonly theirs: number }[] = [];
      while (pairs.length < ROUND_COUNT) {
        // Fresh keys make each compare-and-set find the same value as in the recorded run.
        const requests = invocations.map(makeRequestBuilder(`${connections}-${pairs.length}/`));
        const load = { url, connections, seconds: seconds + AUTOCANNON_MARGIN_SECONDS };
        await writeFile(file, JSON.stringify({ ...load, requests }));
        const [ours, theirs] = await runInTimeSlices(
          startGong(connections),
          startProcess([AUTOCANNON_PROGRAM, file], { id, exit: 0 }),
        );
        const { perSecond, startMs } = await readRecordedRun(ours);
        pairs.push({ ours: perSecond, theirs: rateInInterval(JSON.parse(theirs.stdout), startMs) });
      }
      const ratios = pairs.map(({ ours, theirs }) => ours / theirs);
      const of = (numbers: readonly number[]): string => median(numbers).toFixed(0);
      log(
        `${connections} connections: ${of(pairs.map(({ ours }) => ours))}/s recorded, autocannon ` +
          `${of(pairs.map(({ theirs }) => theirs))}/s; ratio ${median(ratios).toFixed(2)} ` +
          `(${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`,
      );
      must(
        median(ratios) >= THROUGHPUT_RATIO_MIN,
        `less than ${THROUGHPUT_RATIO_MIN} of autocannon's rate`,
      );
    }
  },
};

/** Returns the rate of autocannon's responses in the interval in which Gong was measured. */
function rateInInterval(timesMs: readonly number[], startMs: number): number {
  const endMs = startMs + 1000 * MEASUREMENT_SECONDS;
  must(
    timesMs.some((ms) => ms < startMs) && timesMs.some((ms) => ms >= endMs),
    'the load of autocannon does not cover the measured interval',
  );
  return timesMs.filter((ms) => ms >= startMs && ms < endMs).length / MEASUREMENT_SECONDS;
}

interface RunRateAndInvocations {
  /** The Unix time at which the warm-up ends. */
  readonly startMs: number;
  /** The rate of completed operations after the warm-up. */
  readonly perSecond: number;
  /** All invocations, in their order. */
  readonly invocations: readonly Invocation[];
}

interface HistoryLine extends Invocation {
  readonly time: number;
  readonly type: string;
}

/** Reads the throughput and the invocations of a run. */
async function readRecordedRun({ stdout }: ProcessResult): Promise<RunRateAndInvocations> {
  const { directory } = JSON.parse(stdout);
  const history = await readFile(path.join(directory, 'history.jsonl'), 'utf8');
  const events = history
    .trimEnd()
    .split('\n')
    .map((line): HistoryLine => JSON.parse(line));
  const fromNs = defined(events[0], 'clients began').time + WARM_UP_SECONDS * SECOND;
  const counted = events.filter(
    ({ type, time }) =>
      type === 'ok' && time >= fromNs && time < fromNs + MEASUREMENT_SECONDS * SECOND,
  );
  const invocations = events.filter(({ type }) => type === 'invoke');
  const { startedAt } = JSON.parse(await readFile(path.join(directory, 'manifest.json'), 'utf8'));
  const startMs = Date.parse(startedAt) + fromNs / MILLISECOND;
  return { startMs, perSecond: counted.length / MEASUREMENT_SECONDS, invocations };
}

function makeRequestBuilder(prefix: string): (invocation: Invocation) => HttpRequest {
  return ({ f, key = '', value }) => {
    const call = defined(
      toStoreCall(register.model, { f, key: `${prefix}${key}`, value }),
      'it was sent',
    );
    const request = toGatewayRequest(register.model, call, { isSerializable: false });
    const { path: where, body } = defined(request, 'it was sent');
    return { method: 'POST', path: where, body: JSON.stringify(body()) };
  };
}
