import { nodeId } from '../../core/types.ts';
import { BadRequest, methodNotAllowed } from '../bad-request.ts';
import { getField } from '../fields.ts';
import type { Route } from './call.ts';

/**
 * `POST /cluster/transfer` with `{"to":"n2"}` transfers leadership, by default to the most
 * up-to-date voter (thesis §3.10). The `value` of the response is the new leader.
 */
export const transferRoute: Route = (call) => {
  if (call.rest !== 'transfer')
    throw new BadRequest(404, 'unknown path; expected /cluster/transfer');
  if (call.method !== 'POST') throw methodNotAllowed(call.method, ['POST']);
  return (body) => {
    const to = getField(body, 'to');
    if (to === undefined) return { type: 'transfer', to };
    if (typeof to !== 'string' || to === '' || !to.isWellFormed()) {
      throw new BadRequest(400, 'the field "to" must be a node name');
    }
    return { type: 'transfer', to: nodeId(to) };
  };
};
