import fc from 'fast-check';
import { assertNever } from '../../../lib/assert.ts';
import { DecodeError } from '../../../lib/bytes.ts';
import { decodePeerMessage, encodePeerMessage } from '../../../raft/driver/peer-message.ts';
import { checkPeerMessage } from '../../../raft/driver/peer-check.ts';
import { encodeFrame, encodeHandshake, FrameReader } from '../../../raft/node/frames.ts';
import { sendOnNewConnection } from './connection.ts';
import { FuzzedProcessCluster } from './live-cluster.ts';
import { forgedMessage } from './forged-messages.ts';
import { concatBytes, mutateByteCopy, type Mutation, mutations } from './mutation.ts';
import type { FuzzerFunction, ArbitraryValueType } from './target.ts';

/** A node accepts more connections than this from one peer, so the real peers are not displaced. */
const CONCURRENT_CONNECTIONS = 3;

const ASSUMED_RECEIVER_STATE = { term: 3, firstIndex: 1, lastIndex: 9, commitIndex: 8 };
const payload = fc.oneof(
  {
    weight: 3,
    arbitrary: forgedMessage.map((make) => encodePeerMessage(make(ASSUMED_RECEIVER_STATE))),
  },
  fc.uint8Array({ maxLength: 200 }),
);
const someMutations = fc.oneof(fc.constant<Mutation[]>([]), mutations);

/** A frame with a valid checksum and any payload, a damaged frame, a handshake or raw bytes. */
const chunk = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ type: fc.constant('frame'), payload, mutations: someMutations }),
  },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('damaged'), payload, mutations }) },
  fc.record({ type: fc.constant('handshake'), mutations: someMutations }),
  fc.record({
    type: fc.constant('raw'),
    bytes: fc.oneof(
      fc.uint8Array({ maxLength: 400 }),
      fc.constantFrom('GET / HTTP/1.1\r\n\r\n', '\u0016\u0003\u0001', '{}').map(toBytes),
    ),
  }),
);

const stream = fc.record({
  to: fc.nat({ max: 2 }),
  from: fc.nat({ max: 1 }),
  /** The damage to the handshake, and whether its checksum is still valid. */
  handshake: fc.oneof(
    { weight: 4, arbitrary: fc.constant(undefined) },
    fc.record({ mutations, isFrame: fc.boolean() }),
  ),
  hasHandshake: fc.oneof({ weight: 5, arbitrary: fc.constant(true) }, fc.constant(false)),
  chunks: fc.array(chunk, { maxLength: 4 }),
});

/**
 * Sends raw bytes, damaged frames, undecodable messages and bad handshakes to the peer ports.
 * `fuzzLiars` covers decodable messages.
 */
export const fuzzPeers: FuzzerFunction = async (options) => {
  await using cluster = await FuzzedProcessCluster.start({ hasToken: true });
  const load = { stream, connections: CONCURRENT_CONNECTIONS, batchesPerHealthCheck: 200 };
  return await cluster.sendFuzzedStreams(options, load, async (one) => {
    const { bytes, what } = encodePeerStream(one, cluster.token ?? '');
    await sendOnNewConnection(cluster.node(one.to).peerPort, bytes, 0);
    return [what];
  });
};

function encodePeerStream(
  { to, from, handshake, hasHandshake, chunks }: ArbitraryValueType<typeof stream>,
  token: string,
): { readonly bytes: Uint8Array; readonly what: string } {
  const ids = ['n1', 'n2', 'n3'];
  const own = ids[to] ?? '';
  const [peer = ''] = ids.filter((id) => id !== own).slice(from);
  const whole = encodeHandshake({ clusterId: 'test', from: peer, to: own, clientUrl: '', token });
  let head: Uint8Array = whole;
  if (handshake !== undefined) {
    head = handshake.isFrame
      ? encodeFrame('handshake', mutateByteCopy(whole.subarray(10), handshake.mutations).bytes)
      : mutateByteCopy(whole, handshake.mutations).bytes;
  }
  const parts = chunks
    .map((one) => encodeStreamChunk(one, whole))
    .filter((bytes) => !hasDecodableMessage(bytes));
  if (hasHandshake) parts.unshift(head);
  const what = !hasHandshake
    ? 'streams without a handshake'
    : handshake !== undefined
      ? 'streams with a damaged handshake'
      : 'streams with a valid handshake';
  return { bytes: concatBytes(...parts), what };
}

function encodeStreamChunk(
  one: ArbitraryValueType<typeof chunk>,
  handshake: Uint8Array,
): Uint8Array {
  switch (one.type) {
    case 'frame':
      return encodeFrame('message', mutateByteCopy(one.payload, one.mutations).bytes);
    case 'damaged':
      return mutateByteCopy(encodeFrame('message', one.payload), one.mutations).bytes;
    case 'handshake':
      return mutateByteCopy(handshake, one.mutations).bytes;
    case 'raw':
      return one.bytes;
    default:
      return assertNever(one);
  }
}

/** Returns whether the bytes contain a decodable message, which this fuzzer must not send. */
function hasDecodableMessage(bytes: Uint8Array): boolean {
  try {
    for (const { kind, payload: read } of new FrameReader().decodeFramesFromChunk(bytes)) {
      if (kind !== 'message') continue;
      const message = decodePeerMessage(read);
      if (message.type === 'raft') checkPeerMessage(message.message);
      return true;
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return false;
}

function toBytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
