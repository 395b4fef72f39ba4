import { expect, test } from 'vitest';
import { PAPER_RULES } from '../core/rules.ts';
import {
  type Entry,
  type RaftCoreInput,
  logIndex,
  type Message,
  nodeId,
  type Ready,
  toTerm,
} from '../core/types.ts';
import type { StateMachine } from '../kv/state-machine.ts';
import type { RecoveredState } from './snapshot-files.ts';
import { snapshotName } from './snapshot-format.ts';
import { type SnapshotSettings, SnapshotManager } from './snapshots.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import {
  stateMachineWithValue,
  makeLogPosition,
  SNAPSHOT_CONFIGURATION,
  snapshotOf,
  singleChunkSnapshot,
} from './testing/snapshots.ts';

const n2 = nodeId('n2');
const RETRY_NS = 1_000_000_000;

/** A test fixture around `SnapshotManager` that records its events, inputs and messages. */
class SnapshotsFixture {
  nowNs = 0;
  readonly disk = new MemoryDisk();
  readonly events: unknown[] = [];
  readonly inputs: RaftCoreInput[] = [];
  readonly sent: Message[] = [];
  readonly snapshots: SnapshotManager;

  constructor(
    settings: Partial<SnapshotSettings> = {},
    restored: Partial<RecoveredState['restored']> = {},
  ) {
    const found: RecoveredState = {
      machine: stateMachineWithValue('old'),
      snapshot: undefined,
      restored: {
        hardState: { term: toTerm(3), votedFor: undefined },
        base: makeLogPosition(0, 0),
        entries: [],
        ...restored,
      },
      isLogReplaced: false,
      others: [],
      leftovers: [],
      damages: [],
    };
    this.snapshots = new SnapshotManager(
      {
        settings: { threshold: 8, trailing: 3, ...settings },
        rules: PAPER_RULES,
        disk: this.disk,
        scheduler: { now: () => this.nowNs, wakeAt: () => {}, soon: () => {} },
        owner: { clusterId: 'c' },
        cpuNs: () => this.nowNs,
        retryNs: RETRY_NS,
        send: (_, message) => {
          this.sent.push(message);
          return true;
        },
        enqueue: (input) => void (input.type === 'tick' || this.inputs.push(input)),
        configurationAt: () => SNAPSHOT_CONFIGURATION,
        onFailure: (error) => void this.events.push(['failed', String(error)]),
        observer: (event) =>
          void this.events.push('last' in event ? [event.type, event.last?.index] : event.type),
      },
      found,
    );
  }

  /** Simulates a step that applied everything up to `index`. */
  async turn(
    index: number,
    ready: Partial<Ready> = {},
    ...inputs: readonly RaftCoreInput[]
  ): Promise<void> {
    const all = {
      term: toTerm(3),
      chunks: [],
      committed: [],
      commitIndex: logIndex(index),
      needSnapshot: [],
      ...ready,
    };
    this.snapshots.afterStep(inputs, all as Partial<Ready> as Ready, {
      lastApplied: makeLogPosition(index),
      machine: stateMachineWithValue(`at ${index}`),
    });
    await this.settle();
  }

  /** Runs all work that is due within half a retry interval. */
  async settle(): Promise<void> {
    const until = this.nowNs + RETRY_NS / 2;
    await new Promise((resolve) => void setImmediate(resolve));
    while (this.snapshots.deadlineNs < until) {
      this.nowNs = Math.max(this.nowNs, this.snapshots.deadlineNs);
      this.snapshots.tick();
      await new Promise((resolve) => void setImmediate(resolve));
    }
  }

  get files(): readonly number[] {
    return [...this.disk.files.keys()]
      .map((name) => Number(name.split('-')[1]))
      .toSorted((a, b) => a - b);
  }
}

const needs = (matchIndex = 0): Partial<Ready> => ({
  needSnapshot: [{ to: n2, matchIndex: logIndex(matchIndex) }],
});

function response(last: number, nextOffset: number, at = 3, isDamaged = false): RaftCoreInput {
  const message = {
    type: 'snapshot-response',
    term: toTerm(at),
    last: makeLogPosition(last),
  } as const;
  return { type: 'message', from: n2, message: { ...message, nextOffset, isDamaged } };
}

