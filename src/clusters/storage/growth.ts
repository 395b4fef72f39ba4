import { COMMIT_OPERATIONS } from '../../contracts/storage.ts';
import type { FileEvent } from './file-event.ts';

/** A process that has written less is still starting, and may cut off a torn record or replace a lock file. */
const STARTUP_WRITES = 16;
/** A log of whole blocks rewrites its last ones. */
const TAIL_BYTES = 128 * 1024;
const REMEMBERED_FILES_MAX = 10_000;

/** Notices when one process reclaims space, as a checkpoint or a compaction does. */
export class SpaceReclaimWatch {
  /** The end of the furthest write to each file. */
  readonly #ends = new Map<string, number>();
  #writes = 0;

  /** Returns whether the operation discards or overwrites older data. */
  reclaims({ op, file, write, range }: FileEvent): boolean {
    const isWorking = this.#writes >= STARTUP_WRITES;
    if (write === undefined)
      return isWorking && (COMMIT_OPERATIONS.includes(op) || (op === 'allocate' && !!range));
    this.#writes++;
    if (write.at === undefined) return false;
    if (this.#ends.size > REMEMBERED_FILES_MAX) this.#ends.clear();
    const end = this.#ends.get(file) ?? 0;
    this.#ends.set(file, Math.max(end, write.at + write.length));
    return isWorking && write.at + TAIL_BYTES < end;
  }
}
