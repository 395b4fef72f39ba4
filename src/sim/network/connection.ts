import type { Packet } from './link-gate.ts';

export interface ConnectionOptions {
  /** Draws the arrival time of a message that is sent now. */
  readonly flightNs: () => number;
  readonly enter: (crossing: Packet) => void;
  readonly deliver: (bytes: Uint8Array) => void;
  /** Called when a message arrives for a connection that the receiver does not know. */
  readonly refused: (message: InFlightMessage) => void;
  readonly happened: (kind: MessageEventKind, message: Uint8Array) => void;
  /** Called when the sender is gone and no message is left in flight. */
  readonly isOver: (connection: SimConnection) => void;
}

export type MessageEventKind = 'message-held' | 'message-overtaken' | 'message-dropped';

/**
 * A simulated one-way TCP connection. It delivers messages in order and once each until it ends.
 * `message-faults.ts` adds loss, duplication and reordering.
 */
export class SimConnection {
  readonly #options: ConnectionOptions;
  /** Whether the accepting process is alive and the connection has not been reset. */
  isReceiving = true;
  /** Whether the sender knows that the connection is closed. */
  isBroken = false;
  isResetUnderWay = false;
  isGivenUp = false;
  endsAtHeal = false;
  #sender: 'up' | 'down' | 'off' = 'up';
  #sent = 0;
  /** The highest message number that has arrived. */
  #arrived = 0;
  #lastNs = 0;
  #underWay = 0;
  #unacknowledgedBytes = 0;
  /** The time since which the send buffer has been full without any acknowledgement. */
  #fullSinceNs = Infinity;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /** Whether some sent bytes have not been acknowledged. */
  get hasUnacknowledgedBytes(): boolean {
    return this.#unacknowledgedBytes > 0;
  }

  /** Returns how long the send buffer has been full, or 0 if it has space. */
  bufferFullDurationNs(nowNs: number, bufferBytes: number): number {
    if (this.#unacknowledgedBytes <= bufferBytes) return 0;
    if (this.#fullSinceNs === Infinity) this.#fullSinceNs = nowNs;
    return nowNs - this.#fullSinceNs;
  }

  /** @param lateNs - an extra delay that lets later messages overtake; undefined keeps the order */
  send(bytes: Uint8Array, lateNs: number | undefined): void {
    this.#sent += 1;
    this.#transmitMessage(new InFlightMessage(this, bytes, this.#sent, lateNs));
  }

  /** Sends a duplicate of the last message. */
  sendDuplicate(bytes: Uint8Array, lateNs: number): void {
    this.#transmitMessage(new InFlightMessage(this, bytes, this.#sent, lateNs));
  }

  /**
   * @param isOff - whether the machine lost power, so that held messages are never retransmitted
   */
  onSenderStopped(isOff: boolean): void {
    this.#sender = isOff ? 'off' : 'down';
    if (this.#underWay === 0) this.#options.isOver(this);
  }

  /** Draws the arrival time of a message. See `Packet`. */
  drawArrivalTimeNs(lateNs: number | undefined): number {
    const flightNs = this.#options.flightNs();
    if (lateNs !== undefined) return flightNs + lateNs;
    this.#lastNs = Math.max(this.#lastNs, flightNs);
    return this.#lastNs;
  }

  deliverMessage(message: InFlightMessage): boolean {
    const { bytes, number } = message;
    const isTaken = this.isReceiving && !message.isLostWithSender;
    if (isTaken) {
      this.#unacknowledgedBytes -= bytes.length;
      this.#fullSinceNs = Infinity;
      if (number < this.#arrived) this.#options.happened('message-overtaken', bytes);
      this.#arrived = Math.max(this.#arrived, number);
      this.#options.deliver(bytes);
    } else {
      this.#options.happened('message-dropped', bytes);
      if (!this.isBroken) this.#options.refused(message);
    }
    this.#onMessageDeliveredOrDropped();
    return isTaken;
  }

  /** Holds a message at a cut link. It is dropped if the sender has no power to retransmit it. */
  holdAtCutLink(message: InFlightMessage): boolean {
    const { bytes } = message;
    if (this.#sender !== 'off') {
      this.#options.happened('message-held', bytes);
      return true;
    }
    this.#options.happened('message-dropped', bytes);
    this.#onMessageDeliveredOrDropped();
    return false;
  }

  get isSenderPoweredOff(): boolean {
    return this.#sender === 'off';
  }

  #transmitMessage(message: InFlightMessage): void {
    this.#underWay += 1;
    this.#unacknowledgedBytes += message.size;
    this.#options.enter(message);
  }

  #onMessageDeliveredOrDropped(): void {
    this.#underWay -= 1;
    if (this.#underWay === 0 && this.#sender !== 'up') this.#options.isOver(this);
  }
}

export class InFlightMessage implements Packet {
  readonly connection: SimConnection;
  readonly bytes: Uint8Array;
  /** The sequence number on the connection, starting at 1. */
  readonly number: number;
  readonly #lateNs: number | undefined;
  #isHeld = false;

  constructor(
    connection: SimConnection,
    bytes: Uint8Array,
    number: number,
    lateNs: number | undefined,
  ) {
    this.connection = connection;
    this.bytes = bytes;
    this.number = number;
    this.#lateNs = lateNs;
  }

  get size(): number {
    return this.bytes.length;
  }

  /** Whether the message was held and its sender lost power before it could retransmit. */
  get isLostWithSender(): boolean {
    return this.#isHeld && this.connection.isSenderPoweredOff;
  }

  drawArrivalTimeNs(): number {
    return this.connection.drawArrivalTimeNs(this.#lateNs);
  }

  deliver(): boolean {
    return this.connection.deliverMessage(this);
  }

  holdAtCutLink(): boolean {
    this.#isHeld = true;
    return this.connection.holdAtCutLink(this);
  }
}

/** A TCP control packet that opens, accepts, refuses or resets a connection. */
export class ControlPacket implements Packet {
  readonly size = 0;
  readonly #flightNs: () => number;
  readonly #arrive: () => void;

  constructor(flightNs: () => number, arrive: () => void) {
    this.#flightNs = flightNs;
    this.#arrive = arrive;
  }

  drawArrivalTimeNs(): number {
    return this.#flightNs();
  }

  deliver(): boolean {
    this.#arrive();
    return true;
  }

  holdAtCutLink(): boolean {
    return true;
  }
}
