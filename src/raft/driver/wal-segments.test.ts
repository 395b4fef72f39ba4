import { expect, test } from 'vitest';
import { crc32c } from '../../lib/crc32c.ts';
import { nodeId } from '../core/types.ts';
import { writeOwnerRecord } from './wal-records.ts';
import {
  readIntactBatchAt,
  encodeBatch,
  parseWalSegments,
  type SegmentFile,
  segmentName,
} from './wal-segments.ts';

const batch = (number: number, ...payload: readonly number[]): Uint8Array =>
  encodeBatch(number, (writer) => writer.writeRawBytes(Uint8Array.of(...payload)));

const headed = (number: number): Uint8Array =>
  encodeBatch(number, (writer) => writeOwnerRecord(writer, { clusterId: 'c', node: nodeId('n1') }));

function file(first: number, ...parts: readonly Uint8Array[]): SegmentFile {
  return { name: segmentName(first), bytes: Uint8Array.from(Buffer.concat(parts)) };
}

const numbersOf = (files: readonly SegmentFile[]): readonly (readonly [string, number])[] =>
  parseWalSegments(files).batches.map((one) => [one.file.name, one.number]);

test.each([
  [1, undefined],
  [2, { salt: 2 ** 52 + 1, synced: 5 }],
])('a version %i WAL batch is invalid if any byte is corrupt or missing', (_, seal) => {
  const bytes = encodeBatch(7, (writer) => writer.writeRawBytes(Uint8Array.of(1, 0, 0)), seal);
  expect(readIntactBatchAt(bytes, 0)).toEqual({
    number: 7,
    payload: Uint8Array.of(1, 0, 0),
    end: bytes.length,
    // Version 1 has no salt and counts as synced.
    ...(seal ?? { salt: 0, synced: 7 }),
  });
  expect(
    readIntactBatchAt(
      encodeBatch(7, () => {}, seal),
      0,
    )?.payload,
  ).toHaveLength(0);
  expect(readIntactBatchAt(bytes, 0, 3), 'a batch with another salt is invalid').toBeUndefined();
  for (let at = 0; at < bytes.length; at++) {
    const damaged = bytes.with(at, (bytes[at] ?? 0) ^ 1);
    expect(readIntactBatchAt(damaged, 0), `byte ${at}`).toBeUndefined();
    expect(readIntactBatchAt(bytes.subarray(0, at), 0)).toBeUndefined();
  }
});

test.each([
  [4, /version 3, kind 1/],
  [5, /version 1, kind 3/],
])(
  'a WAL batch with an unknown format is reported as unsupported, not as torn (byte %i)',
  (at, why) => {
    const bytes = batch(7, 1);
    bytes[at] = 3;
    new DataView(bytes.buffer, bytes.byteOffset).setUint32(22, crc32c(bytes, 0, 22));
    expect(() => readIntactBatchAt(bytes, 0)).toThrow(why);
  },
);

test('WAL batches are read in order, and a later segment supersedes earlier ones from its first batch', () => {
  expect(parseWalSegments([])).toMatchObject({
    batches: [],
    nextNumber: 1,
    torn: [],
    leftovers: [],
  });
  const first = file(1, batch(1), batch(2), batch(3, 9));
  const second = file(3, batch(3), batch(4));
  const other = { name: 'snapshot', bytes: batch(9) };
  const log = parseWalSegments([second, other, first]);
  expect(numbersOf([second, other, first])).toEqual([
    [first.name, 1],
    [first.name, 2],
    [second.name, 3],
    [second.name, 4],
  ]);
  expect(log).toMatchObject({
    nextNumber: 5,
    torn: [],
    leftovers: [],
    beforeGap: [],
    gap: undefined,
  });
});

test('WAL recovery reports torn writes but not trailing zeros', () => {
  const torn = file(1, batch(1), Uint8Array.of(5, 0, 0));
  const tornSegment = file(2, Uint8Array.of(0x47, 7, 0));
  const at = batch(1).length;
  expect(parseWalSegments([torn, tornSegment])).toMatchObject({
    nextNumber: 2,
    leftovers: [tornSegment],
    torn: [
      { file: torn.name, at, bytes: 1 },
      { file: tornSegment.name, at: 0, bytes: 2 },
    ],
  });
  expect(parseWalSegments([file(1, batch(1), new Uint8Array(9))]).torn).toEqual([]);
});

