import { MILLISECOND } from '../../lib/duration.ts';
import { type RequestResult, FramedConnection } from '../tcp/connection.ts';
import { encodeCommand, readReply, type Reply } from './reply.ts';

/** Starts a timeout that several commands share. The result returns the remaining nanoseconds. */
export function startSharedTimeout(limitNs: number): () => number {
  const startedMs = performance.now();
  return () => Math.max(0, limitNs - (performance.now() - startedMs) * MILLISECOND);
}

/** A connection to one Redis server or Sentinel. */
export class Connection extends FramedConnection<Reply> {
  /** @param url - such as `redis://127.0.0.1:6379`; the scheme is ignored */
  constructor(url: string) {
    super(url, { name: 'Redis', portDefault: 6379, read: readReply });
  }

  /** Sends one command without retrying. Never rejects. @param deadlineNs - relative to now */
  exchange(args: readonly string[], deadlineNs: number): Promise<RequestResult<Reply>> {
    return this.send(encodeCommand(args), deadlineNs);
  }
}
