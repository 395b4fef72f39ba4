import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import type { Call } from '../../raft/client/calls.ts';
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import { stepwiseClient } from '../stepwise/client.ts';
import { acquire, release, renew } from './locks.ts';
import { dequeue, enqueue } from './queues.ts';
import { type Barrier, compareAndSet, read, write } from './registers.ts';
import { EMPTY_WRITE, SYNC } from './requests.ts';
import { type SendRequest, Session } from './session.ts';
import { pathOf } from './tree.ts';

export const MODELS: readonly string[] = ['register', 'cas-register', 'queue', 'lease-lock'];

/** The barrier request of each read mode, with the default mode first. */
export const BARRIERS: ReadonlyMap<string, Barrier> = new Map([
  ['sync', SYNC],
  ['local', undefined],
  ['quorum', EMPTY_WRITE],
]);

export function connectTo(url: string, { readMode, model }: ConnectOptions): Client {
  const session = new Session(url);
  return stepwiseClient({
    target: 'zookeeper',
    model,
    models: MODELS,
    connection: session,
    perform: (call, endMs) =>
      perform((request) => session.send(request, endMs), call, BARRIERS.get(readMode)),
  });
}

function perform(
  send: SendRequest,
  call: Call,
  barrier: Barrier,
): Promise<AttemptOutcome> | undefined {
  if (call.type === 'read') return read(send, pathOf(call.key), barrier);
  const { command } = call;
  if (!('key' in command)) return undefined;
  const path = pathOf(command.key);
  if (command.type === 'put') return write(send, path, command.value);
  if (command.type === 'delete') return write(send, path, null);
  if (command.type === 'cas') return compareAndSet(send, path, command);
  if (command.type === 'enqueue') return enqueue(send, path, command.element);
  if (command.type === 'dequeue') return dequeue(send, path);
  if (command.type === 'acquire') return acquire(send, path, command.ttlMs);
  if (command.type === 'renew') return renew(send, path, command);
  return command.type === 'release' ? release(send, path, command.token) : undefined;
}
