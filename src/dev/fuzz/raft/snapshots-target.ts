import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { assertNever, defined } from '../../../lib/assert.ts';
import { logIndex, nodeId, toTerm } from '../../../raft/core/types.ts';
import { parseSnapshotName, snapshotName } from '../../../raft/driver/snapshot-format.ts';
import { MemoryDisk } from '../../../raft/driver/testing/memory-disk.ts';
import { TestDriverCluster } from '../../../raft/driver/testing/drivers.ts';
import { WalDamage } from '../../../raft/driver/wal.ts';
import { mutateByteCopy, mutations } from './mutation.ts';
import {
  decodeSnapshotRecords,
  encodeSnapshotRecords,
  type SnapshotFileChunk,
} from './snapshot-chunks.ts';
import { type FuzzerFunction, type ArbitraryValueType, OutcomeTally } from './target.ts';

const FUZZED_NODE_ID = nodeId('n1');
const KEY_COUNT = 10;
/** For each data directory: the number of writes, and the entries retained before a snapshot. */
const WRITE_AND_RETENTION_COUNTS = [
  { writes: 25, trailing: 7 },
  { writes: 41, trailing: 1000 },
  { writes: 60, trailing: 25 },
  { writes: 77, trailing: 1000 },
  { writes: 120, trailing: 7 },
];

const nat = fc.nat({ max: 1000 });
const delta = fc.integer({ min: -30, max: 30 });
const damage = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant('bytes'), file: nat, mutations }) },
  // The content of a chunk changes, but every checksum is valid.
  {
    weight: 5,
    arbitrary: fc.record({ type: fc.constant('forge'), file: nat, chunk: nat, mutations }),
  },
  fc.record({ type: fc.constantFrom('drop-piece', 'swap-pieces'), file: nat, chunk: nat }),
  fc.record({ type: fc.constant('remove'), file: nat }),
  fc.record({ type: fc.constantFrom('rename', 'copy'), file: nat, delta }),
  fc.record({ type: fc.constant('garbage'), delta, bytes: fc.uint8Array({ maxLength: 300 }) }),
);

type SnapshotDamage = ArbitraryValueType<typeof damage>;

const input = fc.record({
  node: fc.nat({ max: WRITE_AND_RETENTION_COUNTS.length - 1 }),
  damage: fc.array(damage, { minLength: 1, maxLength: 3 }),
});

/** The files of a stopped node, and the writes that it had acknowledged. */
interface NodeFilesAndAckedWrites {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly values: ReadonlyMap<string, string>;
}

/** Damages the snapshots of a node that acknowledged writes, and starts it again. */
export const fuzzSnapshots: FuzzerFunction = async ({ inputs, seed, path = '' }) => {
  const tally = new OutcomeTally();
  const stored = await Promise.all(
    WRITE_AND_RETENTION_COUNTS.map(({ writes, trailing }) =>
      populateDataDirectory(writes, trailing),
    ),
  );
  await fc.assert(
    fc.asyncProperty(input, async ({ node, damage: list }) => {
      const before = defined(stored[node], 'each spec must have a stored node');
      tally.incrementCount(await restartAndVerifyNode(before, applyDamage(before.files, list)));
    }),
    { numRuns: inputs, seed, path },
  );
  return { inputs, counts: tally.counts };
};

/** @param damages - collects the corrupt snapshots that a node reports at startup */
function createTestDrivers(trailing: number, damages: string[] = []): TestDriverCluster {
  return new TestDriverCluster(1, 'always', {
    snapshots: { threshold: 20, trailing, sliceBytes: 64 },
    segmentBytesMax: 600,
    observer: () => ({
      onSnapshotEvent(event) {
        if (event.type === 'restored') damages.push(...event.damages);
      },
    }),
  });
}

async function populateDataDirectory(
  writes: number,
  trailing: number,
): Promise<NodeFilesAndAckedWrites> {
  const nodes = createTestDrivers(trailing);
  await nodes.startAll();
  await nodes.runUntilElected();
  const values = new Map<string, string>();
  for (let i = 0; i < writes; i++) {
    const key = `k${i % KEY_COUNT}`;
    const value = `value ${i}`;
    const answer = await nodes.request(FUZZED_NODE_ID, {
      type: 'command',
      command: { type: 'put', key, value },
    });
    assert.equal(answer?.type, 'ok');
    values.set(key, value);
  }
  await nodes.runUntil(() => !nodes.driver(FUZZED_NODE_ID).status().snapshot.isTaking);
  nodes.driver(FUZZED_NODE_ID).stop();
  const disk = defined(nodes.disks.get(FUZZED_NODE_ID), 'the node must have a disk');
  const files = new Map([...disk.files].map(([name, { bytes }]) => [name, bytes]));
  assert.ok([...files.keys()].some((name) => parseSnapshotName(name) !== undefined));
  return { files, values };
}

