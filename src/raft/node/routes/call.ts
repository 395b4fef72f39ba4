import type { IncomingMessage } from 'node:http';
import {
  READ_CONSISTENCY_LEVELS,
  type ReadConsistencyLevel,
  type Request,
  type SessionSequenceNumber,
} from '../../driver/requests.ts';
import type { Command } from '../../kv/commands.ts';
import { BadRequest } from '../bad-request.ts';
import type { ApiLimits } from '../fields.ts';

/** The node settings that routes need. */
export interface RouteOptions {
  readonly readMode: ReadConsistencyLevel;
  readonly limits: ApiLimits;
  /** The expiry time of sessions opened through this node. */
  readonly sessionExpiryMs: number;
}

export interface RoutedRequest {
  readonly options: RouteOptions;
  readonly request: IncomingMessage;
  /** The method, with `HEAD` mapped to `GET`. */
  readonly method: string;
  /** The path after the route name: `a/cas` for `/kv/a/cas`. */
  readonly rest: string;
  /** The query with its question mark; empty if there is none. */
  readonly query: string;
}

/** Builds a driver request from a JSON body, or throws a BadRequest. */
export type JsonBodyToRequestParser = (body: object) => Request;

/** Returns the driver request, or a function that builds it from the body. Throws a BadRequest. */
export type RouteHandler = (call: RoutedRequest) => Request | JsonBodyToRequestParser;

export function parseConsistency({ query, options }: RoutedRequest): ReadConsistencyLevel {
  if (query === '') return options.readMode;
  const requested = new URLSearchParams(query).get('consistency');
  if (requested === null) return options.readMode;
  const found = READ_CONSISTENCY_LEVELS.find((consistency) => consistency === requested);
  if (found === undefined) {
    throw new BadRequest(400, `consistency must be one of ${READ_CONSISTENCY_LEVELS.join(', ')}`);
  }
  return found;
}

/** Wraps a command in a request, with the session from the `gong-session` header if present. */
export function toCommandRequest({ request }: RoutedRequest, command: Command): Request {
  const header = request.headers['gong-session'];
  return header === undefined
    ? { type: 'command', command }
    : { type: 'command', command, session: parseSessionHeader(String(header)) };
}

const SESSION_HEADER_PATTERN = /^(\d{1,16})\/(\d{1,16})(?:\/(\d{1,16}))?$/;

/** Parses `ID/NUMBER[/N]`, where the client has the responses to all numbers below N. */
function parseSessionHeader(header: string): SessionSequenceNumber {
  const [, ...parts] = SESSION_HEADER_PATTERN.exec(header) ?? [];
  const [id = NaN, sequence = NaN, acknowledged = 0] = parts
    .filter((part) => part !== undefined)
    .map(Number);
  const areSafe = [id, sequence, acknowledged].every(Number.isSafeInteger);
  if (!areSafe)
    throw new BadRequest(
      400,
      'the gong-session header must be ID/NUMBER or ID/NUMBER/ACKNOWLEDGED',
    );
  if (acknowledged > sequence) {
    throw new BadRequest(
      400,
      'in the gong-session header, ACKNOWLEDGED must not be greater than NUMBER',
    );
  }
  return { id, sequence, acknowledged };
}
