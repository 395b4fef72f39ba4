import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { isVoter } from './configuration.ts';
import { nodeId, type NodeId, type Configuration } from './types.ts';

/** The format version, stored with every configuration because data outlives releases. */
const FORMAT_VERSION = 1;

const writer = ByteWriter.shared();

/** Encodes the data of a configuration entry. The caller owns the returned bytes. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  writeConfiguration(writer.discardPartialMessage(), configuration);
  return writer.takeMessage();
}

/** @throws DecodeError if the bytes are not a valid encoded configuration */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes);
  const configuration = readConfiguration(reader);
  reader.expectEnd();
  return configuration;
}

export function writeConfiguration(to: ByteWriter, configuration: Configuration): void {
  const { voters, outgoing, learners, addresses } = configuration;
  to.u8(FORMAT_VERSION);
  for (const list of [voters, outgoing, learners]) {
    to.u32(list.length);
    for (const node of list) to.text(node);
  }
  to.u32(addresses.size);
  for (const [node, address] of addresses) to.text(node).text(address);
}

export function readConfiguration(reader: ByteReader): Configuration {
  const version = reader.u8();
  if (version !== FORMAT_VERSION)
    throw new DecodeError(`unknown configuration format version ${version}`);
  const voters = readNodeIds(reader);
  const outgoing = readNodeIds(reader);
  const learners = readNodeIds(reader);
  const addresses = new Map<NodeId, string>();
  // The count is untrusted, so nothing is preallocated; reading past the end throws.
  for (let count = reader.u32(); count > 0; count--) {
    addresses.set(nodeId(reader.text()), reader.text());
  }
  const configuration = { voters, outgoing, learners, addresses };
  if (voters.length === 0 && outgoing.length > 0)
    throw new DecodeError('the new half of a joint configuration has no voter');
  if (learners.some((learner) => isVoter(configuration, learner))) {
    throw new DecodeError('a node is both a learner and a voter');
  }
  return configuration;
}

function readNodeIds(reader: ByteReader): readonly NodeId[] {
  const nodes: NodeId[] = [];
  for (let count = reader.u32(); count > 0; count--) nodes.push(nodeId(reader.text()));
  if (new Set(nodes).size !== nodes.length)
    throw new DecodeError('the configuration lists a member twice');
  return nodes;
}
