import assert from 'node:assert/strict';
import fc from 'fast-check';
import { defined } from '../../../lib/assert.ts';
import { DecodeError } from '../../../lib/bytes.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { nodeId, type NodeId } from '../../../raft/core/types.ts';
import { encodePeerMessage } from '../../../raft/driver/peer-message.ts';
import { TestDriverCluster } from '../../../raft/driver/testing/drivers.ts';
import { WalDamage } from '../../../raft/driver/wal.ts';
import { type ReceiverLogState, forgedMessage } from './forged-messages.ts';
import { mutateByteCopy, mutations } from './mutation.ts';
import { type FuzzerFunction, type ArbitraryValueType, OutcomeTally } from './target.ts';

const FORGED_MESSAGES_PER_CLUSTER_MAX = 60;
const NODE_IDS = ['n1', 'n2', 'n3'].map(nodeId);

const delivery = fc.record({
  lie: forgedMessage,
  to: fc.nat({ max: 2 }),
  from: fc.nat({ max: 2 }),
  damage: fc.oneof({ weight: 4, arbitrary: fc.constant(null) }, mutations),
  waitMs: fc.constantFrom(0, 0, 0, 1, 50, 500),
});

const input = fc.record({
  lies: fc.array(delivery, {
    minLength: 1,
    maxLength: FORGED_MESSAGES_PER_CLUSTER_MAX,
    size: 'max',
  }),
  writes: fc.nat({ max: 6 }),
});

/**
 * Sends arbitrary decodable messages from authenticated peers to a working cluster. Raft guarantees
 * nothing under Byzantine faults (§5), but a node must not crash, and must restart from its disk.
 */
export const fuzzLiars: FuzzerFunction = async ({ inputs, seed, path = '' }) => {
  const tally = new OutcomeTally();
  await fc.assert(
    fc.asyncProperty(input, async ({ lies, writes }) => {
      tally.incrementCount('messages sent', lies.length);
      const sent: string[] = [];
      try {
        await sendForgedMessages(await startTestCluster(writes, tally), lies, { sent, tally });
      } catch (cause) {
        throw new Error(`the cluster received\n${sent.join('\n')}`, { cause });
      }
    }),
    // A cluster gets half of the maximum on average; the rest is a margin.
    { numRuns: Math.ceil((2.3 * inputs) / FORGED_MESSAGES_PER_CLUSTER_MAX) + 5, seed, path },
  );
  return { inputs: tally.counts['messages sent'] ?? 0, counts: tally.counts };
};

async function sendForgedMessages(
  drivers: TestDriverCluster,
  lies: readonly ArbitraryValueType<typeof delivery>[],
  { sent, tally }: { readonly sent: string[]; readonly tally: OutcomeTally },
): Promise<void> {
  const stillUp = (): void => {
    assert.deepEqual(drivers.fatal, [], 'a node stopped');
  };
  for (const { lie: make, to, from, damage, waitMs } of lies) {
    const liar = defined(NODE_IDS[from === to ? (from + 1) % 3 : from], 'the node must exist');
    const target = defined(NODE_IDS[to], 'the node must exist');
    const message = make(readLogState(drivers, target));
    const bytes = encodePeerMessage(message);
    sent.push(
      `${liar} to ${target}: ${JSON.stringify(message)}${damage === null ? '' : ' damaged'}`,
    );
    const received = damage === null ? bytes : mutateByteCopy(bytes, damage).bytes;
    tally.incrementCount(
      tryReceiveMessage(() => drivers.driver(target).handlePeerMessage(liar, received)),
    );
    await drivers.advanceClock(waitMs * MILLISECOND);
    stillUp();
  }
  await drivers.advanceClock(100 * MILLISECOND);
  stillUp();
  for (const id of NODE_IDS) await restartNode(drivers, id);
}

async function startTestCluster(writes: number, tally: OutcomeTally): Promise<TestDriverCluster> {
  const drivers = new TestDriverCluster(3, 'always', {
    snapshots: { threshold: 4, trailing: 2, sliceBytes: 64, chunkBytes: 64, windowBytes: 128 },
    observer: () => ({ onSnapshotEvent: ({ type }) => tally.incrementCount(`snapshots ${type}`) }),
    driver: {
      onRejected: ({ reason }) =>
        tally.incrementCount(`rejected: ${reason.replaceAll(/\d+/g, 'N')}`),
    },
  });
  // Nodes that accepted a forged message may send messages that others reject.
  drivers.route = (_from, _to, _bytes, arrive) =>
    drivers.scheduleAfter(0, () =>
      tally.incrementCount(`between nodes: ${tryReceiveMessage(arrive)}`),
    );
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  for (let i = 0; i < writes; i++) {
    await drivers.request(leader, {
      type: 'command',
      command: { type: 'put', key: 'k', value: `${i}` },
    });
  }
  return drivers;
}

function readLogState(drivers: TestDriverCluster, id: NodeId): ReceiverLogState {
  const { term, commitIndex, log } = drivers.driver(id).status();
  return { term, commitIndex, ...log };
}

/** Receives as the transport does: an undecodable message closes the connection. */
function tryReceiveMessage(receive: () => void): string {
  try {
    receive();
    return 'heard';
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return 'refused: the connection would be closed';
  }
}

async function restartNode(drivers: TestDriverCluster, id: NodeId): Promise<void> {
  drivers.crash(id);
  try {
    await drivers.start(id);
  } catch (error) {
    if (error instanceof WalDamage)
      assert.fail(`a forged message made the disk unreadable: ${error.message}`);
    throw error;
  }
}
