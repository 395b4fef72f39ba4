import type http from 'node:http';
import { type NodeId, nodeId } from '../../core/types.ts';
import type { Driver } from '../../driver/driver.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from '../../driver/membership.ts';
import { BadRequest, methodNotAllowed } from '../bad-request.ts';
import { getField } from '../fields.ts';
import type { JsonBodyReader } from '../json-body.ts';
import { parseAddress } from '../peer-address.ts';
import type { RouteHandler } from './call.ts';

/** The driver methods that `/cluster/members` uses. */
export type MembershipDriverMethods = Pick<Driver, 'changeMembers' | 'status'>;

/** More voters are almost certainly a mistake, since every write waits for half of them. */
const VOTERS_MAX = 100;
const NODE_NAME_BYTES_MAX = 128;

interface ClusterApiRequest {
  readonly control: MembershipDriverMethods;
  readonly bodies: JsonBodyReader;
  readonly request: http.IncomingMessage;
  readonly method: string;
  /** The path after `/cluster/`. */
  readonly rest: string;
}

export interface ClusterReply {
  readonly status: number;
  readonly body: object;
}

/**
 * `GET /cluster/members` returns the membership according to this node's log. `POST` with
 * `{"voters":["n1",…],"addresses":{"n4":"HOST:PORT"}}` changes the voters and responds once the
 * change is committed (Raft §6).
 *
 * @throws BadRequest
 */
export async function serveClusterMembers(call: ClusterApiRequest): Promise<ClusterReply> {
  const { control, method, rest } = call;
  if (rest !== 'members') throw new BadRequest(404, 'unknown path; expected /cluster/members');
  if (method === 'GET') return { status: 200, body: describeMembership(control) };
  if (method !== 'POST') throw methodNotAllowed(method, ['GET', 'POST']);
  const body = await new Promise<object>((resolve, reject) =>
    call.bodies.read(call.request, resolve, reject),
  );
  const change = parseMembershipChange(body);
  const answer = await new Promise<MembershipChangeResponse>((done) =>
    control.changeMembers(change, done),
  );
  if (answer.type === 'ok') {
    return { status: 200, body: { voters: change.voters, index: answer.index } };
  }
  return { status: 503, body: { error: answer.error, definite: answer.type === 'refused' } };
}

function describeMembership(control: MembershipDriverMethods): object {
  const { id, leader = null, term, members } = control.status();
  return { ...members, leader, term, servedBy: id };
}

function parseMembershipChange(body: object): RequestedVoterSet {
  const named = getField(body, 'voters');
  if (!Array.isArray(named) || named.length === 0 || named.length > VOTERS_MAX) {
    throw new BadRequest(400, `voters must be a list of 1 to ${VOTERS_MAX} names`);
  }
  const voters = named.map(parseNodeName);
  if (new Set(voters).size < voters.length) {
    throw new BadRequest(400, 'voters must not list a node twice');
  }
  return { voters, addresses: parseAddresses(getField(body, 'addresses'), voters) };
}

function parseNodeName(name: unknown): NodeId {
  if (typeof name !== 'string' || name === '' || !name.isWellFormed()) {
    throw new BadRequest(400, 'a node name must be a non-empty string');
  }
  if (Buffer.byteLength(name) > NODE_NAME_BYTES_MAX) {
    throw new BadRequest(400, `a node name is longer than ${NODE_NAME_BYTES_MAX} bytes`);
  }
  return nodeId(name);
}

function parseAddresses(
  addresses: unknown,
  voters: readonly NodeId[],
): ReadonlyMap<NodeId, string> {
  if (addresses === undefined) return new Map();
  if (typeof addresses !== 'object' || addresses === null || Array.isArray(addresses)) {
    throw new BadRequest(400, 'addresses must be an object that maps node names to HOST:PORT');
  }
  return new Map(
    Object.entries(addresses).map(([name, address]: [string, unknown]): [NodeId, string] => {
      if (!voters.some((voter) => voter === name)) {
        throw new BadRequest(400, `addresses contains ${name}, which is not among the voters`);
      }
      if (typeof address !== 'string' || parseAddress(address) === undefined) {
        throw new BadRequest(400, `the address of ${name} must be HOST:PORT`);
      }
      return [nodeId(name), address];
    }),
  );
}

/**
 * `POST /cluster/transfer` with `{"to":"n2"}` transfers leadership, by default to the most
 * up-to-date voter (thesis §3.10). The `value` of the response is the new leader.
 */
export const transferRoute: RouteHandler = (call) => {
  if (call.rest !== 'transfer')
    throw new BadRequest(404, 'unknown path; expected /cluster/transfer');
  if (call.method !== 'POST') throw methodNotAllowed(call.method, ['POST']);
  return (body) => {
    const to = getField(body, 'to');
    if (to === undefined) return { type: 'transfer', to };
    if (typeof to !== 'string' || to === '' || !to.isWellFormed()) {
      throw new BadRequest(400, 'the field "to" must be a node name');
    }
    return { type: 'transfer', to: nodeId(to) };
  };
};
