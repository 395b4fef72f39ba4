// The name of a key identifies its epoch, so the history alone suffices to check a run in epochs.
// Names stay `k` and a number, because some targets accept only numeric keys.

const KEYS_PER_EPOCH_MAX = 1_000_000;
/** The first epoch may be a whole run, so it gets the numbers of this many further epochs. */
const FIRST_EPOCH_EXTRA_RANGES = 100;

/** Returns the name of the key with this index in its epoch. Both count from 0. */
export function epochKeyName(epoch: number, index: number): string {
  return `k${epoch === 0 ? index : (FIRST_EPOCH_EXTRA_RANGES + epoch) * KEYS_PER_EPOCH_MAX + index}`;
}

/** Returns the epoch of the key `k${keyNumber}`. */
export function epochOfKeyNumber(keyNumber: number): number {
  return Math.max(0, Math.floor(keyNumber / KEYS_PER_EPOCH_MAX) - FIRST_EPOCH_EXTRA_RANGES);
}
