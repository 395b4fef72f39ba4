import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { register } from '../../../../workloads/register.ts';
import { median } from '../checker/measure.ts';
import { measureLoad } from '../raft/load.ts';
import type { Invocation } from '../../../contracts/client.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { toStoreCall } from '../../../raft/client/calls.ts';
import { toGatewayRequest } from '../../../targets/etcd/requests.ts';
import { gong, createTempDirectory } from '../../acceptance/gong.ts';
import { must, type Scenario } from '../../acceptance/scenario.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { startEtcdSystem } from '../raft/system.ts';

/**
 * The required share of the throughput of autocannon, which sends prepared bytes and parses no
 * body.
 */
const THROUGHPUT_RATIO_MIN = 0.8;
/** The time for connection setup and JIT compilation, which is long on a busy core. */
const WARM_UP_SECONDS = 12;

export const etcdRate: Scenario = {
  name: 'etcd-rate',
  promise:
    "with one etcd node and no faults, Gong records at least 80 % of autocannon's throughput " +
    'with the same connections and bodies',
  needs: ['etcd'],
  async run({ id, log }) {
    await using results = await createTempDirectory();
    const directory = path.join(results.path, 'etcd');
    await using etcd = await startEtcdSystem(directory, 1);
    const url = await etcd.leaderUrl();
    const seconds = 8;
    const leadIn = WARM_UP_SECONDS;

    const record = async (connections: number): Promise<RunRateAndInvocations> => {
      const duration = `${leadIn + seconds}s`;
      const load = ['--concurrency', String(connections), '--duration', duration];
      const args = ['run', '--target', 'etcd', '--endpoints', url, ...load, '--json'];
      const ended = await gong([...args, '--results-dir', results.path], { id, exit: 0 });
      return readRecordedRun(JSON.parse(ended.stdout).directory, { leadIn, seconds });
    };
    let sent = 0;
    const send = async (connections: number, invocations: readonly Invocation[]) => {
      const times = { leadInMs: 1_000 * leadIn, measuredMs: 1_000 * seconds };
      // Fresh keys make each compare-and-set find the same value as in the recorded run.
      const prefix = `sent-${++sent}/`;
      const system = { ...etcd, requestsFor: () => invocations.map(makeRequestBuilder(prefix)) };
      const load = { operation: 'linearizable read', connections, isDivided: true } as const;
      const measured = await measureLoad(system, { ...load, ...times });
      must(measured.failures === 0, `${measured.failures} of autocannon's requests failed`);
      return measured.requestsPerSecond;
    };

    for (const connections of [10, 64]) {
      const { invocations } = await record(connections);
      const pairs: { readonly ours: number; readonly theirs: number }[] = [];
      for (let turn = 0; turn < 5; turn++) {
        // The order of the two measurements alternates.
        const before = turn % 2 === 0 ? undefined : await send(connections, invocations);
        const { perSecond: ours } = await record(connections);
        pairs.push({ ours, theirs: before ?? (await send(connections, invocations)) });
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

interface RunRateAndInvocations {
  /** The rate of completed operations after the lead-in. */
  readonly perSecond: number;
  /** All invocations, in their order. */
  readonly invocations: readonly Invocation[];
}

interface HistoryLine extends Invocation {
  readonly time: number;
  readonly type: string;
}

/** Reads the throughput and the invocations of a run. Times are in seconds. */
async function readRecordedRun(
  directory: string,
  { leadIn, seconds }: { readonly leadIn: number; readonly seconds: number },
): Promise<RunRateAndInvocations> {
  const history = await readFile(path.join(directory, 'history.jsonl'), 'utf8');
  const events = history
    .trimEnd()
    .split('\n')
    .map((line): HistoryLine => JSON.parse(line));
  const fromNs = defined(events[0], 'clients began').time + leadIn * SECOND;
  const counted = events.filter(
    ({ type, time }) => type === 'ok' && time >= fromNs && time < fromNs + seconds * SECOND,
  );
  const invocations = events.filter(({ type }) => type === 'invoke');
  return { perSecond: counted.length / seconds, invocations };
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
