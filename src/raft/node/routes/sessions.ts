import type { Command } from '../../kv/commands.ts';
import { BadRequest, methodNotAllowed } from '../bad-request.ts';
import type { RoutedRequest, RouteHandler } from './call.ts';

/**
 * `POST /sessions` opens a session, `POST /sessions/:id` keeps it alive and `DELETE /sessions/:id`
 * closes it (thesis §6.3). These are not deduplicated: after a lost response a client opens another
 * session, and the first one expires.
 */
export const sessionRoute: RouteHandler = (call) => ({
  type: 'command',
  command: parseCommand(call),
});

function parseCommand(call: RoutedRequest): Command {
  const { rest, method, options } = call;
  if (rest === '') {
    if (method !== 'POST') throw methodNotAllowed(method, ['POST']);
    return { type: 'open-session', expiryMs: options.sessionExpiryMs };
  }
  const id = /^\d{1,16}$/.test(rest) ? Number(rest) : NaN;
  if (!Number.isSafeInteger(id))
    throw new BadRequest(404, 'unknown path; expected /sessions or /sessions/:id');
  if (method === 'POST') return { type: 'keep-session', id };
  if (method === 'DELETE') return { type: 'close-session', id };
  throw methodNotAllowed(method, ['POST', 'DELETE']);
}
