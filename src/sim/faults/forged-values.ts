import type { Random } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import { Forger } from './forged-payloads.ts';

/** Writes adversarial values that look like batches of a node's WAL. */
export interface ForgedValuesFault {
  readonly type: 'forged-values';
  /** The mean interval between writes. */
  readonly everyNs: number;
  /** The minimum value size. By default a value spans a few disk sectors. */
  readonly bytesMin?: number;
}

const KV = { model: 'kv', inSessions: false };

export function injectForgedValuesFault(
  cluster: SimCluster,
  { everyNs, bytesMin }: ForgedValuesFault,
  random: Random,
): AsyncDisposable {
  const forger = new Forger();
  const ended = new AbortController();
  void write(cluster, { forger, everyNs, bytesMin, random, ended: ended.signal });
  return { [Symbol.asyncDispose]: async () => ended.abort() };
}

async function write(
  cluster: SimCluster,
  how: {
    readonly forger: Forger;
    readonly everyNs: number;
    readonly bytesMin: number | undefined;
    readonly random: Random;
    readonly ended: AbortSignal;
  },
): Promise<void> {
  const { forger, everyNs, bytesMin, random, ended } = how;
  while (!ended.aborted) {
    const client = cluster.connect(random.pick(cluster.nodes), `forger/${random.float()}`, KV);
    const put = { f: 'put', key: 'forged', value: forger.value(random, bytesMin) };
    await client.invoke(put, cluster.profile.node.requestTimeoutNs);
    await cluster.sleep(random.integer(1, 2 * everyNs));
  }
}
