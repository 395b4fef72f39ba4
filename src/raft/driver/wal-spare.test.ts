import { expect, test } from 'vitest';
import { MemoryDisk } from './testing/memory-disk.ts';
import { SPARE_SEGMENT_NAME, SegmentPreallocator } from './wal-spare.ts';

const SEGMENT_BYTES = 1024 * 1024;
const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('preallocation writes one chunk of zeros at a time and stops at the segment size', async () => {
  const disk = new MemoryDisk();
  const spare = new SegmentPreallocator(disk, SEGMENT_BYTES);
  const gate = Promise.withResolvers<void>();
  disk.gate = gate.promise;
  for (let i = 0; i < 3; i++) spare.onWritten(SEGMENT_BYTES);
  expect(disk.syncs).toBe(1);
  expect(spare.isReady).toBe(false);
  gate.resolve();
  await settled();
  expect(spare.isReady).toBe(true);
  expect(disk.files.get(SPARE_SEGMENT_NAME)?.bytes).toHaveLength(SEGMENT_BYTES);
});

test('preallocation is not retried after it fails', async () => {
  const disk = new MemoryDisk();
  let attempts = 0;
  disk.allocate = async () => {
    attempts += 1;
    throw new Error('ENOSPC');
  };
  const spare = new SegmentPreallocator(disk, SEGMENT_BYTES);
  for (let i = 0; i < 3; i++) {
    spare.onWritten(SEGMENT_BYTES);
    await settled();
  }
  expect(attempts).toBe(1);
  expect(spare.isReady).toBe(false);
});
