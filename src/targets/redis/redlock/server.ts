import type Redlock from 'redlock';
import type { Connection } from '../connection.ts';
import { isRefusal, type Reply } from '../reply.ts';

type Words = readonly Redlock.EvalArg[];
type Callback = (error: Error | null, reply: Reply) => void;

/** Adapts a Redis connection to the library's interface for one operation, without retries. */
export class ScriptServer implements Redlock.CompatibleRedisClient {
  /** The reply or error of the operation's first script. */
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
    // After NOSCRIPT, the library sends the full script.
    if (error?.message.startsWith('NOSCRIPT') !== true) this.first ??= error ?? reply;
    callback?.(error, error === null ? reply : null);
  }
}
