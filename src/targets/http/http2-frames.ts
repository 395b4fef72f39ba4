/** The frames of HTTP/2 (RFC 9113 §4, §6). */

export const FRAME_TYPE = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const FLAG = { ack: 1, endStream: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

/** The limit that every peer accepts, and the default for the frames that it sends. */
export const PAYLOAD_BYTES_MAX = 16_384;
const FRAME_HEADER_BYTES = 9;
const PRIORITY_BYTES = 5;

export interface Frame {
  readonly type: number;
  readonly flags: number;
  /** 0 for a frame that concerns the whole connection. */
  readonly streamId: number;
  readonly payload: Buffer;
}

export function encodeFrames(frames: readonly Frame[]): Buffer {
  const length = frames.reduce((sum, { payload }) => sum + FRAME_HEADER_BYTES + payload.length, 0);
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { type, flags, streamId, payload } of frames) {
    bytes.writeUIntBE(payload.length, at, 3);
    bytes[at + 3] = type;
    bytes[at + 4] = flags;
    bytes.writeUInt32BE(streamId, at + 5);
    bytes.set(payload, at + FRAME_HEADER_BYTES);
    at += FRAME_HEADER_BYTES + payload.length;
  }
  return bytes;
}

/** Reads an id or a window increment, whose first bit is reserved. */
export function readUInt31(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) & 0x7fff_ffff;
}

/**
 * Passes each complete frame to `onFrame`, and returns the remaining bytes.
 *
 * @throws if a frame is too large, as the start of an HTTP/1 response appears to be
 */
export function splitFrames(bytes: Buffer, onFrame: (frame: Frame) => void): Buffer {
  let at = 0;
  while (at + FRAME_HEADER_BYTES <= bytes.length) {
    const length = bytes.readUIntBE(at, 3);
    if (length > PAYLOAD_BYTES_MAX) throw new Error('the server does not speak HTTP/2');
    const end = at + FRAME_HEADER_BYTES + length;
    if (end > bytes.length) break;
    onFrame({
      type: bytes.readUInt8(at + 3),
      flags: bytes.readUInt8(at + 4),
      streamId: readUInt31(bytes, at + 5),
      payload: bytes.subarray(at + FRAME_HEADER_BYTES, end),
    });
    at = end;
  }
  return bytes.subarray(at);
}

/** Returns the payload of a DATA or HEADERS frame without its padding and priority. */
export function contentOf({ type, flags, payload }: Frame): Buffer {
  const isPadded = (flags & FLAG.padded) !== 0;
  const hasPriority = type === FRAME_TYPE.headers && (flags & FLAG.priority) !== 0;
  if (!isPadded && !hasPriority) return payload;
  const start = (isPadded ? 1 : 0) + (hasPriority ? PRIORITY_BYTES : 0);
  const end = payload.length - (isPadded ? payload.readUInt8(0) : 0);
  if (end < start) throw new Error('the padding of a frame is too long');
  return payload.subarray(start, end);
}
