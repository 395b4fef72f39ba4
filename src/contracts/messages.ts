import type { MessageBody, MessageCounts, RequestOutcome } from '../lib/message.ts';
import type { NodeId } from './names.ts';

/** Lets clients send requests to nodes whose messages Gong routes. */
export interface MessageNetwork {
  /** @param client - the sender's name, such as `c3` */
  request(
    node: NodeId,
    client: string,
    body: MessageBody,
    timeoutNs: number,
  ): Promise<RequestOutcome>;
  /** Returns the response to `init`. Undefined while the node is down or has not responded. */
  initResponse(node: NodeId): RequestOutcome | undefined;
  countMessages(): MessageCounts;
  /** The first violation of the protocol by a node. */
  readonly error: Error | undefined;
}

/** `down` means that the receiver was not running or did not read its input. */
export type MessageFate = 'delivered' | 'cut' | 'lost' | 'down';

/** A message at the end of its way. Times are nanoseconds since the run began. */
export interface RoutedMessage {
  readonly sentNs: number;
  readonly endedNs: number;
  /** The actual sender. A node that forwards a request may keep the client in `src`. */
  readonly from: string;
  readonly to: string;
  readonly fate: MessageFate;
  /** The whole message as JSON. */
  readonly line: string;
}