test('a snapshot is taken at each entry threshold, and the log is compacted except for the trailing entries (§7)', async () => {
  const fixture = new SnapshotsFixture();
  expect(fixture.snapshots.status()).toMatchObject({
    lastIndex: 0,
    bytes: 0,
    taken: 0,
    installed: 0,
  });
  await fixture.turn(7);
  expect(fixture.events).toEqual([]);
  await fixture.turn(8);
  expect(fixture.events.splice(0)).toEqual([
    ['begun', 8],
    ['taken', 8],
  ]);
  expect(fixture.inputs.splice(0)).toEqual([{ type: 'compact', upTo: 5 }]);
  expect(fixture.snapshots.status()).toMatchObject({ lastIndex: 8, taken: 1, isTaking: false });
  expect(fixture.snapshots.status().bytes).toBe(snapshotOf(makeLogPosition(8), 'at 8').length);
  await fixture.turn(15);
  expect(fixture.events).toEqual([]);
  await fixture.turn(16);
  expect(fixture.inputs).toEqual([{ type: 'compact', upTo: 13 }]);
});

test('byte limits trigger snapshots and retain trailing entries, including those from before a restart (§7)', async () => {
  const bytes = 64 * 1024;
  const entry = (index: number): Entry => {
    return { ...makeLogPosition(index), kind: 'command', data: new Uint8Array(bytes) };
  };
  const fixture = new SnapshotsFixture(
    { threshold: 1000, trailing: 1000, thresholdBytes: bytes, trailingBytes: 3 * bytes },
    { base: makeLogPosition(4), entries: [5, 6, 7].map(entry), snapshot: makeLogPosition(7) },
  );
  await fixture.turn(7);
  expect(fixture.events).toEqual([]);
  await fixture.turn(8, { committed: [entry(8)] });
  expect(fixture.events).toContainEqual(['taken', 8]);
  expect(fixture.inputs, 'three entries are retained').toEqual([{ type: 'compact', upTo: 5 }]);
});

test('the previous snapshot is retained while the log reaches back to it, and older ones are removed (§7)', async () => {
  const fixture = new SnapshotsFixture({ trailing: 20 });
  for (const index of [8, 16, 24]) await fixture.turn(index);
  expect(fixture.files).toEqual([16, 24]);
  fixture.snapshots.onLogBaseDurable(logIndex(16));
  await fixture.settle();
  expect(fixture.files).toEqual([16, 24]);
  fixture.snapshots.onLogBaseDurable(logIndex(17));
  await fixture.settle();
  expect(fixture.files).toEqual([24]);
  expect(fixture.inputs).toEqual([{ type: 'compact', upTo: 4 }]);
});

test('a snapshot that is being sent is retained, along with the log after it (§7)', async () => {
  const fixture = new SnapshotsFixture({ chunkBytes: 50, windowBytes: 50 });
  await fixture.turn(8);
  await fixture.turn(9, needs());
  expect(fixture.sent).toMatchObject([{ type: 'install-snapshot', last: { index: 8 }, offset: 0 }]);
  fixture.inputs.length = 0;
  await fixture.turn(16, needs());
  await fixture.turn(24, needs());
  expect(fixture.inputs, 'the follower will need the entries after index 8').toEqual([
    { type: 'compact', upTo: 8 },
    { type: 'compact', upTo: 8 },
  ]);
  fixture.snapshots.onLogBaseDurable(logIndex(20));
  await fixture.settle();
  expect(fixture.files).toEqual([8, 24]);
  fixture.sent.length = 0;
  await fixture.turn(25, needs(), response(8, 50, 2), { type: 'tick' });
  expect(fixture.sent, 'a response from an older term is ignored').toEqual([]);
  await fixture.turn(25, needs(), response(8, 50));
  expect(fixture.sent).toMatchObject([{ offset: 50 }]);
  fixture.snapshots.onPeerDisconnected(n2);
  await fixture.settle();
  expect(fixture.sent).toMatchObject([{ offset: 50 }, { offset: 50 }]);
  fixture.nowNs += RETRY_NS;
  fixture.snapshots.tick();
  await fixture.settle();
  expect(fixture.sent).toHaveLength(3);
});

