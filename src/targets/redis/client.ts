import type { Client } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import { callOf } from '../../raft/client/calls.ts';
import { type Attempted, completionAs } from '../../raft/client/session-client.ts';
import type { Exchange } from '../tcp/connection.ts';
import { commandOf, MODELS } from './commands.ts';
import { Connection } from './connection.ts';
import { isDefinite } from './errors.ts';
import type { Reply } from './reply.ts';

/** A client of one server, primary or replica. */
export function connectTo(url: string, { readMode, model }: ConnectOptions): Client {
  const connection = new Connection(url);
  return {
    async invoke(invocation, deadlineNs) {
      const call = MODELS.includes(model) ? callOf(model, invocation) : undefined;
      const command = call === undefined ? undefined : commandOf(call, readMode);
      if (call === undefined || command === undefined) throw notKnown(invocation.f, model);
      const isCompared = call.type === 'command' && call.command.type === 'cas';
      const attempted = attemptedBy(await connection.exchange(command, deadlineNs), isCompared);
      return completionAs(model, invocation, attempted);
    },
    [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
  };
}

/** @param isCompared - the answer is whether the value was the expected one */
function attemptedBy(exchange: Exchange<Reply>, isCompared: boolean): Attempted {
  if (exchange.type === 'never-sent') return { type: 'refused', error: exchange.error };
  if (exchange.type === 'maybe-sent') return { type: 'unknown', error: exchange.error };
  const { reply } = exchange;
  if (typeof reply === 'object' && reply !== null) {
    const { refusal: error } = reply;
    return { type: isDefinite(error) ? 'refused' : 'unknown', error };
  }
  return { type: 'ok', value: reply, applied: !isCompared || reply === 1, served: {} };
}

function notKnown(f: string, model: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E405',
    what: `the redis target cannot ${f} as a ${model}`,
    why: `it knows the operations of ${MODELS.join(', ')}`,
    fix: 'choose a workload of these: gong workloads',
  });
}
