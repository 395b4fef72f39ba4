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
  type SingleRequestSender,
  type AttemptOutcome,
  outcomeToCompletion,
  SessionClient,
} from '../../raft/client/session-client.ts';
import { Connection, type HttpExchangeResult } from '../http/connection.ts';
import { parseJsonObject, parseRespondingNode } from '../responses.ts';
import { unsupportedOperationError } from '../unsupported-operation.ts';
import { toHttpRequest } from './requests.ts';

const REAL_TIME_CLOCK: Clock = {
  now: () => performance.now() * 1e6,
  sleep: (ns) => setTimeout(ns / 1e6),
};

/** Creates a client of one node of the reference store. */
export function connectTo(url: string, { readMode, model, inSessions }: ConnectOptions): Client {
  const connection = new Connection(url);
  const attempt: SingleRequestSender = async (call, stamp, deadlineNs) =>
    toAttemptOutcome(
      call,
      await connection.sendAndReadResponse(toHttpRequest(call, { readMode, stamp }), deadlineNs),
    );
  const close = (): Promise<void> => connection[Symbol.asyncDispose]();
  if (inSessions) {
    const call = (invocation: Invocation): Call => requireStoreCall(model, invocation);
    return new SessionClient({ model, toCall: call, attempt, clock: REAL_TIME_CLOCK, close });
  }
  return {
    async invoke(invocation, deadlineNs): Promise<Completion> {
      const ended = await attempt(requireStoreCall(model, invocation), undefined, deadlineNs);
      return outcomeToCompletion(model, invocation, ended);
    },
    [Symbol.asyncDispose]: close,
  };
}

/** Returns the completion for the body of a response with status 200. */
export function parseCompletion(model: string, invocation: Invocation, body: string): Completion {
  const response = { type: 'answer', status: 200, body } as const;
  const outcome = toAttemptOutcome(requireStoreCall(model, invocation), response);
  return outcomeToCompletion(model, invocation, outcome);
}

/** @throws UserError (`usage`, GONG-E054) */
function requireStoreCall(model: string, invocation: Invocation): Call {
  const call = toStoreCall(model, invocation);
  if (call !== undefined) return call;
  const fields = { target: 'raft', code: 'GONG-E054', models: SUPPORTED_MODELS };
  throw unsupportedOperationError(invocation, model, fields);
}

function toAttemptOutcome(call: Call, result: HttpExchangeResult): AttemptOutcome {
  if (result.type === 'never-sent') return { type: 'refused', error: result.error };
  if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
  const response = parseJsonObject(result.body);
  if (response === undefined) {
    const error = `status ${result.status} with a body that is not a JSON object`;
    return { type: 'unknown', error };
  }
  if (result.status !== 200) {
    const error = `${result.status} ${JSON.stringify(response['error'] ?? null)}`;
    if (response['definite'] !== true) return { type: 'unknown', error };
    const reason = REJECTION_BY_HTTP_STATUS.get(result.status);
    return { type: 'refused', error, ...(reason === undefined ? {} : { reason }) };
  }
  return parseOkResponse(call, response);
}

/** The HTTP statuses with which the state machine itself rejects a command. */
const REJECTION_BY_HTTP_STATUS: ReadonlyMap<number, 'conflict' | 'session'> = new Map([
  [409, 'conflict'],
  [410, 'session'],
]);

function parseOkResponse(call: Call, response: Readonly<Record<string, unknown>>): AttemptOutcome {
  const { applied, value } = response;
  if (call.type === 'command' && typeof applied !== 'boolean') {
    return { type: 'unknown', error: 'the response has no "applied" field' };
  }
  if (value === undefined) return { type: 'unknown', error: 'the response has no "value" field' };
  const served = parseRespondingNode(response);
  // Any JSON value is passed on, because the checker validates it.
  return { type: 'ok', value: value as CallResponse['value'], applied: applied !== false, served };
}
