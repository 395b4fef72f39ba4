import { expect, test } from 'vitest';
import { ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { makeConfiguration } from '../core/configuration.ts';
import { type Entry, logIndex, type LogPosition, nodeId, toTerm } from '../core/types.ts';
import { SegmentList } from './wal-compaction.ts';
import {
  FRESH_HARD_STATE,
  WalContents,
  type AtomicWalUpdate,
  writeSegmentHeader,
  writeRecords,
} from './wal-records.ts';

const HEAD = {
  identity: { clusterId: 'c', node: nodeId('n1') },
  hardState: FRESH_HARD_STATE,
  configuration: undefined,
  isNewcomer: false,
  patienceNs: undefined,
};

/** Replays a segment head that continues after index `behind`, followed by one entry. */
function replayed(index: number, behind = 5): WalContents {
  const writer = new ByteWriter();
  writeSegmentHeader(writer, { ...HEAD, last: { index: logIndex(behind), term: toTerm(1) } });
  const entry = {
    index: logIndex(index),
    term: toTerm(1),
    kind: 'noop',
    data: new Uint8Array(),
  } as const;
  writeRecords(writer, [{ entries: [entry] }]);
  const contents = new WalContents();
  contents.replay(writer.viewWrittenBytes());
  return contents;
}

test('a replayed entry can overwrite entries of removed segments, down to index 1', () => {
  expect(replayed(6)).toMatchObject({ base: { index: 5, term: 1 }, missingUpTo: 5 });
  expect(replayed(3)).toMatchObject({ base: { index: 2 }, missingUpTo: 2 });
  expect(replayed(2)).toMatchObject({ base: { index: 1 }, missingUpTo: 1 });
  for (const behind of [5, 1]) {
    expect(replayed(1, behind)).toMatchObject({ base: { index: 0, term: 0 }, missingUpTo: 0 });
  }
});

test('WAL replay rejects an entry with index 0', () => {
  expect(() => replayed(0)).toThrow(DecodeError);
});

const CONFIGURATION = makeConfiguration(['n1', 'n2'].map(nodeId));
const at = (index: number, of = 1): LogPosition => ({ index: logIndex(index), term: toTerm(of) });
const entries = (from: number, to: number, of = 1): readonly Entry[] =>
  Array.from({ length: to - from + 1 }, (_, i) => ({
    ...at(from + i, of),
    kind: 'noop',
    data: new Uint8Array(),
  }));

function payloadOf(write: (writer: ByteWriter) => void): Uint8Array {
  const writer = new ByteWriter();
  write(writer);
  return writer.viewWrittenBytes();
}

const batchOf = (...records: readonly AtomicWalUpdate[]): Uint8Array =>
  payloadOf((writer) => writeRecords(writer, records));

test('a segment head restores the owner, hard state, configuration and last log position', () => {
  const hardState = { term: toTerm(4), votedFor: nodeId('n2') };
  const head = { ...HEAD, hardState, configuration: CONFIGURATION, last: at(5, 3) };
  const contents = new WalContents();
  const found = contents.replay(payloadOf((writer) => writeSegmentHeader(writer, head)));
  expect(found).toEqual({ maxIndex: 0, hasHead: true, hasBase: false, isReplaced: false });
  expect(contents).toMatchObject({
    identity: HEAD.identity,
    hardState,
    configuration: CONFIGURATION,
    last: at(5, 3),
    missingUpTo: 5,
  });
});

test('WAL replay reports the highest index of a batch and whether it moves the log base (§7)', () => {
  const contents = new WalContents();
  const replay = (...records: readonly AtomicWalUpdate[]): unknown => {
    const { maxIndex, hasHead, hasBase, isReplaced } = contents.replay(batchOf(...records));
    return [maxIndex, hasHead, hasBase, isReplaced];
  };
  expect(replay({ hardState: { term: toTerm(1), votedFor: undefined } })).toEqual([
    0,
    false,
    false,
    false,
  ]);
  expect(replay({ configuration: CONFIGURATION })).toEqual([0, false, false, false]);
  expect(replay({ entries: entries(1, 3) })).toEqual([3, false, false, false]);
  expect(replay({ entries: entries(4, 6) }, { entries: entries(5, 5, 2) })).toEqual([
    6,
    false,
    false,
    false,
  ]);
  expect(replay({ base: at(2) })).toEqual([0, false, true, false]);
  expect(contents).toMatchObject({ base: at(2), last: at(5, 2) });
  const replaced = { base: at(9, 2), isReplaced: true };
  expect(replay({ entries: entries(6, 6, 2) }, replaced)).toEqual([0, false, true, true]);
  expect(contents).toMatchObject({ base: at(9, 2), entries: [], last: at(9, 2) });
  expect(replay({ base: at(5, 2) }), 'an older base is ignored').toEqual([0, false, true, false]);
  expect(contents.base).toEqual(at(9, 2));
});

test.each([true, false])(
  'the newcomer flag (%s) and the vote refusal period are restored from a batch and from a segment head',
  (isNewcomer) => {
    const metadata = { isNewcomer, patienceNs: 7 };
    const inBatch = new WalContents();
    expect(inBatch.replay(batchOf(metadata))).toMatchObject({ maxIndex: 0, hasBase: false });
    expect(inBatch).toMatchObject(metadata);
    const inHead = new WalContents();
    inHead.replay(
      payloadOf((writer) => writeSegmentHeader(writer, { ...HEAD, ...metadata, last: at(2) })),
    );
    expect(inHead).toMatchObject(metadata);
  },
);

test.each<[string, readonly Uint8Array[]]>([
  ['entry 5 leaves a gap', [batchOf({ entries: entries(1, 3) }, { entries: entries(5, 5) })]],
  ['does not contain entry 2 of term 2', [batchOf({ entries: entries(1, 3) }, { base: at(2, 2) })]],
  ['does not contain entry 4 of term 1', [batchOf({ entries: entries(1, 3), base: at(4) })]],
  [
    'continues after entry 2 of term 1',
    [
      batchOf({ entries: entries(1, 3) }),
      payloadOf((writer) => writeSegmentHeader(writer, { ...HEAD, last: at(2) })),
    ],
  ],
  [
    'continues after entry 3 of term 2',
    [
      batchOf({ entries: entries(1, 3) }),
      payloadOf((writer) => writeSegmentHeader(writer, { ...HEAD, last: at(3, 2) })),
    ],
  ],
  ['record kind 10', [Uint8Array.of(10)]],
])('WAL replay rejects an inconsistent record: %s', (why, payloads) => {
  const contents = new WalContents();
  for (const payload of payloads.slice(0, -1)) contents.replay(payload);
  expect(() => contents.replay(payloads.at(-1) ?? new Uint8Array())).toThrow(
    expect.objectContaining({ name: 'DecodeError', message: expect.stringContaining(why) }),
  );
});

test('a segment head continues the log, and a base record accounts for the entries of removed segments (§7)', () => {
  const contents = new WalContents();
  contents.replay(batchOf({ entries: entries(1, 3) }));
  contents.replay(payloadOf((writer) => writeSegmentHeader(writer, { ...HEAD, last: at(3) })));
  expect(contents).toMatchObject({ base: at(0, 0), last: at(3), missingUpTo: 0 });
  const later = new WalContents();
  later.replay(payloadOf((writer) => writeSegmentHeader(writer, { ...HEAD, last: at(5) })));
  later.replay(batchOf({ entries: entries(3, 4, 2) }));
  expect(later.missingUpTo).toBe(2);
  later.replay(batchOf({ base: at(2) }));
  expect(later).toMatchObject({ base: at(2), last: at(4, 2), missingUpTo: 0 });
});

test('WAL replay ignores entries before the log base (§7)', () => {
  const contents = new WalContents();
  contents.replay(batchOf({ entries: [...entries(1, 2), ...entries(3, 4, 2)] }));
  contents.replay(batchOf({ base: at(3, 2) }, { entries: entries(2, 3) }));
  expect(contents).toMatchObject({ base: at(3, 2), last: at(4, 2), missingUpTo: 0 });
});

test('no segment is removable unless a later segment has a head', () => {
  const segments = new SegmentList();
  const batch = { maxIndex: 1, hasHead: false, hasBase: false, isReplaced: false };
  for (const name of ['a', 'b', 'c']) segments.recordBatch(name, batch);
  expect(segments.takeRemovableSegments(logIndex(9))).toEqual([]);
});

test('unneeded segments are removable from the oldest up to a segment with a head (§7)', () => {
  const segments = new SegmentList();
  const batch = { maxIndex: 0, hasHead: false, hasBase: false, isReplaced: false };
  segments.recordBatch('a', { ...batch, hasHead: true, maxIndex: 5 });
  segments.recordBatch('b', { ...batch, maxIndex: 9 });
  segments.recordBatch('b', { ...batch, maxIndex: 8 });
  segments.recordBatch('c', { ...batch, hasHead: true, maxIndex: 12 });
  segments.recordBatch('c', { ...batch, hasBase: true });
  expect(segments.currentSegmentHasHeader).toBe(true);
  segments.recordBatch('d', batch);
  expect(segments.currentSegmentHasHeader).toBe(false);
  expect(segments.all).toEqual([
    { name: 'a', maxIndex: 5, hasHead: true },
    { name: 'b', maxIndex: 9, hasHead: false },
    { name: 'c', maxIndex: 12, hasHead: true },
    { name: 'd', maxIndex: 0, hasHead: false },
  ]);
  expect(segments.takeRemovableSegments(logIndex(8))).toEqual([]);
  expect(segments.takeRemovableSegments(logIndex(9))).toEqual(['a', 'b']);
  segments.recordBatch('e', { ...batch, hasHead: true, maxIndex: 13 });
  expect(
    segments.takeRemovableSegments(logIndex(12)),
    'segment c has the latest base record',
  ).toEqual([]);
  segments.recordBatch('e', { ...batch, hasBase: true, isReplaced: true });
  expect(segments.takeRemovableSegments(logIndex(0)), 'all entries were discarded').toEqual([
    'c',
    'd',
  ]);
  expect(segments.takeRemovableSegments(logIndex(99)), 'the last segment is being written').toEqual(
    [],
  );
});

test('after recovery the segment list includes the new segment with the copy of the last batch', () => {
  const found = [{ name: 'a', maxIndex: 5, hasHead: true }];
  const names = (current: string, hasCopy: boolean): unknown =>
    SegmentList.fromRecoveredSegments(found, current, hasCopy).all;
  expect(names('b', true)).toEqual([...found, { name: 'b', maxIndex: 5, hasHead: false }]);
  expect(names('a', true)).toEqual(found);
  expect(names('b', false)).toEqual(found);
});
