/**
 * A replica with `replica-read-only no` accepts writes, and then differs from its primary. A script
 * runs atomically, so no `REPLICAOF` can fall between its check of the role and its write.
 */
import { isErrorReply, type Reply } from './reply.ts';

/** `script` checks the role with every write. `refusal` sends no write, because the login cannot run that script. */
export type WriteGuard = 'script' | 'refusal';

export const REPLICA_REFUSAL = 'READONLY Gong does not write to a server that replicates';

const ROLE_CHECK = `if not string.find(redis.call('INFO', 'replication'), 'role:master', 1, true) then
  return redis.error_reply('${REPLICA_REFUSAL}')
end
`;
const GUARDED_CALL = `${ROLE_CHECK}return redis.pcall(unpack(ARGV))`;

/** Returns a command with the same reply, which a replica refuses. Not for Redis Cluster, whose replicas redirect. */
export function guardWrite(command: readonly string[]): readonly string[] {
  return command[0] === 'EVAL'
    ? command.with(1, ROLE_CHECK + command[1])
    : ['EVAL', GUARDED_CALL, '0', ...command];
}

/** Runs the check without a write. */
export async function canGuardWrites(
  send: (...args: readonly string[]) => Promise<Reply>,
): Promise<boolean> {
  const reply = await send('EVAL', `${ROLE_CHECK}return 1`, '0');
  return reply === 1 || (isErrorReply(reply) && reply.refusal === REPLICA_REFUSAL);
}
