/**
 * The messages of client drivers and Maelstrom nodes: one JSON object per line.
 *
 * @see docs/reference/protocol.md
 */
import { usageError } from './failure-message.ts';
import type { UserError } from './user-error.ts';
import { hideSecrets } from './secrets.ts';

export const LINE_BYTES_MAX: number = 8 * 1024 ** 2;
/** The `src` of requests that belong to no client. */
export const GONG_CLIENT = 'c0';
export const CLIENT_NAME_PATTERN: RegExp = /^c\d+$/;
const SHOWN_CHARACTERS_MAX = 300;
const SEE_PROTOCOL = 'see docs/reference/protocol.md';

export type MessageBody = Readonly<Record<string, unknown>>;

export const ERROR_CODE = {
  notSupported: 10,
  malformedRequest: 12,
  keyDoesNotExist: 20,
  preconditionFailed: 22,
} as const;

/** The errors after which an operation certainly has no effect. Every other code is indefinite. */
export const DEFINITE_ERROR_NAMES: ReadonlyMap<unknown, string> = new Map([
  [1, 'node-not-found'],
  [10, 'not-supported'],
  [11, 'temporarily-unavailable'],
  [12, 'malformed-request'],
  [14, 'abort'],
  [20, 'key-does-not-exist'],
  [21, 'key-already-exists'],
  [22, 'precondition-failed'],
  [30, 'txn-conflict'],
]);

export type RequestOutcome =
  | { readonly type: 'response'; readonly body: MessageBody; readonly line: string }
  /** The program never received the request. */
  | { readonly type: 'unsent'; readonly error: string }
  /** The program may have performed the request, or may still perform it. */
  | { readonly type: 'unknown'; readonly error: string };

/** The delay that Gong added to the latency of messages. */
export interface MessageLateness {
  /** The share of the messages that were more than `toleranceNs` late. */
  readonly share: number;
  readonly toleranceNs: number;
  readonly maxNs: number;
}

/** Counters of the requests to client drivers or to Maelstrom nodes. */
export interface MessageCounts {
  /** The responses that arrived after their timeout. */
  readonly late: number;
  /** The further responses to requests that already had one. */
  readonly repeated: number;
  /** The messages from a Maelstrom node to a client that respond to no request of that client. */
  readonly unmatched?: number;
  /** Only with a client driver: how many of its processes started, crashed or stopped responding. */
  readonly drivers?: { readonly started: number; readonly crashed: number; readonly hung: number };
  /** Only with Maelstrom nodes. `betweenNodes` includes the `dropped` messages. */
  readonly routed?: {
    readonly operations: number;
    readonly betweenNodes: number;
    readonly withServices: number;
    readonly dropped: number;
    /** The messages that a node sent to itself. Absent if there were none. */
    readonly toSelf?: number;
    /** Absent if Gong delivered the messages on time. */
    readonly lateness?: MessageLateness;
  };
}

export function isMessageBody(value: unknown): value is MessageBody {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns undefined unless the line is a JSON object. */
export function parseEnvelope(line: string): MessageBody | undefined {
  try {
    const parsed: unknown = JSON.parse(line);
    return isMessageBody(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Parses a message again without rounding its numbers. Programs use 64-bit integers as ids and
 * timestamps, and a double holds only 15 digits.
 *
 * @param wrap - converts the text of a longer number
 */
export function parseExactBody(line: string, wrap: (digits: string) => unknown): MessageBody {
  const revive = (_: string, value: unknown, { source = '' } = {}): unknown =>
    typeof value === 'number' && source.length > 15 ? wrap(source) : value;
  return JSON.parse(line, /[\d.]{15}/.test(line) ? revive : undefined).body;
}

export function formatErrorBody({ code, text }: MessageBody): string {
  const name = DEFINITE_ERROR_NAMES.get(code);
  const detail = typeof text === 'string' && text !== '' ? `: ${shorten(text)}` : '';
  return `error ${JSON.stringify(code ?? null)}${name === undefined ? '' : ` (${name})`}${detail}`;
}

/**
 * Builds the error for output that violates the protocol. Such output says nothing about the store.
 *
 * @param sender - the subject of the message, such as `the driver`
 * @param problem - completes the sentence, such as `printed a line that is not a JSON object`
 */
export function protocolError(sender: string, problem: string, line: string): UserError {
  return usageError({
    code: 'GONG-E610',
    what: `${sender} ${problem}`,
    why: `the line was: ${shorten(line)}`,
    fix: `print only messages on standard output, one per line, and logs on standard error; ${SEE_PROTOCOL}`,
  });
}

/** Builds the error for a response whose fields are wrong. */
export function invalidResponseError(request: string, problem: string, line: string): UserError {
  return usageError({
    code: 'GONG-E611',
    what: `the response to ${request} is invalid: ${problem}`,
    why: `the line was: ${shorten(line)}`,
    fix: `correct the response; ${SEE_PROTOCOL}`,
  });
}

/** Returns undefined if the request of this type has succeeded. */
export function describeHandshakeFailure(
  type: string,
  outcome: RequestOutcome,
): string | undefined {
  if (outcome.type !== 'response') return `no response to ${type}: ${outcome.error}`;
  const { body } = outcome;
  if (body['type'] === `${type}_ok`) return undefined;
  return body['type'] === 'error'
    ? `the response to ${type} was ${formatErrorBody(body)}`
    : `the response to ${type} must have the type ${type}_ok`;
}

/**
 * Builds the error for a program that did not complete its handshake.
 *
 * @param logLines - the end of its standard error, if known
 */
export function handshakeError(
  program: string,
  failure: string,
  logLines: readonly string[] | undefined,
): UserError {
  const log = logLines?.map((line) => `\n        | ${line}`).join('');
  const ofLog = log === '' ? 'its standard error is empty' : `its standard error ends with:${log}`;
  return usageError({
    code: 'GONG-E612',
    what: `${program} did not complete the handshake: ${failure}`,
    why: log === undefined ? 'the workload needs this request' : ofLog,
    fix: `check the command, and flush standard output after each response; ${SEE_PROTOCOL}`,
  });
}

function shorten(output: string): string {
  const text = hideSecrets(output);
  const [line = ''] = text.slice(0, SHOWN_CHARACTERS_MAX).split('\n', 1);
  return line.length < text.trimEnd().length ? `${line}…` : line;
}
