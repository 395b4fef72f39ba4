import { MILLISECOND } from '../../lib/duration.ts';
import { type Exchange, FramedConnection } from '../tcp/connection.ts';
import { commandText, readReply, type Reply } from './reply.ts';

/** Starts a time limit that several commands share. The result tells how many nanoseconds are left. */
export function countdown(limitNs: number): () => number {
  const beganMs = performance.now();
  return () => Math.max(0, limitNs - (performance.now() - beganMs) * MILLISECOND);
}

/** A connection to one Redis server or Sentinel. */
export class Connection extends FramedConnection<Reply> {
  /** @param url - `redis://127.0.0.1:6379`, or with any other scheme */
  constructor(url: string) {
    super(url, { name: 'Redis', portDefault: 6379, read: readReply });
  }

  /** Sends one command, once. Never rejects. @param deadlineNs - from now */
  exchange(words: readonly string[], deadlineNs: number): Promise<Exchange<Reply>> {
    return this.send(commandText(words), deadlineNs);
  }
}
