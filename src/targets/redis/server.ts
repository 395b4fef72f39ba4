import { requireAccess } from './access.ts';
import { Connection } from './connection.ts';
import { parseInfo } from './probe.ts';
import { isErrorReply, type Reply } from './reply.ts';
import { findRedisLogin } from './url.ts';

/** One step of this size blocks a server for about a millisecond. */
const SCAN_STEP_KEYS = '1000';

/** A connection with which Gong inspects or tidies a running server. Its methods throw. */
export class Server implements AsyncDisposable {
  readonly host: string;
  readonly database: number;
  readonly #url: string;
  readonly #connection: Connection;
  readonly #timeoutNs: number;

  constructor(url: string, timeoutNs: number) {
    this.host = new URL(url).host;
    this.database = findRedisLogin(url).database;
    this.#url = url;
    this.#connection = new Connection(url);
    this.#timeoutNs = timeoutNs;
  }

  requireAccess(command: readonly string[]): Promise<Reply> {
    return requireAccess(this.#url, this.#connection, this.#timeoutNs, command);
  }

  /** @throws if there is no reply */
  async send(...args: readonly string[]): Promise<Reply> {
    const result = await this.#connection.sendAndReadReply(args, this.#timeoutNs);
    if (result.type === 'reply') return result.reply;
    throw new Error(`${this.host}: ${result.error}`);
  }

  /**
   * Another store with Redis's protocol may ignore an unknown command, or close the connection. If that
   * happens twice while the store responds to `PING`, the result is an error reply.
   */
  async sendOptional(...args: readonly string[]): Promise<Reply> {
    for (let attempt = 1; ; attempt++) {
      const result = await this.#connection.sendAndReadReply(args, this.#timeoutNs);
      if (result.type === 'reply') return result.reply;
      await this.send('PING');
      if (attempt === 2) return { refusal: result.error };
    }
  }

  /** Sends a pipeline. @throws if a reply is missing, or is an error */
  async requireAll(
    subject: string,
    commands: readonly (readonly string[])[],
  ): Promise<readonly Reply[]> {
    const results = await this.#connection.sendPipeline(commands, this.#timeoutNs);
    return results.map((one) => {
      if (one.type !== 'reply') throw new Error(`${this.host}: ${one.error}`);
      if (isErrorReply(one.reply))
        throw new Error(`${this.host}: ${subject}: ${one.reply.refusal}`);
      return one.reply;
    });
  }

  async readInfo(...section: readonly string[]): Promise<ReadonlyMap<string, string>> {
    const [text] = await this.requireAll('INFO', [['INFO', ...section]]);
    return parseInfo(typeof text === 'string' ? text : '');
  }

  /** Yields the keys of the connection's database in steps, and an error if the server refuses `SCAN`. */
  async *scan(pattern: string): AsyncGenerator<readonly string[] | Error> {
    let cursor = '0';
    do {
      const reply = await this.send('SCAN', cursor, 'MATCH', pattern, 'COUNT', SCAN_STEP_KEYS);
      const [next, keys]: readonly unknown[] = Array.isArray(reply) ? reply : [];
      if (typeof next !== 'string' || !Array.isArray(keys)) {
        yield new Error(
          `${this.host}: SCAN: ${isErrorReply(reply) ? reply.refusal : 'invalid reply'}`,
        );
        return;
      }
      cursor = next;
      yield keys.map(String);
    } while (cursor !== '0');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#connection[Symbol.asyncDispose]();
  }
}
