import { setTimeout } from 'node:timers/promises';
import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import {
  type Call,
  toStoreCall,
  SUPPORTED_MODELS,
  type CallResponse,
} from '../../raft/client/calls.ts';
import {
  type Attempt,
  type AttemptOutcome,
  outcomeToCompletion,
  SessionClient,
} from '../../raft/client/session-client.ts';
import { Connection, type Exchange } from '../http/connection.ts';
import { parseJsonObject, parseServed } from '../responses.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { toHttpRequest } from './requests.ts';

const CLOCK: Clock = {
  now: () => performance.now() * 1e6,
  sleep: (ns) => setTimeout(ns / 1e6),
};

/** Creates a client of one node of the reference store. */
export function connectTo(url: string, { readMode, model, inSessions }: ConnectOptions): Client {
  const connection = new Connection(url);
  const attempt: Attempt = async (call, stamp, deadlineNs) =>
    toAttempted(
      call,
      await connection.exchange(toHttpRequest(call, { readMode, stamp }), deadlineNs),
    );
  const close = (): Promise<void> => connection[Symbol.asyncDispose]();
  if (inSessions) {
    const call = (invocation: Invocation): Call => requireCall(model, invocation);
    return new SessionClient({ model, toCall: call, attempt, clock: CLOCK, close });
  }
  return {
    async invoke(invocation, deadlineNs): Promise<Completion> {
      const ended = await attempt(requireCall(model, invocation), undefined, deadlineNs);
      return outcomeToCompletion(model, invocation, ended);
    },
    [Symbol.asyncDispose]: close,
  };
}

/** @throws UserError (`usage`, GONG-E054) */
function requireCall(model: string, invocation: Invocation): Call {
  const call = toStoreCall(model, invocation);
  if (call !== undefined) return call;
  throw unsupportedOperationError(invocation, model, {
    target: 'raft',
    code: 'GONG-E054',
    models: SUPPORTED_MODELS,
  });
}

function toAttempted(call: Call, result: Exchange): AttemptOutcome {
  if (result.type === 'never-sent') return { type: 'refused', error: result.error };
  if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
  const response = parseJsonObject(result.body);
  if (response === undefined) {
    return {
      type: 'unknown',
      error: `status ${result.status} with a body that is not a JSON object`,
    };
  }
  if (result.status !== 200) {
    const error = `${result.status} ${JSON.stringify(response['error'] ?? null)}`;
    if (response['definite'] !== true) return { type: 'unknown', error };
    const reason = REJECTION_REASONS.get(result.status);
    return { type: 'refused', error, ...(reason === undefined ? {} : { reason }) };
  }
  return parseSuccess(call, response);
}

/** The HTTP statuses with which the state machine itself rejects a command. */
const REJECTION_REASONS: ReadonlyMap<number, 'conflict' | 'session'> = new Map([
  [409, 'conflict'],
  [410, 'session'],
]);

function parseSuccess(call: Call, response: Readonly<Record<string, unknown>>): AttemptOutcome {
  const { applied, value } = response;
  if (call.type === 'command' && typeof applied !== 'boolean') {
    return { type: 'unknown', error: 'the response has no "applied" field' };
  }
  if (value === undefined) return { type: 'unknown', error: 'the response has no "value" field' };
  const served = parseServed(response);
  // Any JSON value is passed on, because the checker validates it.
  return { type: 'ok', value: value as CallResponse['value'], applied: applied !== false, served };
}
