import type { NodeStatus, ProbeFailure } from '../../contracts/target.ts';
import type { TcpAddress } from '../relay/tcp.ts';
import { Connection, makeRemainingTimeGetter } from './connection.ts';
import { isErrorReply, type Reply } from './reply.ts';
import { SENTINEL_MASTER_NAME, formatHostPort } from './sentinel.ts';

type ReplyFields = ReadonlyMap<string, string>;
/** Sends a command and returns its reply, or null if there is none. */
type SendCommand = (...items: readonly string[]) => Promise<Reply>;

/**
 * Probes the nodes of one cluster. Redis has no terms, but Sentinels number their failovers. A
 * server's term is the last epoch in which a Sentinel reported it, or its primary, as the primary.
 */
export class RedisStatusProber {
  /** Node names by advertised address. Empty without Sentinels. */
  readonly #names = new Map<string, string>();
  /** The last epoch in which each node was the primary. */
  readonly #epochs = new Map<string | undefined, number>();

  /** Registers a node of a cluster with Sentinels. */
  registerNode(node: string, announced: TcpAddress): void {
    this.#names.set(formatHostPort(announced), node);
  }

  async probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure | undefined> {
    await using connection = new Connection(url);
    const leftNs = makeRemainingTimeGetter(timeoutNs);
    const send: SendCommand = async (...items) => {
      const result = await connection.sendAndReadReply(items, leftNs());
      return result.type === 'reply' ? result.reply : null;
    };
    // A server that is loading its data responds to INFO but rejects PING.
    const pong = await send('PING');
    if (pong !== 'PONG') return isErrorReply(pong) ? { failure: pong.refusal } : undefined;
    const text = await send('INFO');
    if (typeof text !== 'string') return undefined;
    const info = parseFields(text.split('\r\n').flatMap((line) => `${line}:`.split(':', 2)));
    if (!info.has('role') && this.#names.size === 0)
      return {
        failure: 'the endpoint is a Sentinel, which holds no data; pass the servers instead',
      };
    const status = await (info.has('role')
      ? this.#serverStatus(info, send)
      : this.#sentinelStatus(send));
    return (
      status && { ...status, version: info.get('valkey_version') ?? info.get('redis_version') }
    );
  }

  async #serverStatus(info: ReplyFields, send: SendCommand): Promise<NodeStatus | undefined> {
    const isPrimary = info.get('role') === 'master';
    const isLinked = info.get('master_link_status') === 'up';
    // A replica's offset is 1 until it first syncs, and until then it has nothing to serve.
    const hasData = Number(info.get('slave_repl_offset')) > 1;
    if (!isPrimary && !isLinked && !hasData) return undefined;
    if (this.#names.size === 0) return { role: isPrimary ? 'leader' : 'follower', term: 0 };
    if (!isPrimary) {
      const leader = this.#nodeNameAtAddress(info, 'master_host', 'master_port');
      const term = this.#epochs.get(leader) ?? 0;
      return { role: 'follower', term, leader: isLinked ? leader : undefined };
    }
    const config = parseFields(await send('CONFIG', 'GET', 'replica-announce-*'));
    const leader = this.#nodeNameAtAddress(config, 'replica-announce-ip', 'replica-announce-port');
    if (leader === undefined) return undefined;
    const term = this.#epochs.get(leader);
    return term === undefined ? { role: 'candidate', term: 0 } : { role: 'leader', term, leader };
  }

  async #sentinelStatus(send: SendCommand): Promise<NodeStatus | undefined> {
    const primary = parseFields(await send('SENTINEL', 'MASTER', SENTINEL_MASTER_NAME));
    const leader = this.#nodeNameAtAddress(primary, 'ip', 'port');
    if (leader === undefined) return undefined;
    const term = Number(primary.get('config-epoch'));
    const flags = primary.get('flags') ?? '';
    // The Sentinel that runs a failover reports the new epoch with the old address.
    if (flags.includes('failover_in_progress')) return { role: 'follower', term };
    this.#epochs.set(leader, Math.max(term, this.#epochs.get(leader) ?? 0));
    // Any other flag means that the Sentinel suspects the primary.
    return { role: 'follower', term, leader: flags === 'master' ? leader : undefined };
  }

  #nodeNameAtAddress(fields: ReplyFields, host: string, port: string): string | undefined {
    return this.#names.get(`${fields.get(host)} ${fields.get(port)}`);
  }
}

/** Parses a reply of alternating names and values. */
export function parseFields(reply: Reply): ReplyFields {
  const items = Array.isArray(reply) ? reply.map(String) : [];
  return new Map(items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1] ?? '']] : [])));
}
