import type {
  NodeStatus,
  ProbeFailure,
  StartedNode,
  TargetDefinition,
} from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { hideSecrets, hideSecretsInName } from '../../lib/secrets.ts';
import { responseListener } from '../http/request-context.ts';
import { isRecord } from '../responses.ts';
import { firstLine, formatError, formatValue, isProgrammingError } from './error-text.ts';
import { TIMEOUT_GRACE_MS, type UserCodeBoundary, UserCodeTimeoutError } from './user-code.ts';

const RAFT_ROLES = ['leader', 'follower', 'candidate', 'pre-candidate'] as const;
/** Other names of these roles. Any further name may describe a node that is still starting. */
const OTHER_ROLE_NAMES = /primary|master|leader|follower|backup|replica|secondary|slave|standby/i;
/** These statuses reject the request itself, whatever the state of the node. */
const WRONG_REQUEST_STATUSES = [400, 401, 403, 404, 405, 501];
/** A probe that fails after this share of its time limit has timed out. */
const TIMEOUT_SHARE = 0.9;

/**
 * Calls the probe of a target file and validates its result.
 *
 * @param role - the node's role name, if the target has roles
 * @throws UserError (`usage`, GONG-E146) only after an uncaught error in the target file
 */
export async function probeNodeStatus(
  {
    definition,
    code,
  }: { readonly definition: Partial<TargetDefinition>; readonly code: UserCodeBoundary },
  {
    url,
    role,
    nodes,
    isStrict,
  }: {
    readonly url: string;
    readonly role: string | undefined;
    readonly nodes: readonly StartedNode[];
    readonly isStrict: boolean;
  },
  timeoutNs: number,
): Promise<NodeStatus | ProbeFailure | undefined> {
  code.rethrowUncaughtError();
  const rejections: string[] = [];
  const startMs = code.timers.nowMs();
  let result: NodeStatus | ProbeFailure | undefined;
  try {
    const status: unknown = await responseListener.run(
      ({ method, path }, received) => {
        if (WRONG_REQUEST_STATUSES.includes(received))
          rejections.push(hideSecrets(`${method} ${path} got status ${received}`));
      },
      () =>
        code.runWithTimeout(timeoutNs / MILLISECOND + TIMEOUT_GRACE_MS, () =>
          definition.probe?.(url, timeoutNs, role, nodes),
        ),
    );
    result = validateStatus(status, definition.hasLeader === true, role);
  } catch (error) {
    if (error instanceof UserCodeTimeoutError)
      return { failure: 'the probe timed out', isTimeout: true };
    const failure = `the probe failed: ${formatError(error)}`;
    // Libraries report their own timeouts in many ways, but only after the time is over.
    const isTimeout = code.timers.nowMs() - startMs >= (TIMEOUT_SHARE * timeoutNs) / MILLISECOND;
    result = {
      failure,
      ...(isProgrammingError(error) && { isMistake: true }),
      ...(isTimeout && { isTimeout }),
    };
  }
  const [rejection] = rejections;
  if (rejection === undefined) return result;
  if (result !== undefined && !('failure' in result))
    return isStrict ? { failure: rejection } : result;
  const failure = `${rejection}, and ${result?.failure ?? 'the probe returned undefined'}`;
  return { failure, isMistake: true };
}

export function validateStatus(
  status: unknown,
  hasLeader: boolean,
  role: string | undefined,
): NodeStatus | ProbeFailure | undefined {
  if (status === undefined) return undefined;
  const returned = (): string => `the probe returned ${firstLine(formatValue(status))}`;
  if (!isRecord(status)) {
    const failure = `${returned()}, which is neither an object nor undefined`;
    return { failure, isMistake: Boolean(status) };
  }
  const read = parseNodeStatus(status);
  const isOutsideElections =
    role !== undefined && read.role === undefined && read.term === undefined;
  if (!hasLeader || isOutsideElections || (read.role !== undefined && read.term !== undefined))
    return read;
  const { role: name } = status;
  if (read.role === undefined && typeof name === 'string') {
    const failure = `the probe returned the role '${firstLine(name)}'; allowed are ${RAFT_ROLES.join(', ')}`;
    return { failure, isMistake: OTHER_ROLE_NAMES.test(name) };
  }
  return {
    failure: `${returned()}, but with hasLeader it must return a role (${RAFT_ROLES.join(', ')}) and a term (a number)`,
    // A node that names a leader has started.
    isMistake: /"(?:leader|primary|master)"/i.test(
      JSON.stringify(Object.values(status).map(String)),
    ),
  };
}

/** Treats fields of the wrong type as absent. */
function parseNodeStatus(status: Record<string, unknown>): NodeStatus {
  const text = (name: string): string | undefined => {
    const value = status[name];
    return typeof value === 'string' ? hideSecretsInName(value) : undefined;
  };
  const number = (name: string): number | undefined => {
    const value = status[name];
    return typeof value === 'number' && Number.isFinite(value) ? value : undefined;
  };
  return {
    id: text('id'),
    role: RAFT_ROLES.find((role) => role === status['role']),
    term: number('term'),
    ...(status['isReadOnly'] === true && { isReadOnly: true }),
    leader: text('leader'),
    commitIndex: number('commitIndex'),
    lastApplied: number('lastApplied'),
    pid: number('pid'),
    evictedKeys: number('evictedKeys'),
    version: text('version'),
  };
}