test('a new snapshot is taken immediately when a follower reports the current one as corrupt (§7)', async () => {
  const fixture = new SnapshotsFixture();
  await fixture.turn(8);
  await fixture.turn(9, needs());
  fixture.events.length = 0;
  await fixture.turn(10, needs(), response(8, 0, 3, true));
  expect(fixture.events).toEqual([
    ['begun', 10],
    ['taken', 10],
  ]);
  await fixture.turn(11, needs());
  expect(fixture.sent.at(-1)).toMatchObject({ last: { index: 10 } });
});

test('a snapshot from the leader is stored, reported to the core and installed (§7)', async () => {
  const fixture = new SnapshotsFixture();
  const chunk = singleChunkSnapshot(makeLogPosition(20), 'new');
  await fixture.turn(7, { chunks: [{ from: n2, chunk }] });
  expect(fixture.inputs.splice(0)).toMatchObject([
    { type: 'snapshot-received', last: { index: 20 } },
  ]);
  expect(fixture.sent).toMatchObject([
    { type: 'snapshot-response', nextOffset: chunk.data.length },
  ]);
  expect(fixture.events.splice(0)).toEqual([['received', 20]]);
  const machine: StateMachine = fixture.snapshots.takeInstalledStateMachine(makeLogPosition(20));
  expect(machine.read('k')).toBe('new');
  expect(fixture.events.splice(0)).toEqual([['installed', 20]]);
  expect(fixture.snapshots.status()).toMatchObject({ installed: 1, lastIndex: 20, taken: 0 });
  await fixture.turn(27);
  expect(fixture.events, 'the threshold counts from the installed snapshot').toEqual([]);
  await fixture.turn(28);
  expect(fixture.events).toContainEqual(['taken', 28]);
});

test('installing a newer snapshot aborts a local snapshot in progress (§7)', async () => {
  const fixture = new SnapshotsFixture();
  const chunk = singleChunkSnapshot(makeLogPosition(20), 'new');
  const state = { lastApplied: makeLogPosition(8), machine: stateMachineWithValue('v') };
  const ready = {
    term: toTerm(3),
    chunks: [{ from: n2, chunk }],
    committed: [],
    commitIndex: logIndex(8),
    needSnapshot: [],
  };
  fixture.snapshots.afterStep([], ready as Partial<Ready> as Ready, state);
  fixture.snapshots.takeInstalledStateMachine(makeLogPosition(20));
  expect(fixture.events).toEqual([
    ['begun', 8],
    ['abandoned', 8],
    ['installed', 20],
  ]);
});

test('a received snapshot that is no longer needed is retained like a local one if it is newer (§7)', async () => {
  const fixture = new SnapshotsFixture({ trailing: 100 });
  await fixture.turn(8);
  const receive = async (index: number): Promise<void> => {
    const chunk = singleChunkSnapshot(makeLogPosition(index));
    await fixture.turn(9, { commitIndex: logIndex(5), chunks: [{ from: n2, chunk }] });
    await fixture.turn(9, { commitIndex: logIndex(index) });
  };
  await receive(6);
  expect(fixture.snapshots.status().lastIndex).toBe(8);
  await receive(8);
  await receive(9);
  expect(fixture.snapshots.status().lastIndex).toBe(9);
  fixture.snapshots.onLogBaseDurable(logIndex(0));
  await fixture.settle();
  expect(fixture.files, 'the newest snapshot and one fallback are retained').toEqual([8, 9]);
});

test('a snapshot is retried soon after ENOSPC, and a failed removal is reported as fatal', async () => {
  const fixture = new SnapshotsFixture();
  const append = fixture.disk.append.bind(fixture.disk);
  fixture.disk.append = () => {
    throw new Error('ENOSPC');
  };
  await fixture.turn(8);
  expect(fixture.events.splice(0)).toEqual([
    ['begun', 8],
    ['abandoned', 8],
  ]);
  fixture.disk.append = append;
  await fixture.turn(9);
  expect(fixture.events).toEqual([]);
  await fixture.turn(10);
  expect(fixture.events.splice(0)).toContainEqual(['taken', 10]);
  fixture.disk.remove = async () => {
    throw new Error('EIO');
  };
  await fixture.turn(18);
  fixture.snapshots.onLogBaseDurable(logIndex(15));
  await fixture.settle();
  expect(fixture.events).toContainEqual(['failed', 'Error: EIO']);
  expect(fixture.disk.files.has(snapshotName(makeLogPosition(10)))).toBe(true);
});
