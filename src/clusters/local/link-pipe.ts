import type { Socket } from 'node:net';
import type { LinkDirectionState, LinkFaultState } from './link-gate.ts';

/** The amount that one direction of a connection buffers before it stops reading. */
const PENDING_BYTES_MAX = 64 * 1024;
/** The packet size on a throttled link, so that a heartbeat need not wait for a whole snapshot. */
export const PACKET_BYTES: number = 1_400;
/** The buffer limit on a slow link. A small buffer would turn a delay into a bandwidth limit. */
const DELAYED_BUFFER_BYTES_MAX = 4 * 1024 * 1024;

/** When a chunk or a FIN may be forwarded, in `performance.now()` times. Zero means immediately. */
interface DueTimes {
  /** No heal shortens this wait, and it is no evidence of a fault. */
  readonly baseMs: number;
  faultMs: number;
}

/**
 * One direction of a connection. Data is buffered until the link is open and its delay has passed,
 * then forwarded in order with one write at a time. So when a cut starts, at most one chunk (64
 * KiB) is between this buffer and the kernel; that chunk counts as delivered.
 */
export class DelayedSocketForwarder {
  readonly #source: Socket;
  readonly #gate: LinkFaultState;
  readonly #lane: LinkDirectionState;
  readonly #intercept: ((chunk: Buffer) => boolean) | undefined;
  readonly #pending: Buffer[] = [];
  /** One entry for each pending chunk, and a last one for the FIN. */
  readonly #due: DueTimes[] = [];
  #pendingBytes = 0;
  #sink: Socket | undefined;
  #isWriting = false;
  #sourceHasEnded = false;
  #sinkWasEnded = false;
  /** True if the next chunk had to wait for bandwidth. */
  #hasQueued = false;
  /** Pending while the next chunk is not yet due. */
  #timer: NodeJS.Timeout | undefined;

  /** @param intercept - called when a chunk is due; returns true if it has reset the connection */
  constructor(
    source: Socket,
    gate: LinkFaultState,
    lane: LinkDirectionState,
    intercept?: (chunk: Buffer) => boolean,
  ) {
    this.#intercept = intercept;
    this.#source = source;
    this.#gate = gate;
    this.#lane = lane;
    source.on('data', (chunk: Buffer) => {
      this.#pending.push(chunk);
      this.#addDueTimes();
      this.#pendingBytes += chunk.length;
      if (!gate.isOpen) gate.addToCounter('heldBytes', chunk.length);
      // Apply back-pressure, so that the kernel's buffers fill up as in a real partition.
      if (this.#isFull) source.pause();
      this.forwardDueData();
    });
    source.on('end', () => {
      this.#sourceHasEnded = true;
      this.#addDueTimes();
      this.forwardDueData();
    });
  }

  get sourceHasEnded(): boolean {
    return this.#sourceHasEnded;
  }

  get sinkWasEnded(): boolean {
    return this.#sinkWasEnded;
  }

  get isEmpty(): boolean {
    return this.#pendingBytes === 0;
  }

  attachSink(sink: Socket): void {
    this.#sink = sink;
    this.forwardDueData();
  }

  /** Called when the link is cut. Counts the buffered bytes as held. */
  countBufferedAsHeld(): void {
    this.#gate.addToCounter('heldBytes', this.#pendingBytes);
  }

  /** Called when a delay or throttle is removed. Caps each wait at the remaining maximum delay. */
  rescheduleDelivery(): void {
    const dueMsMax = this.#gate.latestDeliveryTimeMs();
    for (const due of this.#due) due.faultMs = Math.min(due.faultMs, dueMsMax);
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.forwardDueData();
  }

  cancelTimer(): void {
    clearTimeout(this.#timer);
  }

  forwardDueData(): void {
    const sink = this.#sink;
    if (!this.#gate.isOpen || sink === undefined || sink.destroyed || this.#isWriting) return;
    const next = this.#pending[0];
    const isEnd = next === undefined && this.#sourceHasEnded && !this.#sinkWasEnded;
    if (next === undefined && !isEnd) return;
    const { baseMs = 0, faultMs = 0 } = this.#due[0] ?? {};
    const dueMs = Math.max(baseMs, faultMs);
    if (dueMs > 0 && !this.#isDueElseSchedule(dueMs)) return;
    if (next === undefined) {
      this.#sinkWasEnded = true;
      sink.end();
      return;
    }
    if (this.#intercept?.(next) === true) return;
    const packet = this.#dequeueWithinBandwidth(next);
    if (packet === undefined) return;
    this.#isWriting = true;
    this.#pendingBytes -= packet.length;
    this.#gate.addToCounter('forwardedBytes', packet.length);
    if (faultMs > 0) this.#gate.addToCounter('delayedBytes', packet.length);
    sink.write(packet, (error) => {
      this.#isWriting = false;
      // An error also closes the sink, and the connection's close handler deals with it.
      if (!error) this.forwardDueData();
    });
    if (!this.#isFull && this.#source.isPaused()) this.#source.resume();
  }

  #addDueTimes(): void {
    const gate = this.#gate;
    this.#due.push({ baseMs: gate.baseDeliveryTimeMs(), faultMs: gate.drawDeliveryTimeMs() });
  }

  /** Dequeues as much of the next chunk as the bandwidth allows, or nothing on a busy link. */
  #dequeueWithinBandwidth(next: Buffer): Buffer | undefined {
    const { bytesPerSecond } = this.#gate;
    const isEntireChunk = bytesPerSecond === undefined || next.length <= PACKET_BYTES;
    const packet = isEntireChunk ? next : next.subarray(0, PACKET_BYTES);
    if (bytesPerSecond !== undefined) {
      if (!this.#isDueElseSchedule(this.#lane.freeMs)) {
        this.#hasQueued = true;
        return undefined;
      }
      this.#lane.freeMs = performance.now() + (packet.length / bytesPerSecond) * 1_000;
      if (this.#hasQueued) this.#gate.addToCounter('throttledBytes', packet.length);
    }
    this.#hasQueued = false;
    if (isEntireChunk) {
      this.#pending.shift();
      this.#due.shift();
    } else {
      this.#pending[0] = next.subarray(PACKET_BYTES);
    }
    return packet;
  }

  get #isFull(): boolean {
    const isWaiting = this.#gate.hasActiveDelay && this.#gate.isOpen;
    return this.#pendingBytes >= (isWaiting ? DELAYED_BUFFER_BYTES_MAX : PENDING_BYTES_MAX);
  }

  /** Returns whether the time has passed, and otherwise schedules `forwardDueData` for that time. */
  #isDueElseSchedule(dueMs: number): boolean {
    const leftMs = dueMs - performance.now();
    if (leftMs <= 0) return true;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.forwardDueData();
    }, Math.ceil(leftMs));
    return false;
  }
}
