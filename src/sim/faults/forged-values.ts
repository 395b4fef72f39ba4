import type { SeededRandomGenerator } from '../../lib/prng.ts';
import { encodeBatch, type BatchSaltAndSyncMark } from '../../raft/driver/wal-segments.ts';
import type { SimCluster } from '../cluster.ts';

/** The salt that an attacker would guess first. */
const GUESSED_WAL_SALT = 1;

/**
 * Generates adversarial values that contain valid WAL batches with high batch numbers. If the write
 * of such a value is torn, recovery must not mistake the remains for real batches.
 */
export class WalPayloadForger {
  readonly #batches: readonly string[] = [
    forgeWalBatch(() => undefined),
    forgeWalBatch((number) => ({ salt: GUESSED_WAL_SALT, synced: number })),
  ];

  /** Returns a value with a batch in each of several sectors, so some survive a torn write. */
  generateWalLookalikeValue(random: SeededRandomGenerator, bytesMin: number = 0): string {
    const batch = random.pick(this.#batches);
    const filler = 'x'.repeat(random.integer(0, 400));
    const chunk = `${filler}${batch}`;
    const count = random.integer(1, 6);
    return chunk.repeat(Math.max(count, Math.ceil(bytesMin / chunk.length)));
  }
}

/** Searches for an all-ASCII batch, which survives UTF-8. One in several hundred qualifies. */
function forgeWalBatch(sealOf: (number: number) => BatchSaltAndSyncMark | undefined): string {
  for (let low = 1; ; low++) {
    const ascii = (low & 0x7f) + ((low >> 7) & 0x7f) * 2 ** 8 + (low >> 14) * 2 ** 16;
    const number = 0x7f * 2 ** 32 + ascii;
    const bytes = encodeBatch(number, () => {}, sealOf(number));
    if (bytes.every((byte) => byte < 0x80)) return String.fromCharCode(...bytes);
  }
}

/** Writes adversarial values that look like batches of a node's WAL. */
export interface WalLookalikeValuesFault {
  readonly type: 'forged-values';
  /** The mean interval between writes. */
  readonly everyNs: number;
  /** The minimum value size. By default a value spans a few disk sectors. */
  readonly bytesMin?: number;
}

const KV_CLIENT_OPTIONS = { model: 'kv', inSessions: false };

export function writeWalLookalikeValues(
  cluster: SimCluster,
  { everyNs, bytesMin }: WalLookalikeValuesFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const forger = new WalPayloadForger();
  const ended = new AbortController();
  const write = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      const client = cluster.connect(
        random.pick(cluster.nodes),
        `forger/${random.float()}`,
        KV_CLIENT_OPTIONS,
      );
      const put = {
        f: 'put',
        key: 'forged',
        value: forger.generateWalLookalikeValue(random, bytesMin),
      };
      await client.invoke(put, cluster.profile.node.requestTimeoutNs);
      await cluster.sleep(random.integer(1, 2 * everyNs));
    }
  };
  void write();
  return { [Symbol.asyncDispose]: async () => ended.abort() };
}