interface DamagedFiles {
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Whether a snapshot was changed with valid checksums, which the node cannot detect. */
  readonly isForged: boolean;
}

function applyDamage(
  original: ReadonlyMap<string, Uint8Array>,
  list: readonly SnapshotDamage[],
): DamagedFiles {
  const files = new Map(original);
  let isForged = false;
  for (const one of list) {
    const snapshots = [...files].filter(([name]) => parseSnapshotName(name) !== undefined);
    if (one.type === 'garbage') files.set(snapshotFileNameAt(one.delta + 100), one.bytes);
    else {
      const file = snapshots[one.file % Math.max(1, snapshots.length)];
      if (file !== undefined && damageFile(files, file, one)) isForged = true;
    }
  }
  return { files, isForged };
}

/** Damages one file, and returns whether it was forged with valid checksums. */
function damageFile(
  files: Map<string, Uint8Array>,
  [name, bytes]: readonly [string, Uint8Array],
  one: Exclude<SnapshotDamage, { readonly type: 'garbage' }>,
): boolean {
  switch (one.type) {
    case 'bytes':
      files.set(name, mutateByteCopy(bytes, one.mutations).bytes);
      return false;
    case 'remove':
      files.delete(name);
      return false;
    case 'rename':
    case 'copy': {
      if (one.type === 'rename') files.delete(name);
      const last = defined(parseSnapshotName(name), 'only snapshot files are damaged');
      files.set(snapshotFileNameAt(last.index + one.delta, last.term), bytes);
      return false;
    }
    case 'forge':
    case 'drop-piece':
    case 'swap-pieces':
      return forgeSnapshotFile(files, name, bytes, one);
    default:
      return assertNever(one);
  }
}

function forgeSnapshotFile(
  files: Map<string, Uint8Array>,
  name: string,
  bytes: Uint8Array,
  one: Extract<SnapshotDamage, { readonly type: 'forge' | 'drop-piece' | 'swap-pieces' }>,
): boolean {
  const chunks = tryDecodeRecords(bytes);
  const at = one.chunk % Math.max(1, chunks.length);
  const chunk = chunks[at];
  // Earlier damage left no valid chunk to forge.
  if (chunk === undefined) return false;
  if (one.type === 'forge') {
    chunks[at] = { ...chunk, payload: mutateByteCopy(chunk.payload, one.mutations).bytes };
  } else if (one.type === 'drop-piece') chunks.splice(at, 1);
  else chunks.push(...chunks.splice(at, 1));
  files.set(name, encodeSnapshotRecords(chunks));
  return true;
}

function tryDecodeRecords(bytes: Uint8Array): SnapshotFileChunk[] {
  try {
    return decodeSnapshotRecords(bytes);
  } catch {
    return [];
  }
}

function snapshotFileNameAt(index: number, at = 1): string {
  return snapshotName({ index: logIndex(Math.max(0, index)), term: toTerm(at) });
}

/** Restarts the node on the damaged files, checks its data, and returns the kind of outcome. */
async function restartAndVerifyNode(
  { files, values }: NodeFilesAndAckedWrites,
  harmed: DamagedFiles,
): Promise<string> {
  const damages: string[] = [];
  const nodes = createTestDrivers(1000, damages);
  const disk = new MemoryDisk();
  for (const [name, bytes] of harmed.files) disk.append(name, bytes);
  nodes.disks.set(FUZZED_NODE_ID, disk);
  try {
    await nodes.start(FUZZED_NODE_ID);
  } catch (error) {
    if (!(error instanceof WalDamage)) throw error;
    assert.match(error.message, /snapshot|entry \d+|the term \d+/);
    return 'refused to start and named the damage';
  }
  await nodes.runUntilElected();
  assert.deepEqual(nodes.fatal, [], 'the node stopped after it had started');
  if (harmed.isForged) return 'accepted a forged file with valid checksums';
  for (const [key, value] of values) {
    const answer = await nodes.request(FUZZED_NODE_ID, {
      type: 'read',
      key,
      consistency: 'linearizable',
    });
    assert.equal(answer?.type === 'ok' && answer.value, value, `${key} was acknowledged`);
  }
  const isSame = [...files].every(([name, bytes]) =>
    isDeepStrictEqual(bytes, harmed.files.get(name)),
  );
  if (isSame) return damages.length > 0 ? 'served, and reported other damage' : 'not affected';
  return damages.length > 0
    ? 'served from another snapshot, the damage reported'
    : 'served from the log alone';
}
