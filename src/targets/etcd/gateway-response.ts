import type { Completion, Invocation } from '../../contracts/client.ts';
import type { ConnectOptions } from '../../contracts/target.ts';
import { toStoreCall } from '../../raft/client/calls.ts';
import { outcomeToCompletion } from '../../raft/client/session-client.ts';
import { parseJsonObject } from '../responses.ts';
import { toGatewayRequest } from './requests.ts';

/** Returns the completion for the body of a response of the JSON gateway with status 200. */
export function parseGatewayResponse(
  invocation: Invocation,
  body: string,
  { model }: Pick<ConnectOptions, 'model'>,
): Completion {
  const call = toStoreCall(model, invocation);
  const request = call && toGatewayRequest(model, call, { isSerializable: false });
  const response = parseJsonObject(body);
  const found = response && request?.parseResponse(response);
  if (found === undefined) return { type: 'info', error: 'the response does not fit the request' };
  return outcomeToCompletion(model, invocation, { type: 'ok', ...found, served: {} });
}
