import { connect, type Socket } from 'node:net';
import type { AbandonAction } from './abandoned-requests.ts';
import type { LinkFaultState } from './link-gate.ts';
import type { NoiseSource } from './link-noise.ts';
import { DelayedSocketForwarder } from './link-pipe.ts';

/** The peer address of the link's destination node. */
export interface LinkTarget {
  readonly host: string;
  readonly port: number;
}

/**
 * A proxied connection from node `from` to node `to`. While the link is cut, no data, FIN, RST or
 * new connection crosses. A stream never has a gap: when one side breaks, its held bytes are
 * dropped and the other side is reset. On a slow link, that reset is delayed like data.
 */
export class LinkConnection {
  readonly #gate: LinkFaultState;
  readonly #target: LinkTarget;
  readonly #onGone: () => void;
  readonly #client: Socket;
  readonly #requestPipe: DelayedSocketForwarder;
  #server: Socket | undefined;
  #responsePipe: DelayedSocketForwarder | undefined;
  /** True once a side was reset or unreachable, or a reset was requested. */
  #isBroken = false;
  #isResetRequested = false;
  /** Pending while a reset is delayed by a slow link. */
  #timer: NodeJS.Timeout | undefined;

  /**
   * @param down - the socket accepted from `from`, with `allowHalfOpen`
   * @param onGone - called once, after both sockets have closed
   */
  constructor(
    down: Socket,
    options: { gate: LinkFaultState; target: LinkTarget; onGone: () => void },
  ) {
    this.#client = down;
    this.#gate = options.gate;
    this.#target = options.target;
    this.#onGone = options.onGone;
    down.setNoDelay(true);
    this.#requestPipe = new DelayedSocketForwarder(down, this.#gate, this.#gate.forth, {
      reset: () => this.#break(),
      abandon: (action) => this.#abandon(action),
    });
    this.#watchSocketClose(down);
    if (this.#gate.isOpen) this.#connectToTarget();
  }

  /** Called when the link is cut. */
  onLinkCut(): void {
    this.#requestPipe.countBufferedAsHeld();
    this.#responsePipe?.countBufferedAsHeld();
  }

  /** Called when the link is healed. Delivers everything that happened during the cut. */
  onLinkHealed(): void {
    if (this.#isBroken) {
      this.#closeBothSides();
    } else if (this.#server !== undefined) {
      this.#requestPipe.forwardDueData();
      this.#responsePipe?.forwardDueData();
    } else if (this.#requestPipe.sourceHasEnded && this.#requestPipe.isEmpty) {
      // The client connected and closed during the cut without sending data.
      this.#client.end();
    } else {
      this.#connectToTarget();
    }
  }

  /** Called when a delay or throttle is removed from the link. */
  rescheduleDelivery(): void {
    this.#requestPipe.rescheduleDelivery();
    this.#responsePipe?.rescheduleDelivery();
    if (this.#isBroken && this.#gate.isOpen) this.#resetAfterDelay();
  }

  /** Called when a noise fault is removed from the link. */
  endHolds(source: NoiseSource): void {
    this.#requestPipe.endHold(source);
    this.#responsePipe?.endHold(source);
  }

  /**
   * Resets both sides, or defers the reset until the heal if the link is cut.
   *
   * @returns whether an intact connection was reset immediately
   */
  resetOrDefer(): boolean {
    const wasBroken = this.#isBroken;
    this.#isResetRequested ||= !wasBroken;
    this.#break();
    return this.#gate.isOpen && !wasBroken;
  }

  /** Resets both sides, even if the link is cut. */
  destroy(): void {
    this.#stopTimers();
    resetSocket(this.#client);
    if (this.#server !== undefined) resetSocket(this.#server);
  }

  #break(): void {
    this.#isBroken = true;
    if (this.#gate.isOpen) this.#closeBothSides();
  }

  /** The client loses its connection at once, so that no response reaches it. */
  #abandon({ afterMs, isReset }: AbandonAction): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    if (!this.#gate.isOpen) return;
    resetSocket(this.#client);
    const end = (): void => {
      if (!this.#gate.isOpen) return;
      if (isReset) this.destroy();
      else this.#server?.destroy();
    };
    // A timer takes at least a millisecond, in which a fast node would have finished.
    if (afterMs < 0.5) end();
    else this.#timer = setTimeout(end, Math.round(afterMs));
  }

  /** Propagates a broken connection to both sides. */
  #closeBothSides(): void {
    if (this.#isResetRequested) this.#gate.addToCounter('resets', 1);
    this.#isResetRequested = false;
    this.destroy();
  }

  #connectToTarget(): void {
    const up = connect({ ...this.#target, allowHalfOpen: true, noDelay: true });
    this.#server = up;
    const owner = { reset: () => this.#break(), loses: this.#watchResponses(up) };
    this.#responsePipe = new DelayedSocketForwarder(up, this.#gate, this.#gate.back, owner);
    this.#responsePipe.attachSink(this.#client);
    this.#watchSocketClose(up);
    // Attach only now: a connecting socket would buffer bytes that a cut could not hold back.
    up.once('connect', () => {
      this.#requestPipe.attachSink(up);
    });
  }

  /**
   * Returns the function that loses responses. A response is recognized when it arrives, but lost
   * only when it is due, so that the reset crosses no cut and overtakes no delayed data.
   */
  #watchResponses(up: Socket): (chunk: Buffer) => boolean {
    const firstChunks = new WeakSet<Buffer>();
    let answeredBytes = 0;
    let requestedMs: number | undefined;
    this.#client.on('data', () => {
      if (this.#gate.abandoners.length > 0) requestedMs = performance.now();
    });
    up.on('data', (chunk: Buffer) => {
      if (requestedMs !== undefined)
        this.#gate.abandoners[0]?.recordResponse(performance.now() - requestedMs);
      requestedMs = undefined;
      const { bytesWritten } = up;
      if (this.#gate.losesResponses && bytesWritten > answeredBytes) firstChunks.add(chunk);
      answeredBytes = bytesWritten;
    });
    return (chunk) => firstChunks.delete(chunk) && this.#gate.takeResponse();
  }

  #watchSocketClose(socket: Socket): void {
    // A `close` event follows every error and propagates a reset to the other side.
    socket.on('error', () => {});
    socket.on('close', (hadError) => {
      // The pipes have already forwarded a clean close, after the last byte.
      if (hadError || !this.#hasEndedBothWays(socket)) this.#handleAbruptClose();
      if (this.#client.destroyed && (this.#server === undefined || this.#server.destroyed)) {
        this.#stopTimers();
        this.#onGone();
      }
    });
  }

  #stopTimers(): void {
    this.#requestPipe.cancelTimer();
    this.#responsePipe?.cancelTimer();
    clearTimeout(this.#timer);
  }

  /** Handles an abrupt close. The other side is reset as soon as the link allows. */
  #handleAbruptClose(): void {
    const isFirstBreak = !this.#isBroken;
    this.#isBroken = true;
    if (isFirstBreak && this.#gate.isOpen) this.#resetAfterDelay();
  }

  /** Resets the connection after the link's maximum delay, so the reset never overtakes data. */
  #resetAfterDelay(): void {
    clearTimeout(this.#timer);
    const dueMs = Math.max(this.#gate.baseDeliveryTimeMs(), this.#gate.latestDeliveryTimeMs());
    if (dueMs === 0) {
      this.#closeBothSides();
      return;
    }
    this.#timer = setTimeout(
      () => {
        if (this.#gate.isOpen) this.#closeBothSides();
      },
      Math.ceil(dueMs - performance.now()),
    );
  }

  #hasEndedBothWays(socket: Socket): boolean {
    if (this.#responsePipe === undefined) return this.#requestPipe.sourceHasEnded;
    return socket === this.#client
      ? this.#requestPipe.sourceHasEnded && this.#responsePipe.sinkWasEnded
      : this.#responsePipe.sourceHasEnded && this.#requestPipe.sinkWasEnded;
  }
}

/** While a FIN is being sent, Node.js fails to reset the socket and leaves it open for ever. */
function resetSocket(socket: Socket): void {
  if (socket.writableEnded && !socket.writableFinished)
    socket.once('finish', () => socket.resetAndDestroy());
  else socket.resetAndDestroy();
}
