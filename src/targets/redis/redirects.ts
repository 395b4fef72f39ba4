import { getOrCreate } from '../../lib/get-or-create.ts';
import { formatAddress } from './cluster-nodes.ts';
import type { ClusterMember } from './layout.ts';
import { Connection, type RequestResult } from './connection.ts';
import { isErrorReply } from './reply.ts';
import type { SlotMap } from './slot-map.ts';
import { slotOf } from './slots.ts';
import { addressOfServer, findRedisLogin } from './url.ts';

/** Nodes that disagree about the owner of a slot redirect in a circle. */
const REDIRECTS_MAX = 5;
const REDIRECT_PATTERN = /^(MOVED|ASK) (\d+) \[?([\w.:-]*)\]?:(\d+)$/;

/** The nodes that a redirect may name, by their lower-case `HOST:PORT`. */
export interface RedirectTargets {
  /** Undefined if any address is permitted. */
  readonly urls: ReadonlyMap<string, string> | undefined;
  readonly names: ReadonlyMap<string, string>;
  /** If absent, each request goes to the client's own node first, so that a deposed primary keeps getting requests. */
  readonly slots?: SlotMap | undefined;
  /** Whether the client's own node may serve reads while it is a replica in a Redis Cluster. */
  readonly sendsReadOnly?: boolean;
}

/** The connection to one server. */
export interface Route {
  readonly url: string;
  readonly connection: Connection;
  /** The name of the server, or else its address. Undefined for the client's own node. */
  readonly servedBy: string | undefined;
}

export interface RoutedResult {
  readonly result: RequestResult;
  /** The route to the last server. */
  readonly route: Route;
}

export function mapEndpointAddresses(urls: readonly string[]): ReadonlyMap<string, string> {
  return new Map(urls.map((url) => [addressOfServer(url), url]));
}

/**
 * Chooses the server for each request of one client, and follows `MOVED` and `ASK`. A server redirects
 * instead of executing the command, so this is no retry.
 */
export class RedirectFollower implements AsyncDisposable {
  readonly #home: Route;
  /** After `READONLY`, a replica would run a script instead of redirecting it, so reads have their own connection. */
  readonly #homeForReads: Route;
  readonly #member: ClusterMember | undefined;
  readonly #targets: RedirectTargets;
  readonly #routes: Map<string, Route>;
  #isClosed = false;

  constructor(url: string, targets: RedirectTargets) {
    const login = findRedisLogin(url);
    this.#home = { url, connection: new Connection(url, login), servedBy: undefined };
    this.#homeForReads =
      targets.sendsReadOnly === true
        ? { ...this.#home, connection: new Connection(url, login, [['READONLY']]) }
        : this.#home;
    this.#member = targets.slots?.findMember(url);
    this.#targets = targets;
    this.#routes = new Map([[url, this.#home]]);
  }

  /** @param isLocalRead - whether a replica could serve the request */
  chooseRoute(key: string, isLocalRead: boolean): Route {
    const own = isLocalRead ? this.#homeForReads : this.#home;
    const owner = this.#targets.slots?.findOwner(slotOf(key));
    if (owner === undefined || owner.url === own.url || this.#isClosed) return own;
    const hasCopy = own !== this.#home && owner.shard === this.#member?.shard && owner.shard !== -1;
    return hasCopy ? own : this.#routeTo(owner.url, owner.name);
  }

  /** Whether `follow` would send the command elsewhere. */
  needsAnotherServer({ result, route }: RoutedResult): boolean {
    if (result.type === 'never-sent') return route.servedBy !== undefined && !this.#isClosed;
    return matchRedirect(result) !== null;
  }

  /** @param first - the result of the command on the route of `chooseRoute` */
  async follow(
    command: readonly string[],
    first: RoutedResult,
    leftNs: () => number,
  ): Promise<RoutedResult> {
    let routed = first;
    // A dead owner cannot name its successor.
    if (first.result.type === 'never-sent') {
      if (this.#isClosed || leftNs() === 0) return first;
      const result = await this.#home.connection.sendAndReadReply(command, leftNs());
      routed = { result, route: this.#home };
    }
    for (let count = 0; ; count++) {
      const [text, kind, slot, host = '', port = ''] = matchRedirect(routed.result) ?? [];
      if (text === undefined) return routed;
      const refuse = (why: string): RoutedResult => ({
        result: { type: 'never-sent', error: `${text}: ${why}` },
        route: this.#home,
      });
      if (count === REDIRECTS_MAX) return refuse('too many redirects');
      // An empty host stands for the host of the server that redirects.
      const address = formatAddress(host || new URL(routed.route.url).hostname, port);
      const { urls, names, slots } = this.#targets;
      // SAFETY: a server that neither the user nor the plan has listed gets no key and no password.
      const next = urls === undefined ? URL.parse(`tcp://${address}`)?.href : urls.get(address);
      if (next === undefined) return refuse('no node of the run has this address');
      if (this.#isClosed) return refuse('the client closed the connection');
      const route = this.#routeTo(next, names.get(address) ?? address);
      if (kind === 'ASK') {
        const asked = await route.connection.sendAndReadReply(['ASKING'], leftNs());
        if (asked.type !== 'reply') return refuse(asked.error);
        if (isErrorReply(asked.reply)) return refuse(asked.reply.refusal);
      } else slots?.move(Number(slot), next);
      routed = { result: await route.connection.sendAndReadReply(command, leftNs()), route };
    }
  }

  #routeTo(url: string, servedBy: string): Route {
    return getOrCreate(this.#routes, url, () => ({
      url,
      connection: new Connection(url),
      servedBy,
    }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    const routes = new Set([this.#homeForReads, ...this.#routes.values()]);
    await Promise.all(routes.values().map(({ connection }) => connection[Symbol.asyncDispose]()));
  }
}

function matchRedirect(result: RequestResult): RegExpExecArray | null {
  if (result.type !== 'reply' || !isErrorReply(result.reply)) return null;
  return REDIRECT_PATTERN.exec(result.reply.refusal);
}
