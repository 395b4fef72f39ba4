import type { AdminOutcome } from '../../contracts/cluster.ts';
import type { HttpRequest, TargetAdmin } from '../../contracts/target.ts';
import { Connection, type Exchange } from '../http/connection.ts';
import { parseJsonObject, parseMembers } from '../responses.ts';

/** Admin operations of the reference node, through `/cluster/members` and `/cluster/transfer`. */
export const raftAdmin: Required<TargetAdmin> = {
  async members(url, timeoutNs) {
    const result = await sendOnce(url, { method: 'GET', path: '/cluster/members' }, timeoutNs);
    if (result.type !== 'answer' || result.status !== 200) return undefined;
    const fields = parseJsonObject(result.body) ?? {};
    const members = parseMembers(fields);
    return members && { ...members, isCommitted: fields['committed'] !== false };
  },
  // Nodes know all addresses from the start, so a change needs only the voters' names.
  changeMembers: (url, voters, timeoutNs) =>
    postAdminRequest(url, { path: '/cluster/members', body: { voters } }, timeoutNs),
  transferLeadership: (url, to, timeoutNs) =>
    postAdminRequest(url, { path: '/cluster/transfer', body: { to } }, timeoutNs),
};

async function postAdminRequest(
  url: string,
  { path, body }: { readonly path: string; readonly body: object },
  timeoutNs: number,
): Promise<AdminOutcome> {
  const request = { method: 'POST', path, body: JSON.stringify(body) } as const;
  const result = await sendOnce(url, request, timeoutNs);
  if (result.type === 'never-sent') return { type: 'refused', error: result.error };
  if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
  if (result.status === 200) return { type: 'done' };
  const response = parseJsonObject(result.body);
  const error = `${result.status} ${JSON.stringify(response?.['error'] ?? null)}`;
  return { type: response?.['definite'] === true ? 'refused' : 'unknown', error };
}

async function sendOnce(url: string, request: HttpRequest, timeoutNs: number): Promise<Exchange> {
  await using connection = new Connection(url);
  return await connection.exchange(request, timeoutNs);
}
