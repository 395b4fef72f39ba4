import { getOrCreate } from '../../lib/get-or-create.ts';
import { Connection, type RequestResult } from './connection.ts';
import { isErrorReply } from './reply.ts';
import { DEFAULT_PORT } from './url.ts';

/** Nodes that disagree about the owner of a slot redirect in a circle. */
const REDIRECTS_MAX = 5;
const REDIRECT_PATTERN = /^(MOVED|ASK) \d+ \[?([\w.:-]*)\]?:(\d+)$/;

/** The nodes that a redirect may name, by their lower-case `HOST:PORT`. */
export interface RedirectTargets {
  /** Undefined if any address is permitted. */
  readonly urls: ReadonlyMap<string, string> | undefined;
  readonly names: ReadonlyMap<string, string>;
}

export interface RoutedResult {
  readonly result: RequestResult;
  /** The connection to the last server. */
  readonly connection: Connection;
  /** The name of that server, or else its address. Absent without a redirect. */
  readonly servedBy?: string;
}

export function mapEndpointAddresses(urls: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    urls.map((url) => {
      const { hostname, port } = new URL(url);
      return [`${hostname.toLowerCase()}:${port || DEFAULT_PORT}`, url];
    }),
  );
}

/**
 * Follows `MOVED` and `ASK` for one client. A server redirects instead of executing the command, so
 * this is no retry. No slot is cached, so that a node with an outdated view keeps receiving requests.
 */
export class RedirectFollower implements AsyncDisposable {
  /** The connection to the client's own node. */
  readonly home: Connection;
  readonly #url: string;
  readonly #targets: RedirectTargets;
  readonly #connections: Map<string, Connection>;
  #isClosed = false;

  constructor(url: string, targets: RedirectTargets) {
    this.home = new Connection(url);
    this.#url = url;
    this.#targets = targets;
    this.#connections = new Map([[url, this.home]]);
  }

  /** @param first - the result of the command on `home` */
  async follow(
    command: readonly string[],
    first: RequestResult,
    leftNs: () => number,
  ): Promise<RoutedResult> {
    let routed: RoutedResult = { result: first, connection: this.home };
    for (let url = this.#url, count = 0; ; count++) {
      const [text, kind, host = '', port] = matchRedirect(routed.result) ?? [];
      if (text === undefined) return routed;
      const refuse = (why: string): RoutedResult => ({
        result: { type: 'never-sent', error: `${text}: ${why}` },
        connection: this.home,
      });
      if (count === REDIRECTS_MAX) return refuse('too many redirects');
      // An empty host stands for the host of the server that redirects.
      const hostname = host.includes(':') ? `[${host}]` : host || new URL(url).hostname;
      const address = `${hostname}:${port}`.toLowerCase();
      const { urls, names } = this.#targets;
      // SAFETY: a server that the user has not listed gets neither keys nor a password.
      const next = urls === undefined ? URL.parse(`tcp://${address}`)?.href : urls.get(address);
      if (next === undefined) return refuse('no node of the run has this address');
      if (this.#isClosed) return refuse('the client closed the connection');
      url = next;
      const connection = getOrCreate(this.#connections, next, () => new Connection(next));
      if (kind === 'ASK') {
        const asked = await connection.sendAndReadReply(['ASKING'], leftNs());
        if (asked.type !== 'reply') return refuse(asked.error);
        if (isErrorReply(asked.reply)) return refuse(asked.reply.refusal);
      }
      const result = await connection.sendAndReadReply(command, leftNs());
      routed = { result, connection, servedBy: names.get(address) ?? address };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#connections.values().map((one) => one[Symbol.asyncDispose]()));
  }
}

export function matchRedirect(result: RequestResult): RegExpExecArray | null {
  if (result.type !== 'reply' || !isErrorReply(result.reply)) return null;
  return REDIRECT_PATTERN.exec(result.reply.refusal);
}
