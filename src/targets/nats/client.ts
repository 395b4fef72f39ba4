import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { stepwiseClient } from '../stepwise/client.ts';
import { compareAndSet, readDirect, readFromLeader, write } from './bucket.ts';
import { type Ask, Connection } from './connection.ts';
import { dequeue, enqueue } from './queues.ts';

export const MODELS: readonly string[] = ['register', 'cas-register', 'queue'];

/** Creates a client of one server, which routes requests to the stream. */
export function connectTo(url: string, { readMode, model }: ConnectOptions): Client {
  const connection = new Connection(url);
  const read = readMode === 'direct' ? readDirect : readFromLeader;
  return stepwiseClient({
    target: 'nats',
    model,
    models: MODELS,
    connection,
    perform(call, endMs) {
      const ask: Ask = (request) => connection.ask(request, endMs);
      if (call.type === 'read') return read(ask, call.key);
      const { command } = call;
      if (command.type === 'put') return write(ask, command.key, command.value);
      if (command.type === 'delete') return write(ask, command.key, null);
      if (command.type === 'cas') return compareAndSet(ask, command.key, command);
      if (command.type === 'enqueue') return enqueue(ask, command.key, command.element);
      return command.type === 'dequeue' ? dequeue(ask, command.key) : undefined;
    },
  });
}
