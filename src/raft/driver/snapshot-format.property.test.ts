import fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeConfiguration } from '../core/configuration.ts';
import { logIndex, nodeId, toTerm } from '../core/types.ts';
import {
  encodeSnapshotRecords,
  type SnapshotFileChunk,
  decodeSnapshotRecords,
} from '../../dev/fuzz/raft/snapshot-chunks.ts';
import {
  CorruptSnapshotError,
  type SnapshotHeader,
  SnapshotReader,
  SnapshotEncoder,
} from './snapshot-format.ts';

const HEAD: SnapshotHeader = {
  clusterId: 'c',
  last: { index: logIndex(9), term: toTerm(3) },
  configuration: makeConfiguration([nodeId('n1')]),
};
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function encodeSnapshot(rows: readonly Uint8Array[]): Uint8Array {
  const writer = new SnapshotEncoder();
  const records = [
    writer.encodeHeader(HEAD),
    ...rows.flatMap((one) => [writer.encodeStateRecordHeader(one), one]),
  ];
  return Buffer.concat([...records, writer.encodeEnd()]);
}

/** @param cuts - the offsets at which the bytes are split into chunks */
function read(
  bytes: Uint8Array,
  cuts: readonly number[] = [],
): { head: SnapshotHeader | undefined; rows: string[] } {
  const found: { head: SnapshotHeader | undefined; rows: string[] } = { head: undefined, rows: [] };
  const reader = new SnapshotReader({
    onHead: (head) => void (found.head = head),
    onState: (rows) => void found.rows.push(hexOf(rows)),
  });
  const offsets = [0, ...cuts.map((cut) => cut % (bytes.length + 1)), bytes.length];
  const sorted = offsets.toSorted((a, b) => a - b);
  for (const [at, from] of sorted.entries()) reader.push(bytes.subarray(from, sorted[at + 1]));
  reader.requireEndRecord();
  return found;
}

const anyRows = fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 6 });

test('a snapshot encodes to its expected bytes', () => {
  expect(hexOf(encodeSnapshot([Uint8Array.of(1, 2, 3)]))).toMatchInlineSnapshot(
    `"47534e5001000000000000002d20a05faa3c2f31fa010000000163000000000000000900000000000000030100000001000000026e3100000000000000000000000047534e50020000000100000003f130f21e5e82ade801020347534e50030000000200000008b6ef4061ed81a1fb000000000000005a"`,
  );
});

test('a snapshot round-trips however its bytes are split into chunks', () => {
  fc.assert(
    fc.property(anyRows, fc.array(fc.nat(), { maxLength: 8 }), (rows, cuts) => {
      expect(read(encodeSnapshot(rows), cuts)).toEqual({ head: HEAD, rows: rows.map(hexOf) });
    }),
  );
});

test('any flipped bit in a snapshot is detected and reported with a byte offset', () => {
  fc.assert(
    fc.property(anyRows, fc.nat(), fc.nat(7), (rows, where, bit) => {
      const bytes = encodeSnapshot(rows);
      const at = where % bytes.length;
      bytes[at] = (bytes[at] ?? 0) ^ (1 << bit);
      expect(() => read(bytes)).toThrow(CorruptSnapshotError);
      expect(() => read(bytes)).toThrow(/^at byte \d+: /);
    }),
  );
});

test('a snapshot that is truncated or has trailing bytes is rejected', () => {
  fc.assert(
    fc.property(
      anyRows,
      fc.nat(),
      fc.uint8Array({ minLength: 1, maxLength: 40 }),
      (rows, cut, more) => {
        const bytes = encodeSnapshot(rows);
        expect(() => read(bytes.subarray(0, cut % bytes.length))).toThrow(CorruptSnapshotError);
        expect(() => read(Buffer.concat([bytes, more]))).toThrow(CorruptSnapshotError);
      },
    ),
  );
});

test('a mix of valid records from two snapshots is rejected', () => {
  const [one, other] = [
    [1, 2],
    [8, 2],
  ].map((ends) => encodeSnapshot(ends.map((value) => Uint8Array.of(value)))) as [
    Uint8Array,
    Uint8Array,
  ];
  const records = (bytes: Uint8Array): Uint8Array[] => {
    const starts = [...bytes.keys()].filter(
      (at) => bytes.subarray(at, at + 4).join() === '71,83,78,80',
    );
    return starts.map((at, i) => bytes.subarray(at, starts[i + 1]));
  };
  const mixed = records(one).with(1, records(other)[1] ?? one);
  expect(mixed).toHaveLength(4);
  expect(() => read(Buffer.concat(mixed))).toThrow(CorruptSnapshotError);
});

test('the reader reports each complete snapshot record and stops before a corrupt one', () => {
  const rows = [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)];
  const bytes = encodeSnapshot(rows);
  bytes[bytes.length - 35] = (bytes[bytes.length - 35] ?? 0) ^ 1;
  const found: string[] = [];
  const reader = new SnapshotReader({
    onHead: () => {},
    onState: (state) => void found.push(hexOf(state)),
  });
  expect(() => reader.push(bytes)).toThrow(CorruptSnapshotError);
  expect(found).toEqual(['01', '02']);
});

/** The records of a snapshot with one row: header, state and end. */
const RECORDS = decodeSnapshotRecords(encodeSnapshot([Uint8Array.of(7)])) as [
  SnapshotFileChunk,
  SnapshotFileChunk,
  SnapshotFileChunk,
];
const [HEADER_RECORD, STATE_RECORD, END_RECORD] = RECORDS;
const END_AT = encodeSnapshotRecords([HEADER_RECORD, STATE_RECORD]).length;

test.each<[string, readonly SnapshotFileChunk[]]>([
  ['after the end record', [...RECORDS, { ...STATE_RECORD, number: 3 }]],
  ['kind 1 at position 1', [HEADER_RECORD, { ...HEADER_RECORD, number: 1 }]],
  ['kind 2 at position 0', [{ ...STATE_RECORD, number: 0 }]],
  ['record kind 4', [HEADER_RECORD, { ...STATE_RECORD, kind: 4 }]],
  ['snapshot size: 88 bytes', [HEADER_RECORD, { ...END_RECORD, number: 1 }]],
  ['version 2', [{ ...HEADER_RECORD, payload: HEADER_RECORD.payload.slice().fill(2, 0, 1) }]],
])('an invalid snapshot record is rejected despite valid checksums: %s', (why, records) => {
  expect(encodeSnapshotRecords(RECORDS)).toEqual(
    Uint8Array.from(encodeSnapshot([Uint8Array.of(7)])),
  );
  expect(() => read(encodeSnapshotRecords(records))).toThrow(CorruptSnapshotError);
  expect(() => read(encodeSnapshotRecords(records))).toThrow(why);
});

test('a snapshot header or end record with trailing payload bytes is rejected', () => {
  for (const [position, start] of [
    [0, 0],
    [2, END_AT],
  ] as const) {
    const records = RECORDS.map((record, i) =>
      i === position ? { ...record, payload: Uint8Array.of(...record.payload, 0) } : record,
    );
    expect(() => read(encodeSnapshotRecords(records))).toThrow(`at byte ${start}: `);
  }
});

test('an unrelated error in a callback is not reported as snapshot corruption', () => {
  const bug = new TypeError('a bug');
  const reader = new SnapshotReader({
    onHead: () => {
      throw bug;
    },
    onState: () => {},
  });
  expect(() => reader.push(encodeSnapshot([]))).toThrow(bug);
});
