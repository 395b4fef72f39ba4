import type { Server, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { openTcpConnection, type TcpAddress, startTcpRelay } from '../relay/tcp.ts';
import { encodeField } from './jute.ts';

/** The ports on which a server listens for the other servers. */
export interface ServerPorts {
  readonly quorum: number;
  readonly election: number;
}

/** The configuration of a relay that carries quorum and election traffic over one link. */
export interface RelayConfig {
  /** The address that this node's server listens on. */
  readonly server: string;
  /** The ports are the same for all servers, since each has its own address. */
  readonly ports: ServerPorts;
  /** The address at which connections arrive from a link. */
  readonly behindLinks: TcpAddress;
  /** For each other node: its server id, the address that this server dials, and the link to it. */
  readonly peers: readonly {
    readonly id: number;
    readonly host: string;
    readonly link: TcpAddress;
  }[];
}

/** An election connection starts with a negative protocol version, a follower's with a small packet type. */
const ELECTION_FIRST_BYTE = 0xff;
/** The length of the protocol version and the caller's id. A follower's first packet is longer. */
const ELECTION_HEADER_BYTES = 16;
const LEADER_CONNECT_TRIES_MAX = 40;
const LEADER_CONNECT_RETRY_MS = 50;

/** Rejects when a port is in use. */
export function startRelay(plan: RelayConfig): Promise<Server[]> {
  const { quorum, election } = plan.ports;
  const outgoing = plan.peers.flatMap(({ host, link }) =>
    [quorum, election].map((port) => startTcpRelay({ host, port }, () => openTcpConnection(link))),
  );
  const incoming = startTcpRelay(plan.behindLinks, (socket) => connectToLocalServer(socket, plan));
  return Promise.all([...outgoing, incoming]);
}

/** Connects to the quorum or election port, depending on the connection's first bytes. */
async function connectToLocalServer(
  socket: Socket,
  { server, ports, peers }: RelayConfig,
): Promise<Socket> {
  const start = await readExactly(socket, ELECTION_HEADER_BYTES);
  if (start[0] !== ELECTION_FIRST_BYTE) {
    const leader = await connectToLeader({ host: server, port: ports.quorum });
    leader.write(start);
    return leader;
  }
  // Rewrite the greeting's address: the server connects back to it, and must use the link.
  await readExactly(socket, (await readExactly(socket, 4)).readUInt32BE());
  const caller = peers.find(({ id }) => id === Number(start.readBigInt64BE(8)));
  if (caller === undefined) throw new Error('the connecting peer is not a cluster member');
  const address = encodeField(`${caller.host}:${ports.election}`);
  const election = await openTcpConnection({ host: server, port: ports.election });
  election.write(Buffer.concat([start, address]));
  return election;
}

/** Reads exactly `count` bytes and leaves the socket paused. Rejects if it closes first. */
function readExactly(socket: Socket, count: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const onEnd = (): void =>
      reject(new Error('the peer disconnected before sending its greeting'));
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      if (received.length < count) return;
      socket.pause().off('data', onData).off('end', onEnd).off('close', onEnd);
      if (received.length > count) socket.unshift(received.subarray(count));
      resolve(received.subarray(0, count));
    };
    socket.on('data', onData).on('end', onEnd).on('close', onEnd).resume();
  });
}

/**
 * A leader opens its port only after the election, and followers retry refused connections. A link
 * never refuses, so the relay retries on their behalf.
 */
async function connectToLeader(address: TcpAddress): Promise<Socket> {
  for (let dials = 1; ; dials++) {
    try {
      return await openTcpConnection(address);
    } catch (error) {
      if (dials === LEADER_CONNECT_TRIES_MAX) throw error;
      await sleep(LEADER_CONNECT_RETRY_MS);
    }
  }
}
