import { DecodeError } from '../../lib/bytes.ts';
import type { RestoredState } from '../core/core.ts';
import type { LogPosition } from '../core/types.ts';
import { validateLogEntry } from './peer-check.ts';
import { WalDamage } from './wal-segments.ts';

/**
 * Rejects a log that has valid checksums but invalid contents, such as one written by a bug or by
 * another version. Otherwise the node would crash later, when it applies the entry.
 *
 * @throws WalDamage that names the entry
 */
export function validateRestoredState({ hardState, base, entries }: RestoredState): void {
  let before: LogPosition = base;
  for (const entry of entries) {
    const { index, term } = entry;
    if (term < before.term) {
      throw new WalDamage(
        `log entry ${index}: term ${term} is lower than the term of the previous entry`,
      );
    }
    try {
      // The limit for peers does not apply, because a node may have counted on from that limit.
      validateLogEntry(entry, Number.MAX_SAFE_INTEGER);
    } catch (cause) {
      if (!(cause instanceof DecodeError)) throw cause;
      throw new WalDamage(`log entry ${index}: ${cause.message}`, { cause });
    }
    before = entry;
  }
  if (hardState.term < before.term) {
    throw new WalDamage(
      `the stored term ${hardState.term} is lower than term ${before.term} of entry ${before.index}`,
    );
  }
}
