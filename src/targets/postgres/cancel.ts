import { once } from 'node:events';
import { connect } from 'node:net';
import type { Client } from 'pg';
import { MILLISECOND } from '../../lib/duration.ts';

const CANCEL_REQUEST_CODE = 80_877_102;

/**
 * Sends a CancelRequest (PostgreSQL's manual, "Canceling Requests in Progress").
 *
 * SAFETY: the key identifies the session also behind a pooler, where a process ID names another one.
 */
export async function requestCancellation(
  client: Client,
  { host, port }: { readonly host: string; readonly port: number },
  deadlineNs: number,
): Promise<void> {
  // The types of the driver omit these members.
  const key = ['processID', 'secretKey'].map((name) => Number(Reflect.get(client, name)));
  const request = Buffer.alloc(16);
  for (const [i, value] of [request.length, CANCEL_REQUEST_CODE, ...key].entries())
    request.writeInt32BE(value, 4 * i);
  const socket = connect({ host, port, signal: AbortSignal.timeout(deadlineNs / MILLISECOND) });
  socket.resume().write(request);
  await once(socket, 'close');
}
