import type { Disk } from '../driver/ports.ts';
import { batchAt, encodeBatch, type Seal } from '../driver/wal-segments.ts';

/** Wraps a disk so that each WAL batch is written with a different seal. */
export function resealed(disk: Disk, seal: (number: number, own: Seal) => Seal): Disk {
  const reseal = (bytes: Uint8Array): Uint8Array => {
    const batch = batchAt(bytes, 0);
    // Snapshot data and multi-batch copies of the log, which are already resealed, pass unchanged.
    if (batch?.end !== bytes.length) return bytes;
    const { number, payload } = batch;
    return encodeBatch(number, (writer) => writer.raw(payload), seal(number, batch));
  };
  return { ...disk, append: (name, bytes) => disk.append(name, reseal(bytes)) };
}
