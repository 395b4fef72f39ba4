import assert from 'node:assert/strict';
import fc from 'fast-check';
import { defined } from '../../../lib/assert.ts';
import type { RestoredState } from '../../../raft/core/core.ts';
import { type Entry, logIndex, nodeId, toTerm } from '../../../raft/core/types.ts';
import { TestDriverCluster } from '../../../raft/driver/testing/drivers.ts';
import { MemoryDisk } from '../../../raft/driver/testing/memory-disk.ts';
import { Wal, WalDamage, type AtomicWalUpdate } from '../../../raft/driver/wal.ts';
import {
  encodeBatch,
  parseWalSegments,
  segmentName,
  type BatchWithLocation,
} from '../../../raft/driver/wal-segments.ts';
import { encodeTimestampedCommand } from '../../../raft/kv/stamped-command.ts';
import { concatBytes, mutateByteCopy, mutations } from './mutation.ts';
import { type FuzzerFunction, type ArbitraryValueType, OutcomeTally } from './target.ts';

const FUZZED_NODE_ID = nodeId('n1');

/** One acknowledged write to the WAL. */
const step = fc.record({
  // The term increase and the size of each appended entry.
  entries: fc.array(fc.record({ termDelta: fc.nat({ max: 1 }), size: fc.nat({ max: 40 }) }), {
    maxLength: 4,
  }),
  // The number of entries at the end of the log that the write replaces.
  replaces: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.nat({ max: 3 })),
  vote: fc.boolean(),
});

const nat = fc.nat({ max: 1000 });
const delta = fc.constantFrom(-2, -1, 1, 2, 1000, 2 ** 40);

/** Damage to one file, or a change to one batch that leaves its checksums valid. */
const damage = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant('bytes'), file: nat, mutations }) },
  { weight: 4, arbitrary: fc.record({ type: fc.constant('payload'), batch: nat, mutations }) },
  fc.record({ type: fc.constant('number'), batch: nat, delta }),
  fc.record({ type: fc.constant('remove'), file: nat }),
  fc.record({ type: fc.constant('rename'), file: nat, delta }),
  fc.record({ type: fc.constant('garbage'), bytes: fc.uint8Array({ maxLength: 200 }) }),
);

type WalWriteStep = ArbitraryValueType<typeof step>;
type WalDamageSpec = ArbitraryValueType<typeof damage>;

const input = fc.record({
  steps: fc.array(step, { minLength: 1, maxLength: 12 }),
  segmentBytesMax: fc.constantFrom(1, 200, 1000, 1_000_000),
  damage: fc.array(damage, { minLength: 1, maxLength: 3 }),
});

/** Damages the directory of a node that acknowledged writes, and starts it again. */
export const fuzzWal: FuzzerFunction = async ({ inputs, seed, path = '' }) => {
  const tally = new OutcomeTally();
  await fc.assert(
    fc.asyncProperty(input, async ({ steps, segmentBytesMax, damage: list }) => {
      const stored = await writeStepsToWal(steps, segmentBytesMax);
      const harmed = applyDamage(stored.disk, list);
      tally.incrementCount(await restartAndVerifyNode(stored.states, harmed));
    }),
    { numRuns: inputs, seed, path },
  );
  return { inputs, counts: tally.counts };
};

/** The acknowledged state after each batch of the log. */
type AckedBatchStates = readonly RestoredState[];

async function writeStepsToWal(
  steps: readonly WalWriteStep[],
  segmentBytesMax: number,
): Promise<{ readonly disk: MemoryDisk; readonly states: AckedBatchStates }> {
  const disk = new MemoryDisk();
  const { wal, restored } = await Wal.open(disk, {
    identity: { clusterId: 'test', node: FUZZED_NODE_ID },
    fsync: 'always',
    salt: 7,
    segmentBytesMax,
    onFailure: (error) => {
      throw error;
    },
  });
  const states: RestoredState[] = [restored];
  for (const one of steps) {
    const last = defined(states.at(-1), 'the initial state must be recorded');
    const records = buildRecords(one, last);
    await new Promise<void>((resolve) => wal.persist(records, resolve));
    states.push(stateAfterRecords(last, records));
  }
  return { disk, states };
}

function buildRecords(one: WalWriteStep, last: RestoredState): AtomicWalUpdate {
  const retained = last.entries.slice(0, Math.max(0, last.entries.length - one.replaces));
  const entries: Entry[] = [];
  // A leader that replaces entries has a later term than they do (Raft §5.4.3).
  let at = (last.entries.at(-1)?.term ?? 1) + (retained.length < last.entries.length ? 1 : 0);
  for (const { termDelta, size } of one.entries) {
    at += termDelta;
    const command = { type: 'put', key: 'k', value: 'v'.repeat(size) } as const;
    entries.push({
      index: logIndex(retained.length + entries.length + 1),
      term: toTerm(at),
      kind: 'command',
      data: encodeTimestampedCommand({ timeMs: 0, acknowledged: 0, command }),
    });
  }
  const hardState = { term: toTerm(at), votedFor: one.vote ? FUZZED_NODE_ID : undefined };
  return { hardState, entries };
}

function stateAfterRecords(
  last: RestoredState,
  { hardState, entries = [] }: AtomicWalUpdate,
): RestoredState {
  const from = entries[0]?.index ?? Infinity;
  const retained = last.entries.filter((entry) => entry.index < from);
  return { ...last, hardState: hardState ?? last.hardState, entries: [...retained, ...entries] };
}

interface DamagedDisk {
  readonly disk: MemoryDisk;
  /** The numbers of the batches whose bytes may have changed. */
  readonly touched: ReadonlySet<number>;
  /** Whether a batch was changed with valid checksums, which the node cannot detect. */
  readonly isForged: boolean;
}

