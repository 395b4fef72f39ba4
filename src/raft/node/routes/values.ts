import type { Command } from '../../kv/commands.ts';
import { BadRequest, methodNotAllowed } from '../bad-request.ts';
import {
  getField,
  parseInteger,
  parseUrlEncodedKey,
  parseString,
  parseNullableStringField,
} from '../fields.ts';
import {
  type RoutedRequest,
  toCommandRequest,
  parseConsistency,
  type JsonBodyToRequestParser,
  type RouteHandler,
} from './call.ts';

/** `GET|PUT|DELETE /kv/:key`, `POST /kv/:key/cas|incr|append`. */
export const valueRoute: RouteHandler = (call) => {
  const { rest, options, method } = call;
  const slash = rest.indexOf('/');
  if (slash >= 0) return selectUpdateBodyParser(call, rest.slice(0, slash), rest.slice(slash + 1));
  if (rest === '') throw unknownPathError();
  const key = parseUrlEncodedKey(rest, options.limits);
  switch (method) {
    case 'GET':
      return { type: 'read', key, consistency: parseConsistency(call) };
    case 'PUT':
      return (body) => {
        const value = parseNullableStringField(body, 'value', options.limits);
        if (value === null)
          throw new BadRequest(400, 'value must be a string; DELETE removes a key');
        return toCommandRequest(call, { type: 'put', key, value });
      };
    case 'DELETE':
      return toCommandRequest(call, { type: 'delete', key });
    default:
      throw methodNotAllowed(method, ['GET', 'PUT', 'DELETE']);
  }
};

function selectUpdateBodyParser(
  call: RoutedRequest,
  encoded: string,
  change: string,
): JsonBodyToRequestParser {
  if (encoded === '' || !['cas', 'incr', 'append'].includes(change)) throw unknownPathError();
  const key = parseUrlEncodedKey(encoded, call.options.limits);
  if (call.method !== 'POST') throw methodNotAllowed(call.method, ['POST']);
  return (body) => toCommandRequest(call, parseUpdateCommand(call, key, change, body));
}

function parseUpdateCommand(
  { options }: RoutedRequest,
  key: string,
  change: string,
  body: object,
): Command {
  const { limits } = options;
  if (change === 'incr') {
    const by = getField(body, 'by') === undefined ? 1 : parseInteger(body, 'by');
    return { type: 'incr', key, by };
  }
  if (change === 'append')
    return { type: 'append', key, value: parseString(body, 'value', limits) };
  const from = parseNullableStringField(body, 'from', limits);
  return { type: 'cas', key, from, to: parseNullableStringField(body, 'to', limits) };
}

function unknownPathError(): BadRequest {
  return new BadRequest(
    404,
    'unknown path; expected /kv/:key, /kv/:key/cas, /kv/:key/incr or /kv/:key/append',
  );
}
