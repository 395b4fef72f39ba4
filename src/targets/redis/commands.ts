import { assertNever } from '../../lib/assert.ts';
import { type Call, findBatchWrites } from '../../raft/client/calls.ts';

/** The models in which each operation is a single Redis command. */
export const SUPPORTED_MODELS: readonly string[] = [
  'register',
  'cas-register',
  'counter',
  'append-list',
  'queue',
];

export const SUPPORTED_FUNCTIONS: readonly string[] = [
  'read',
  'write',
  'cas',
  'incr',
  'add',
  'append',
  'enqueue',
  'dequeue',
];

/**
 * An atomic compare-and-set by value. An empty string means an absent key, as no value is empty.
 * The initial no-op write makes a replica reject the script before it compares stale data.
 */
const CAS_LUA_SCRIPT = `redis.call('PERSIST', KEYS[1])
local found = redis.call('GET', KEYS[1]) or ''
if found ~= ARGV[1] then return 0 end
if ARGV[2] == '' then redis.call('DEL', KEYS[1]) else redis.call('SET', KEYS[1], ARGV[2]) end
return 1`;

/**
 * Maps a call to a Redis command, or to undefined if it is unsupported.
 *
 * @param readMode - `primary` or `any`
 */
export function toRedisCommand(call: Call, readMode: string): readonly string[] | undefined {
  if (call.type === 'read') {
    if (call.of !== 'value') return undefined;
    // PERSIST is a no-op here, but it counts as a write, so a replica rejects the command.
    return readMode === 'primary' ? ['GETEX', call.key, 'PERSIST'] : ['GET', call.key];
  }
  const { command } = call;
  switch (command.type) {
    case 'put':
      return ['SET', command.key, command.value];
    case 'delete':
      return ['DEL', command.key];
    case 'cas':
      return ['EVAL', CAS_LUA_SCRIPT, '1', command.key, command.from ?? '', command.to ?? ''];
    case 'incr':
      return ['INCRBY', command.key, String(command.by)];
    case 'append':
      return ['APPEND', command.key, command.value];
    case 'enqueue':
      return ['RPUSH', command.key, command.element];
    case 'dequeue':
      return ['LPOP', command.key];
    case 'txn': {
      const writes = findBatchWrites(command);
      if (writes === undefined) return undefined;
      const args = ['MSET'];
      for (const { key, value } of writes) args.push(key, value);
      return args;
    }
    case 'set-add':
    case 'set-remove':
    case 'acquire':
    case 'renew':
    case 'release':
    case 'open-session':
    case 'keep-session':
    case 'close-session':
      return undefined;
    default:
      return assertNever(command);
  }
}

/** Returns the key by which Redis Cluster routes a result of `toRedisCommand`. */
export function firstKeyOf(command: readonly string[]): string {
  return command[command[0] === 'EVAL' ? 3 : 1] ?? '';
}