test.each<[string, RegExp, readonly SegmentFile[]]>([
  [
    'a batch in the middle',
    /batch 2 .* later batch 3 /,
    [file(1, batch(1), Uint8Array.of(1, 2, 3), batch(3))],
  ],
  ['the end of a segment', /batch 2 .* later batch 3 /, [file(1, batch(1)), file(3, batch(3))]],
  [
    'a segment and the start of the next one',
    /batch 2 .* wal-0000000000000003/,
    [file(1, batch(1)), file(3, Uint8Array.of(1))],
  ],
  [
    'a batch displaced by a partial magic number',
    /later batch 2 /,
    [file(1, batch(1), Uint8Array.of(0x47), batch(2))],
  ],
  [
    'a batch displaced by an old batch',
    /later batch 2 /,
    [file(1, batch(1), Uint8Array.of(0x47), batch(1), batch(2))],
  ],
])('WAL recovery detects the loss of acknowledged data: %s', (_, why, files) => {
  expect(() => parseWalSegments(files)).toThrow(why);
});

test('WAL recovery restarts after a gap at a segment with a head (§7)', () => {
  const old = file(1, batch(1), batch(2));
  const later = file(5, headed(5), batch(6));
  const log = parseWalSegments([old, later]);
  expect(log.batches.map(({ number }) => number)).toEqual([5, 6]);
  expect(log).toMatchObject({ nextNumber: 7, beforeGap: [old] });
  expect(log.gap).toMatch(/batch 3 .* later batch 5 .*\(\S+5\.log at byte 0\)/);
});

const sealed = (number: number, synced: number, salt = 9): Uint8Array =>
  encodeBatch(number, (writer) => writer.u8(0), { salt, synced });

test('a later WAL batch proves data loss only if it records that the missing batch was synced', () => {
  const torn = Uint8Array.of(1, 2, 3);
  const unsynced = file(1, sealed(1, 0), torn, sealed(3, 1), sealed(4, 1));
  expect(parseWalSegments([unsynced])).toMatchObject({ nextNumber: 2, batches: [{ number: 1 }] });
  expect(() => parseWalSegments([file(1, sealed(1, 0), torn, sealed(3, 1), sealed(4, 2))])).toThrow(
    /batch 2 .* later batch 4 /,
  );
});

test('WAL recovery ignores batches with a different or no salt inside a torn batch', () => {
  const carried = Buffer.concat([sealed(7, 7, 8), batch(8)]);
  const first = file(1, sealed(1, 1));
  const torn = Uint8Array.of(0, ...carried, 0);
  expect(parseWalSegments([file(1, sealed(1, 1), torn)])).toMatchObject({ nextNumber: 2 });
  // The torn batch is the first one of a segment.
  const tornSegment = file(2, torn);
  expect(parseWalSegments([first, tornSegment])).toMatchObject({
    nextNumber: 2,
    leftovers: [tornSegment],
  });
});

test('WAL recovery ignores a torn batch with an impossible batch number', () => {
  const forged = sealed(1, 1).slice();
  forged.fill(0xff, 6, 14);
  new DataView(forged.buffer).setUint32(22, crc32c(forged, 0, 22));
  const torn = Uint8Array.of(0, ...forged);
  expect(parseWalSegments([file(1, sealed(1, 1), torn)])).toMatchObject({ nextNumber: 2 });
});

test('WAL recovery skips a torn version 1 batch by the length in its header', () => {
  // The inner batch is encoded first because all batches share one writer.
  const carried = batch(8);
  const carrying = encodeBatch(2, (writer) =>
    writer.writeRawBytes(carried).writeRawBytes(new Uint8Array(20).fill(1)),
  );
  const torn = carrying.subarray(0, -10);
  expect(parseWalSegments([file(1, batch(1), torn)])).toMatchObject({ nextNumber: 2 });
  const tornSegment = file(2, torn);
  expect(parseWalSegments([file(1, batch(1)), tornSegment])).toMatchObject({
    nextNumber: 2,
    leftovers: [tornSegment],
  });
  const damaged = carrying.with(carrying.length - 1, 9);
  expect(() => parseWalSegments([file(1, batch(1), damaged, batch(3))])).toThrow(
    /batch 2 .* later batch 3 /,
  );
});
