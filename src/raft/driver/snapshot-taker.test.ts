import { expect, test } from 'vitest';
import { SnapshotTaker } from './snapshot-taker.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import {
  stateMachineWithValue,
  makeLogPosition,
  SNAPSHOT_CONFIGURATION,
} from './testing/snapshots.ts';

const MEBIBYTE = 1024 * 1024;
const MS = 1_000_000;

/** A snapshot taker on a manual clock that records its callbacks. */
class TakerFixture {
  nowNs = 0;
  /** Whether the state is still frozen, which makes writes copy tree nodes. */
  isFrozen = false;
  readonly disk = new MemoryDisk();
  readonly events: unknown[] = [];
  readonly taking = new SnapshotTaker({
    disk: this.disk,
    now: () => this.nowNs,
    cpuNs: () => this.nowNs,
    wake: () => void this.events.push('wake'),
    sliceBytes: 100,
    onTaken: ({ last }) => void this.events.push(['taken', last.index]),
    onAbandoned: ({ last }, why) => void this.events.push(['abandoned', last.index, why]),
    onFailure: (error) => void this.events.push(['failed', String(error)]),
  });

  begin(index: number, value: string): void {
    const head = {
      clusterId: 'c',
      last: makeLogPosition(index),
      configuration: SNAPSHOT_CONFIGURATION,
    };
    const frozen = stateMachineWithValue(value).freeze();
    this.isFrozen = true;
    this.taking.begin(head, {
      next: (bytes) => frozen.next(bytes),
      [Symbol.dispose]: () => {
        this.isFrozen = false;
        frozen[Symbol.dispose]();
      },
    });
  }

  /** Runs slices until none is due. */
  async slices(): Promise<void> {
    while (this.taking.dueNs < Infinity) {
      this.nowNs = Math.max(this.nowNs, this.taking.dueNs);
      this.taking.writeNextSlice();
      await settled();
    }
  }
}

const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('a snapshot is written in slices with pauses and reported after its rename', async () => {
  const taker = new TakerFixture();
  taker.begin(9, 'v');
  expect(taker.taking).toMatchObject({ isBusy: true, dueNs: 0, slices: 0, sliceCpuNsMax: 0 });
  taker.taking.writeNextSlice();
  expect(taker.taking).toMatchObject({ dueNs: MS, slices: 1 });
  taker.nowNs = MS - 1;
  taker.taking.writeNextSlice();
  expect(taker.taking.slices, 'the next slice is not due yet').toBe(1);
  await taker.slices();
  expect(taker.events).toEqual(['wake', ['taken', 9]]);
  expect(taker.taking).toMatchObject({ isBusy: false, dueNs: Infinity });
  expect([...taker.disk.files.keys()]).toEqual(['snapshot-0000000000000009-0000000000000003.snap']);
});

test('an abandoned snapshot is removed, but one that is being finalized cannot be abandoned', async () => {
  const taker = new TakerFixture();
  taker.taking.abandon('there is none');
  taker.begin(9, 'v');
  taker.taking.writeNextSlice();
  taker.taking.abandon('superseded');
  expect(taker.isFrozen).toBe(false);
  await settled();
  expect(taker.events.splice(0)).toEqual(['wake', ['abandoned', 9, 'superseded']]);
  expect(taker.taking).toMatchObject({ isBusy: false, dueNs: Infinity });
  expect(taker.disk.files.size).toBe(0);

  taker.begin(12, 'v');
  const gate = Promise.withResolvers<void>();
  taker.disk.gate = gate.promise;
  await taker.slices();
  expect(taker.isFrozen, 'the state has been read completely').toBe(false);
  taker.taking.abandon('too late');
  gate.resolve();
  await settled();
  expect(taker.events).toEqual(['wake', ['taken', 12]]);
});

test('a snapshot is abandoned when a write fails on a full disk', async () => {
  const taker = new TakerFixture();
  taker.disk.append = () => {
    throw new Error('ENOSPC');
  };
  taker.begin(9, 'v');
  await taker.slices();
  expect(taker.events).toEqual(['wake', ['abandoned', 9, 'Error: ENOSPC']]);
});

/** Fails as fsync does on a file system with delayed allocation. */
const failSync = (code: string): Promise<never> =>
  Promise.reject(Object.assign(new Error(`${code}: fdatasync`), { code }));

