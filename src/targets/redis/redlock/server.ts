import type Redlock from 'redlock';
import type { Connection } from '../connection.ts';
import { isRefusal, type Reply } from '../reply.ts';

type Words = readonly Redlock.EvalArg[];
type Callback = (error: Error | null, reply: Reply) => void;

/** One Redis server as the package wants it, for one operation. It sends each command once. */
export class ScriptServer implements Redlock.CompatibleRedisClient {
  /** What the first script of the operation returned, or why it did not. */
  first: Reply | Error | undefined;
  readonly #connection: Connection;
  readonly #timeoutNs: () => number;

  constructor(connection: Connection, timeoutNs: () => number) {
    this.#connection = connection;
    this.#timeoutNs = timeoutNs;
  }

  evalsha(hash: string, args: Words, callback: Callback): void {
    void this.#run(['EVALSHA', hash, ...args], callback);
  }

  eval(args: Words, callback?: Callback): void {
    void this.#run(['EVAL', ...args], callback);
  }

  async #run(words: Words, callback?: Callback): Promise<void> {
    const sent = await this.#connection.exchange(words.map(String), this.#timeoutNs());
    const reply = sent.type === 'reply' ? sent.reply : { refusal: sent.error };
    const error = isRefusal(reply) ? new Error(reply.refusal) : null;
    // After NOSCRIPT the package sends the whole script.
    if (error?.message.startsWith('NOSCRIPT') !== true) this.first ??= error ?? reply;
    callback?.(error, error === null ? reply : null);
  }
}
