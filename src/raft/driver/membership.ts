import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { isJoint } from '../core/configuration.ts';
import {
  type MembershipChangeRefusal,
  type LogIndex,
  nodeId,
  type NodeId,
  type Configuration,
} from '../core/types.ts';

/** The new set of voters. All other members are removed. */
export interface RequestedVoterSet {
  readonly voters: readonly NodeId[];
  /** The peer addresses (`HOST:PORT`) of members that the cluster does not know yet. */
  readonly addresses: ReadonlyMap<NodeId, string>;
}

export type MembershipChangeResponse =
  /** C_new is committed at this index. */
  | { readonly type: 'ok'; readonly index: number }
  /** The request did not change the voters and never will. */
  | { readonly type: 'refused'; readonly error: string }
  /** The change may have happened or may still happen. */
  | { readonly type: 'unknown'; readonly error: string };

/** The node's configuration as reported in `/status`. */
export interface MembersStatus {
  readonly voters: readonly NodeId[];
  /** C_old during joint consensus. */
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly addresses: Readonly<Record<string, string>>;
  /** The index of the configuration's entry; 0 for the initial configuration. */
  readonly index: LogIndex;
  readonly joint: boolean;
  readonly committed: boolean;
}

export function membersStatus(ready: {
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  readonly commitIndex: LogIndex;
}): MembersStatus {
  const { configuration, configurationIndex, commitIndex } = ready;
  const { voters, outgoing, learners, addresses } = configuration;
  return {
    voters,
    outgoing,
    learners,
    addresses: Object.fromEntries(addresses),
    index: configurationIndex,
    joint: isJoint(configuration),
    committed: configurationIndex <= commitIndex,
  };
}

export const CHANGE_REJECTION_MESSAGES: Readonly<Record<MembershipChangeRefusal, string>> = {
  'not-leader': 'this node is not the leader',
  'change-under-way': 'another membership change is in progress',
  'too-early': 'this leader has committed nothing in its term yet',
  'bad-voters': 'the list of voters is empty or contains a duplicate',
  behind: 'the new members did not catch up in time; the voters are unchanged',
  unheard: 'a majority of the new voters is not responding; the voters are unchanged',
  'leadership-lost':
    'this node lost leadership before the membership change began; the voters are unchanged',
};

export function writeMembershipChange(
  writer: ByteWriter,
  { voters, addresses }: RequestedVoterSet,
): void {
  writer.u32(voters.length);
  for (const voter of voters) writer.text(voter);
  writer.u32(addresses.size);
  for (const [node, address] of addresses) writer.text(node).text(address);
}

export function readMembershipChange(reader: ByteReader): RequestedVoterSet {
  const voters: NodeId[] = [];
  for (let count = reader.u32(); count > 0; count--) voters.push(nodeId(reader.text()));
  const addresses = new Map<NodeId, string>();
  for (let count = reader.u32(); count > 0; count--) {
    addresses.set(nodeId(reader.text()), reader.text());
  }
  return { voters, addresses };
}

const CHANGE_RESPONSE_TYPES = [
  'ok',
  'refused',
  'unknown',
] as const satisfies readonly MembershipChangeResponse['type'][];

export function writeChangeResponse(writer: ByteWriter, answer: MembershipChangeResponse): void {
  writer.u8(CHANGE_RESPONSE_TYPES.indexOf(answer.type));
  if (answer.type === 'ok') writer.u53(answer.index);
  else writer.text(answer.error);
}

export function readChangeResponse(reader: ByteReader): MembershipChangeResponse {
  const type = CHANGE_RESPONSE_TYPES[reader.u8()];
  if (type === undefined) throw new DecodeError('unknown membership change response type');
  return type === 'ok' ? { type, index: reader.u53() } : { type, error: reader.text() };
}
