import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { register } from '../../../../workloads/register.ts';
import { median } from '../../benchmarks/checker/measure.ts';
import { EtcdNodes } from '../../benchmarks/raft/etcd-nodes.ts';
import { measureLoad } from '../../benchmarks/raft/load.ts';
import type { PreparedRequest, System } from '../../benchmarks/raft/system.ts';
import { claimPorts } from '../../../clusters/local/ports.ts';
import type { Invocation } from '../../../contracts/client.ts';
import { defined } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { callOf } from '../../../raft/client/calls.ts';
import { requestOf } from '../../../targets/etcd/requests.ts';
import { isPresent } from '../../testing/needs.ts';
import { gatesIn, gong, temporary } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';

/** Of what autocannon gets, which sends prepared bytes and reads nothing. */
const SHARE_MIN = 0.8;
/** Connections are made, and what runs often is compiled, before it counts: on a busy core that takes long. */
const LEAD_IN_SECONDS = 12;

/** Whoever measures a store must not be what limits it. */
export const etcdRate: Scenario = {
  name: 'etcd-rate',
  promise:
    'with one etcd node and no faults Gong records at least 80 % of what autocannon gets with the same ' +
    'connections and bodies',
  isQuiet: true,
  async run({ isShort, id, say }) {
    if (!(await isPresent('etcd', say))) return;
    await using results = await temporary();
    await using claimed = await claimPorts(2);
    const directory = path.join(results.path, 'etcd');
    await using etcd = await EtcdNodes.start({ directory, ports: claimed.ports });
    const url = await etcd.leaderUrl();
    const seconds = isShort ? 2 : 8;
    const leadIn = isShort ? 3 : LEAD_IN_SECONDS;

    const record = async (connections: number): Promise<Recorded> => {
      const duration = `${leadIn + seconds}s`;
      const load = ['--concurrency', String(connections), '--duration', duration];
      const args = ['run', '--target', 'etcd', '--endpoints', url, ...load, '--json'];
      const ended = await gong([...args, '--results-dir', results.path], { id });
      must(ended.code === 0, `ended with ${ended.code}\n${gatesIn(ended.stdout)}\n${ended.stderr}`);
      return recordedIn(JSON.parse(ended.stdout).directory, { leadIn, seconds });
    };
    let sent = 0;
    const send = async (connections: number, invocations: readonly Invocation[]) => {
      const times = { leadInMs: 1_000 * leadIn, measuredMs: 1_000 * seconds };
      // On keys of its own, as each run has: a compare-and-set finds then what it found.
      const prefix = `sent-${++sent}/`;
      const system = sending(etcd, invocations.map(requestFor(prefix)));
      const load = { operation: 'linearizable read', connections, isDealt: true } as const;
      const measured = await measureLoad(system, { ...load, ...times });
      must(measured.failures === 0, `${measured.failures} of autocannon's requests failed`);
      return measured.requestsPerSecond;
    };

    for (const connections of isShort ? [10] : [10, 64]) {
      const { invocations } = await record(connections);
      const pairs: { readonly ours: number; readonly theirs: number }[] = [];
      for (let turn = 0; turn < (isShort ? 1 : 5); turn++) {
        // Another one first each time.
        const before = turn % 2 === 0 ? undefined : await send(connections, invocations);
        const { perSecond: ours } = await record(connections);
        pairs.push({ ours, theirs: before ?? (await send(connections, invocations)) });
      }
      const ratios = pairs.map(({ ours, theirs }) => ours / theirs);
      const of = (numbers: readonly number[]): string => median(numbers).toFixed(0);
      say(
        `${connections} connections: ${of(pairs.map(({ ours }) => ours))}/s recorded, autocannon ` +
          `${of(pairs.map(({ theirs }) => theirs))}/s; ratio ${median(ratios).toFixed(2)} ` +
          `(${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)})`,
      );
      // A timing decides nothing where others share the machine.
      must(isShort || median(ratios) >= SHARE_MIN, `less than ${SHARE_MIN} of autocannon's rate`);
    }
  },
};

interface Recorded {
  /** Operations whose ends were both recorded, once the lead-in was over. */
  readonly perSecond: number;
  /** All that was asked for, in its order. */
  readonly invocations: readonly Invocation[];
}

/** A line of a history. */
interface Line extends Invocation {
  readonly time: number;
  readonly type: string;
}

/** @param times - in seconds, of which the lead-in does not count */
async function recordedIn(
  directory: string,
  { leadIn, seconds }: { readonly leadIn: number; readonly seconds: number },
): Promise<Recorded> {
  const history = await readFile(path.join(directory, 'history.jsonl'), 'utf8');
  const events = history
    .trimEnd()
    .split('\n')
    .map((line): Line => JSON.parse(line));
  const fromNs = defined(events[0], 'clients began').time + leadIn * SECOND;
  const counted = events.filter(
    ({ type, time }) => type === 'ok' && time >= fromNs && time < fromNs + seconds * SECOND,
  );
  const invocations = events.filter(({ type }) => type === 'invoke');
  return { perSecond: counted.length / seconds, invocations };
}

function requestFor(prefix: string): (invocation: Invocation) => PreparedRequest {
  return ({ f, key = '', value }) => {
    const call = defined(
      callOf(register.model, { f, key: `${prefix}${key}`, value }),
      'it was sent',
    );
    const request = requestOf(register.model, call, { isSerializable: false });
    const { path: where, body } = defined(request, 'it was sent');
    return { method: 'POST', path: where, body: JSON.stringify(body()) };
  };
}

/** The same etcd, asked for these. */
function sending(etcd: EtcdNodes, requests: readonly PreparedRequest[]): System {
  return {
    name: etcd.name,
    pids: etcd.pids,
    leaderUrl: () => etcd.leaderUrl(),
    requestsFor: () => requests,
    syncs: async () => undefined,
    [Symbol.asyncDispose]: async () => {},
  };
}
