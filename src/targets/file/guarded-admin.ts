import type { AdminOutcome, Members } from '../../contracts/cluster.ts';
import type { TargetAdmin } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { NeverSentError } from '../http/http-client.ts';
import { parseMembers } from '../responses.ts';
import { isRecord } from './definition.ts';
import { formatError, firstLine, formatValue } from './error-text.ts';
import type { UserCode } from './user-code.ts';

/** How far an admin request may overrun its timeout before it is abandoned. */
const GRACE_MS = 250;

/** Wraps a target file's admin operations, so that any misbehaviour becomes an unknown outcome. */
export function guardAdmin(admin: TargetAdmin, code: UserCode): TargetAdmin {
  const within = <T>(timeoutNs: number, act: () => T | Promise<T>): Promise<T> =>
    code.within(timeoutNs / MILLISECOND + GRACE_MS, act);
  const guarded: Required<TargetAdmin> = {
    members: (url, timeoutNs) =>
      within(timeoutNs, () => admin.members?.(url, timeoutNs)).then(toMembers, () => undefined),
    changeMembers: (url, voters, timeoutNs) =>
      toOutcome(() => within(timeoutNs, () => admin.changeMembers?.(url, [...voters], timeoutNs))),
    transferLeadership: (url, to, timeoutNs) =>
      toOutcome(() => within(timeoutNs, () => admin.transferLeadership?.(url, to, timeoutNs))),
  };
  const entries = Object.entries(guarded);
  return Object.fromEntries(entries.filter(([name]) => Reflect.get(admin, name) !== undefined));
}

async function toOutcome(request: () => Promise<unknown>): Promise<AdminOutcome> {
  let returned: unknown;
  try {
    returned = await request();
  } catch (error) {
    const isUnsent = error instanceof Error && error.name === NeverSentError.name;
    return { type: isUnsent ? 'refused' : 'unknown', error: formatError(error) };
  }
  const { type, error } = isRecord(returned) ? returned : {};
  if (type === 'done') return { type };
  if ((type === 'refused' || type === 'unknown') && typeof error === 'string') {
    return { type, error };
  }
  return {
    type: 'unknown',
    error: `the target's admin function returned ${firstLine(formatValue(returned))}`,
  };
}

/** Returns undefined for an invalid result. `outgoing` and `learners` are optional. */
function toMembers(returned: unknown): Members | undefined {
  if (!isRecord(returned)) return undefined;
  const { voters, outgoing = [], learners = [] } = returned;
  return parseMembers({ voters, outgoing, learners });
}
