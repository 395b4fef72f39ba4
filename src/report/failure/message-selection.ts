/** Selects the messages that explain a violation. */
import {
  CLIENT_NAME_PATTERN,
  GONG_CLIENT,
  isMessageBody,
  type MessageBody,
} from '../../lib/message.ts';
import type { LoggedMessage } from '../../results/message-log.ts';

/** Each operation shows at most this many messages between nodes and services. */
const MESSAGES_PER_OPERATION_MAX = 10;
/** The messages of an operation without a response are searched for this long. */
const OPEN_OPERATION_NS = 1e9;
/** A node's next messages within this time of a response count as its consequences. */
const FOLLOW_UP_NS = 1e6;

export interface DiagramOperation {
  readonly f: string;
  readonly node: string | null;
  readonly invokeTime: number;
  readonly returnTime: number | null;
  readonly isCulprit: boolean;
}

export interface DiagramRow {
  readonly message: LoggedMessage;
  /** The operation whose request or response this message is. */
  readonly operation: DiagramOperation | undefined;
}

export function bodyOf({ message }: LoggedMessage): MessageBody {
  return isMessageBody(message?.body) ? message.body : {};
}

function endOf({ invokeTime, returnTime }: DiagramOperation): number {
  return returnTime ?? invokeTime + OPEN_OPERATION_NS;
}

export function isDuringOperation(
  { sent }: LoggedMessage,
  operation: DiagramOperation,
  graceNs: number = FOLLOW_UP_NS,
): boolean {
  return sent >= operation.invokeTime && sent <= endOf(operation) + graceNs;
}

/**
 * Returns the requests and responses of the operations, and some of the messages that were sent
 * while they ran, in the order of sending. Returns no rows if the log lacks the culprit's request.
 */
export function selectDiagramRows(
  messages: readonly LoggedMessage[],
  operations: readonly DiagramOperation[],
): readonly DiagramRow[] {
  const rows = new Map<LoggedMessage, DiagramOperation | undefined>();
  const sorted = messages.toSorted((a, b) => a.sent - b.sent);
  for (const operation of operations) {
    const during = sorted.filter((one) => isDuringOperation(one, operation, 0));
    const [request, response] = findExchange(
      during.filter((one) => !rows.has(one)),
      operation,
    );
    if (request === undefined && operation.isCulprit) return [];
    if (request === undefined) continue;
    for (const one of response === undefined ? [request] : [request, response])
      rows.set(one, operation);
    const internal = during.filter(
      ({ from, to }) => !CLIENT_NAME_PATTERN.test(from) && !CLIENT_NAME_PATTERN.test(to),
    );
    const ofNode = internal.filter(({ from, to }) => [from, to].includes(operation.node ?? ''));
    const relevant = internal.length > MESSAGES_PER_OPERATION_MAX ? ofNode : internal;
    const half = MESSAGES_PER_OPERATION_MAX / 2;
    // Replication often follows the response, and its loss explains the violation.
    const next = sorted.filter(
      ({ sent, from, to }) =>
        sent > endOf(operation) && from === operation.node && !CLIENT_NAME_PATTERN.test(to),
    );
    const following = next.slice(0, 2).filter(({ sent }) => sent - endOf(operation) < FOLLOW_UP_NS);
    for (const one of [...relevant.slice(0, half), ...relevant.slice(-half), ...following])
      rows.set(one, undefined);
  }
  return sorted
    .filter((one) => rows.has(one))
    .map((message) => ({ message, operation: rows.get(message) }));
}

/** The history has no message ids. An operation's own exchange fills its interval most tightly. */
function findExchange(
  messages: readonly LoggedMessage[],
  { f, node, returnTime }: DiagramOperation,
): readonly LoggedMessage[] {
  const requests = messages.filter(
    (one) =>
      CLIENT_NAME_PATTERN.test(one.from) &&
      one.from !== GONG_CLIENT &&
      one.to === node &&
      bodyOf(one)['type'] === f,
  );
  const responses = new Map(
    messages
      .filter(({ to }) => CLIENT_NAME_PATTERN.test(to))
      .toReversed()
      .map((one) => [bodyOf(one)['in_reply_to'], one]),
  );
  const answered = requests.flatMap((request) => {
    const response = responses.get(bodyOf(request)['msg_id']);
    return response === undefined ? [] : [[request, response] as const];
  });
  const [longest] = answered.toSorted(([a, b], [c, d]) => d.sent - c.sent - (b.sent - a.sent));
  return returnTime === null || longest === undefined ? requests.slice(0, 1) : longest;
}
