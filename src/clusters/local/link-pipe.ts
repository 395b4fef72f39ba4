import type { Socket } from 'node:net';
import type { AbandonAction } from './abandoned-requests.ts';
import type { LinkDirectionState, LinkFaultState } from './link-gate.ts';
import type { NoiseAction, NoiseSource } from './link-noise.ts';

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

interface DrawnNoise {
  readonly action: NoiseAction | AbandonAction | undefined;
  readonly drawnMs: number;
}

const NO_NOISE: DrawnNoise = { action: undefined, drawnMs: 0 };

/** The connection to which a forwarder belongs. */
interface ForwarderOwner {
  /** Resets both sides, as soon as the link is open. */
  readonly reset: () => void;
  /** Called when a chunk is due. Returns true if the connection is to be reset instead. */
  readonly loses?: (chunk: Buffer) => boolean;
  /** Ends the connection after the last bytes of a request. Absent in the direction of the responses. */
  readonly abandon?: (action: AbandonAction) => void;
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
  readonly #owner: ForwarderOwner;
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
  /** The noise of the next chunk. Each chunk draws once, when it is first due. */
  #noise: DrawnNoise | undefined;
  /** Pending while the next chunk is not yet due. */
  #timer: NodeJS.Timeout | undefined;

  constructor(
    source: Socket,
    gate: LinkFaultState,
    lane: LinkDirectionState,
    owner: ForwarderOwner,
  ) {
    this.#owner = owner;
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
    this.#forwardNow();
  }

  /** Called when a noise fault is removed. */
  endHold(source: NoiseSource): void {
    const { action } = this.#noise ?? {};
    if (action?.type !== 'hold' || action.source !== source) return;
    this.#noise = NO_NOISE;
    this.#forwardNow();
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
    const { action, drawnMs } = (this.#noise ??= this.#drawNoise(next));
    if (action?.type === 'abandon') {
      // Nothing follows this write.
      this.#isWriting = true;
      this.#gate.addToCounter('forwardedBytes', action.bytes);
      sink.write(next.subarray(0, action.bytes), () => this.#owner.abandon?.(action));
      return;
    }
    if (action?.type === 'hold' && !this.#isDueElseSchedule(drawnMs + action.holdMs)) return;
    if (action?.type === 'reset-before' || this.#owner.loses?.(next) === true) {
      this.#owner.reset();
      return;
    }
    const packet = this.#dequeueWithinBandwidth(next);
    if (packet === undefined) return;
    const isLast = action?.type === 'reset-after' && packet === next;
    this.#isWriting = true;
    this.#pendingBytes -= packet.length;
    this.#gate.addToCounter('forwardedBytes', packet.length);
    if (faultMs > 0) this.#gate.addToCounter('delayedBytes', packet.length);
    sink.write(packet, (error) => {
      this.#isWriting = false;
      // An error also closes the sink, and the connection's close handler deals with it.
      if (error) return;
      if (isLast) this.#owner.reset();
      else this.forwardDueData();
    });
    if (!this.#isFull && this.#source.isPaused()) this.#source.resume();
  }

  #forwardNow(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.forwardDueData();
  }

  #drawNoise(chunk: Buffer): DrawnNoise {
    const abandoner = this.#owner.abandon && this.#gate.abandoners[0];
    const action = abandoner?.draw(chunk.length) ?? this.#gate.drawNoise();
    return action === undefined ? NO_NOISE : { action, drawnMs: performance.now() };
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
      this.#noise = undefined;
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
