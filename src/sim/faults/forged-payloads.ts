import type { Random } from '../../lib/prng.ts';
import { encodeBatch, type Seal } from '../../raft/driver/wal-segments.ts';

/** A salt that anybody would try first. */
const GUESSED_SALT = 1;

/**
 * Values that an adversary writes: texts that hold whole batches of a node's log, with numbers far ahead. Where
 * a write of one is torn, a start must not take what is left of it for the log's own.
 */
export class Forger {
  readonly #batches: readonly string[] = [
    forgedBatch(() => undefined),
    forgedBatch((number) => ({ salt: GUESSED_SALT, synced: number })),
  ];

  /** Some sectors of a disk long, so that a part of it may be missing, with a batch in each. */
  value(random: Random, bytesMin: number = 0): string {
    const batch = random.pick(this.#batches);
    const filler = 'x'.repeat(random.integer(0, 400));
    const piece = `${filler}${batch}`;
    const count = random.integer(1, 6);
    return piece.repeat(Math.max(count, Math.ceil(bytesMin / piece.length)));
  }
}

/** Text is kept as UTF-8: a batch stands in it as it is where all bytes are ASCII, as in one of some hundreds. */
function forgedBatch(sealOf: (number: number) => Seal | undefined): string {
  for (let low = 1; ; low++) {
    const ascii = (low & 0x7f) + ((low >> 7) & 0x7f) * 2 ** 8 + (low >> 14) * 2 ** 16;
    const number = 0x7f * 2 ** 32 + ascii;
    const bytes = encodeBatch(number, () => {}, sealOf(number));
    if (bytes.every((byte) => byte < 0x80)) return String.fromCharCode(...bytes);
  }
}
