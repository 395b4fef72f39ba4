import { encodeSortableNumber, KEY_ONLY_ROW_CODEC, Table } from './table.ts';

/** The limit on expiry checks per command. Each removes at most one session's responses. */
const EXPIRY_CHECKS_PER_COMMAND_MAX = 4;

/**
 * A queue of times at which to garbage-collect locks and sessions. It does not decide expiry: an
 * object past its deadline is expired even if not yet removed. Each command handles a few items.
 */
export class ExpiryQueue {
  readonly table: Table<true> = new Table(KEY_ONLY_ROW_CODEC);

  /** @param name - identifies the object; the caller must remember `atMs` in order to remove it */
  add(atMs: number, name: string): void {
    this.table.set(encodeSortableNumber(atMs) + name, true);
  }

  remove(atMs: number, name: string): void {
    this.table.delete(encodeSortableNumber(atMs) + name);
  }

  /**
   * Checks a bounded number of due items.
   *
   * @param check - removes the object, or schedules it again for a later time
   */
  checkDueItems(nowMs: number, check: (name: string) => void): void {
    const now = encodeSortableNumber(nowMs);
    for (let left = EXPIRY_CHECKS_PER_COMMAND_MAX; left > 0; left--) {
      const rows = this.table.cursor();
      if (!rows.next()) return;
      const { key } = rows;
      const at = key.slice(0, now.length);
      if (at > now) return;
      this.table.delete(key);
      check(key.slice(now.length));
    }
  }
}

export function addSaturating(nowMs: number, byMs: number): number {
  return Math.min(nowMs + byMs, Number.MAX_SAFE_INTEGER);
}