function applyDamage(original: MemoryDisk, list: readonly WalDamageSpec[]): DamagedDisk {
  const files = new Map([...original.files].map(([name, { bytes }]) => [name, bytes]));
  const batches = parseWalSegments([...files].map(([name, bytes]) => ({ name, bytes }))).batches;
  const touched = new Set<number>();
  let isForged = false;
  for (const one of list) {
    if (one.type === 'bytes') damageBytes(files, batches, one, touched);
    else if (one.type === 'garbage') files.set(segmentName(batches.length + 5), one.bytes);
    else if (one.type === 'remove' || one.type === 'rename')
      removeOrRenameFile(files, batches, one, touched);
    else {
      isForged = true;
      forgeWalBatch(files, batches, one);
    }
  }
  const disk = new MemoryDisk();
  for (const [name, bytes] of files) disk.append(name, bytes);
  return { disk, touched, isForged };
}

function pickFile(files: ReadonlyMap<string, Uint8Array>, index: number): [string, Uint8Array] {
  return defined([...files][index % Math.max(1, files.size)], 'the WAL must have a file');
}

function damageBytes(
  files: Map<string, Uint8Array>,
  batches: readonly BatchWithLocation[],
  one: Extract<WalDamageSpec, { readonly type: 'bytes' }>,
  touched: Set<number>,
): void {
  if (files.size === 0) return;
  const [name, bytes] = pickFile(files, one.file);
  const result = mutateByteCopy(bytes, one.mutations);
  files.set(name, result.bytes);
  for (const batch of batches) {
    const isHit = batch.at < result.touched.end && batch.end > result.touched.start;
    if (batch.file.name === name && isHit) touched.add(batch.number);
  }
}

function removeOrRenameFile(
  files: Map<string, Uint8Array>,
  batches: readonly BatchWithLocation[],
  one: Extract<WalDamageSpec, { readonly type: 'remove' | 'rename' }>,
  touched: Set<number>,
): void {
  if (files.size === 0) return;
  const [name, bytes] = pickFile(files, one.file);
  for (const batch of batches) if (batch.file.name === name) touched.add(batch.number);
  files.delete(name);
  if (one.type !== 'rename') return;
  const first = batches.find(({ file }) => file.name === name)?.number ?? 1;
  const other = segmentName(Math.max(0, first + one.delta));
  // The rename also destroys any file that had the new name.
  for (const batch of batches) if (batch.file.name === other) touched.add(batch.number);
  files.set(other, bytes);
}

function forgeWalBatch(
  files: Map<string, Uint8Array>,
  batches: readonly BatchWithLocation[],
  one: Extract<WalDamageSpec, { readonly type: 'payload' | 'number' }>,
): void {
  const batch = defined(batches[one.batch % batches.length], 'the WAL must have a batch');
  const bytes = files.get(batch.file.name);
  // Earlier damage has removed the batch.
  if (bytes === undefined || bytes.length < batch.end) return;
  const payload =
    one.type === 'payload' ? mutateByteCopy(batch.payload, one.mutations).bytes : batch.payload;
  const number = batch.number + (one.type === 'number' ? one.delta : 0);
  const forged = encodeBatch(Math.max(0, number), (writer) => writer.writeRawBytes(payload), batch);
  const [before, after] = [bytes.subarray(0, batch.at), bytes.subarray(batch.end)];
  files.set(batch.file.name, concatBytes(before, forged, after));
}

/** Restarts the node on the damaged WAL, checks its state, and returns the kind of outcome. */
async function restartAndVerifyNode(
  states: AckedBatchStates,
  { disk, touched, isForged }: DamagedDisk,
): Promise<string> {
  const restoredStates: RestoredState[] = [];
  const drivers = new TestDriverCluster(1, 'always', {
    observer: () => ({ onRestored: (restored) => void restoredStates.push(restored) }),
  });
  drivers.disks.set(FUZZED_NODE_ID, disk);
  try {
    await drivers.start(FUZZED_NODE_ID);
  } catch (error) {
    if (!(error instanceof WalDamage)) throw error;
    assert.match(
      error.message,
      /wal-\d{16}\.log|batch \d+|entry \d+|the term \d+|first segment|belongs to/,
    );
    return 'refused to start and named the damage';
  }
  const restored = defined(restoredStates[0], 'the state is restored before the first step');
  // As the leader of a one-node cluster, the node commits and applies its whole log.
  await drivers.runUntilElected();
  assert.deepEqual(drivers.fatal, [], 'the node stopped after it had started');
  if (isForged) return 'accepted a forged batch with valid checksums';
  return checkNothingLost(states, restored, touched);
}

/**
 * Checks that the restored state is an acknowledged one, and that every later batch was damaged.
 * Damage at the end of a log is indistinguishable from a torn write.
 */
function checkNothingLost(
  states: AckedBatchStates,
  { hardState, entries }: RestoredState,
  touched: ReadonlySet<number>,
): string {
  const found = states.findLastIndex(
    (state) =>
      JSON.stringify(state.hardState) === JSON.stringify(hardState) &&
      sameEntries(state.entries, entries),
  );
  // Batch 1 holds only the log's identity, so `states[n]` is the state after batch n + 1.
  assert.ok(found >= 0, 'the restored state was never written');
  for (let number = found + 2; number <= states.length; number++) {
    assert.ok(touched.has(number), `the undamaged batch ${number} is missing`);
  }
  return found === states.length - 1 ? 'nothing lost' : 'dropped a damaged tail';
}

function sameEntries(a: readonly Entry[], b: readonly Entry[]): boolean {
  const key = ({ index, term: at, data }: Entry): string => `${index}/${at}/${data.join()}`;
  return a.length === b.length && a.every((entry, i) => key(entry) === (b[i] && key(b[i])));
}
