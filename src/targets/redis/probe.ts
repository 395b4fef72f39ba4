import type { NodeStatus, ProbeFailure } from '../../contracts/target.ts';
import { variableOf } from '../../lib/endpoint.ts';
import { ProbeConnections } from '../endpoints/probe-connections.ts';
import { Connection, makeRemainingTimeGetter } from './connection.ts';
import type { Deployment } from './deployment.ts';
import { isErrorReply, type Reply } from './reply.ts';
import { findRedisLogin } from './url.ts';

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

  /** The Sentinels that have discovered the whole cluster, by URL. */
  readonly #informed = new Set<string>();
  readonly #sentinels: number;
  readonly #connections = new ProbeConnections(
    (url) => new Connection(url),
    (url) => variableOf(url) !== undefined || findRedisLogin(url).tls !== undefined,
  );

  /** Set for the servers of `--endpoints`. */
  deployment: Deployment | undefined;

  /** @param sentinels - the number of registered nodes that are Sentinels */
  constructor(sentinels = 0) {
    this.#sentinels = sentinels;
  }

  /** Registers an address, as `HOST:PORT`, of a node of a cluster with Sentinels. */
  registerNode(node: string, address: string): void {
    this.#names.set(address.toLowerCase(), node);
  }

  async probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure | undefined> {
    // A connection closes only if its probe returns nothing.
    let unsent: ProbeFailure | undefined;
    const onUnsent = (failure: string): void => void (unsent ??= { failure });
    const status = await this.#connections.lend(url, timeoutNs, (...args) =>
      this.#readStatus(url, ...args, onUnsent),
    );
    return status ?? unsent;
  }

  async #readStatus(
    url: string,
    connection: Connection,
    timeoutNs: number,
    onUnsent: (error: string) => void,
  ): Promise<NodeStatus | ProbeFailure | undefined> {
    const leftNs = makeRemainingTimeGetter(timeoutNs);
    const send: SendCommand = async (...items) => {
      const result = await connection.sendAndReadReply(items, leftNs());
      if (result.type === 'never-sent') onUnsent(result.error);
      return result.type === 'reply' ? result.reply : null;
    };
    // A server that is loading its data responds to INFO but rejects PING.
    const pong = await send('PING');
    if (isErrorReply(pong) && pong.refusal.startsWith('NOAUTH'))
      return { failure: 'the server requires a password, but the URL has none', isMistake: true };
    if (pong !== 'PONG') return isErrorReply(pong) ? { failure: pong.refusal } : undefined;
    const text = await send('INFO');
    if (isErrorReply(text)) return this.deployment?.assumeStatus(url);
    if (typeof text !== 'string') return undefined;
    const info = parseInfo(text);
    const isWritableReplica = info.get('slave_read_only') === '0';
    this.deployment?.noticeRole(url, isWritableReplica);
    // Gong's clients write to no replica of a running cluster.
    const isReadOnly =
      info.get('slave_read_only') === '1' || (isWritableReplica && this.deployment !== undefined);
    if (!info.has('role') && this.#names.size === 0)
      return {
        failure: 'the endpoint is a Sentinel, which holds no data; pass the servers instead',
      };
    const status = info.has('role')
      ? this.#serverStatus(url, info)
      : await this.#sentinelStatus(url, send);
    if (status === undefined || 'failure' in status) return status;
    // A new pid reveals a restart that falls between two probes.
    const pid = Number(info.get('process_id')) || undefined;
    const evictedKeys = Number(info.get('evicted_keys')) || undefined;
    return {
      ...status,
      ...(isReadOnly && { isReadOnly }),
      pid,
      evictedKeys,
      version: info.get('valkey_version') ?? info.get('redis_version'),
    };
  }

  #serverStatus(url: string, info: ReplyFields): NodeStatus | undefined {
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
    const leader = this.#names.get(new URL(url).host);
    if (leader === undefined) return undefined;
    const term = this.#epochs.get(leader);
    return term === undefined ? { role: 'candidate', term: 0 } : { role: 'leader', term, leader };
  }

  async #sentinelStatus(
    url: string,
    send: SendCommand,
  ): Promise<NodeStatus | ProbeFailure | undefined> {
    const reply = await send('SENTINEL', 'MASTERS');
    if (reply === null) return undefined;
    const monitored = parseFieldLists(reply);
    const nodeOf = (one: ReplyFields) => this.#nodeNameAtAddress(one, 'ip', 'port');
    const primary = monitored.find((one) => nodeOf(one) !== undefined);
    const leader = primary && nodeOf(primary);
    if (primary === undefined || leader === undefined) {
      const addresses = monitored.map((one) => `${one.get('ip')}:${one.get('port')}`);
      return { failure: `the Sentinel monitors no node, but ${addresses.join(', ') || 'nothing'}` };
    }
    // A fault before the discovery would leave the Sentinels unable to fail over.
    if (!this.#informed.has(url)) {
      const servers = new Set(this.#names.values()).size - this.#sentinels;
      const count = (field: string): number => 1 + Number(primary.get(field));
      if (count('num-slaves') < servers || count('num-other-sentinels') < this.#sentinels)
        return { failure: 'the Sentinel has not discovered all replicas and Sentinels' };
      this.#informed.add(url);
    }
    const term = Number(primary.get('config-epoch'));
    const flags = primary.get('flags') ?? '';
    // The Sentinel that runs a failover reports the new epoch with the old address.
    if (flags.includes('failover_in_progress')) return { role: 'follower', term };
    this.#epochs.set(leader, Math.max(term, this.#epochs.get(leader) ?? 0));
    // Any other flag means that the Sentinel suspects the primary.
    return { role: 'follower', term, leader: flags === 'master' ? leader : undefined };
  }

  #nodeNameAtAddress(fields: ReplyFields, host: string, port: string): string | undefined {
    return this.#names.get(`${fields.get(host)}:${fields.get(port)}`.toLowerCase());
  }
}

/** Parses a reply of alternating names and values. */
export function parseFields(reply: Reply): ReplyFields {
  const items = Array.isArray(reply) ? reply.map(String) : [];
  return new Map(items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1] ?? '']] : [])));
}

/** Parses the reply to `INFO`. */
export function parseInfo(text: string): ReplyFields {
  // A value may have colons, as an IPv6 address does.
  return new Map(
    text.split('\r\n').map((line) => {
      const at = line.indexOf(':');
      return at === -1 ? [line, ''] : [line.slice(0, at), line.slice(at + 1)];
    }),
  );
}

/** Parses an array of replies with alternating names and values. */
export function parseFieldLists(reply: Reply): readonly ReplyFields[] {
  return Array.isArray(reply) ? reply.map(parseFields) : [];
}