test.each([
  ['ENOSPC', 'at the end', 'v'],
  ['EDQUOT', 'halfway', 'v'.repeat(2 * MEBIBYTE)],
])(
  'a snapshot is abandoned and removed when fsync fails with %s %s, and the next one succeeds',
  async (code, _, value) => {
    const taker = new TakerFixture();
    const sync = taker.disk.sync.bind(taker.disk);
    taker.disk.sync = () => failSync(code);
    taker.begin(9, value);
    await taker.slices();
    await settled();
    expect(taker.events.splice(0)).toEqual([
      'wake',
      ['abandoned', 9, `DiskFullError: ${code}: fdatasync`],
    ]);
    expect(taker.taking.isBusy).toBe(false);
    expect(taker.isFrozen).toBe(false);
    expect(taker.disk.files.size).toBe(0);
    taker.disk.sync = sync;
    taker.begin(12, 'v');
    await taker.slices();
    expect(taker.events).toContainEqual(['taken', 12]);
  },
);

test('an fsync error other than a full disk is reported as fatal', async () => {
  const taker = new TakerFixture();
  taker.disk.sync = () => failSync('EIO');
  taker.begin(9, 'v');
  await taker.slices();
  expect(taker.events).toEqual(['wake', ['failed', 'Error: EIO: fdatasync']]);
});

test('the next snapshot slice waits for fsync once 1 MiB is unsynced', async () => {
  const taker = new TakerFixture();
  const gate = Promise.withResolvers<void>();
  taker.disk.gate = gate.promise;
  taker.begin(9, 'v'.repeat(MEBIBYTE));
  await taker.slices();
  expect(taker.taking).toMatchObject({ isBusy: true, dueNs: Infinity });
  expect(taker.events.splice(0)).toEqual(['wake']);
  gate.resolve();
  await settled();
  expect(taker.events.splice(0)).toEqual(['wake']);
  expect(taker.taking.dueNs).toBe(taker.nowNs + MS);

  // The sync of an abandoned snapshot must not affect the next one.
  taker.taking.abandon('superseded');
  const again = Promise.withResolvers<void>();
  taker.disk.gate = again.promise;
  taker.begin(12, 'v'.repeat(MEBIBYTE));
  await taker.slices();
  taker.taking.abandon('superseded');
  taker.nowNs += 5 * MS;
  taker.begin(15, 'v');
  taker.events.length = 0;
  again.resolve();
  await settled();
  expect(taker.events).toEqual([]);
  expect(taker.taking.dueNs).toBe(taker.nowNs);
});

test('the file of an abandoned snapshot is removed after its pending fsync, unless that fsync fails', async () => {
  for (const isFailing of [false, true]) {
    const taker = new TakerFixture();
    const gate = Promise.withResolvers<void>();
    taker.disk.gate = gate.promise;
    taker.disk.failsNextSync = isFailing;
    taker.begin(9, 'v'.repeat(MEBIBYTE));
    await taker.slices();
    taker.taking.abandon('superseded');
    await settled();
    expect(taker.disk.files.size, 'the fsync is still running').toBe(1);
    gate.resolve();
    await settled();
    expect(taker.disk.files.size, 'nothing is removed from a failed disk').toBe(isFailing ? 1 : 0);
  }
});

test('a late ENOSPC from an abandoned snapshot does not abort the next snapshot', async () => {
  const taker = new TakerFixture();
  const sync = taker.disk.sync.bind(taker.disk);
  const gate = Promise.withResolvers<void>();
  taker.disk.sync = () => gate.promise.then(() => failSync('ENOSPC'));
  taker.begin(9, 'v'.repeat(MEBIBYTE));
  await taker.slices();
  taker.taking.abandon('superseded');
  taker.disk.sync = sync;
  taker.begin(12, 'v');
  taker.events.length = 0;
  gate.resolve();
  await settled();
  await taker.slices();
  expect(taker.events).toEqual([['taken', 12]]);
});

test('a failed intermediate or final fsync of a snapshot is reported as fatal', async () => {
  for (const value of ['v', 'v'.repeat(MEBIBYTE)]) {
    const taker = new TakerFixture();
    taker.disk.failsNextSync = true;
    taker.begin(9, value);
    await taker.slices();
    expect(taker.events).toEqual(['wake', ['failed', 'Error: EIO: the disk is broken']]);
  }
});
