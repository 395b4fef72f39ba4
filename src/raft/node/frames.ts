import { crc32c } from '../../lib/crc32c.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';

/** The peer protocol version. Nodes reject frames of any other version. */
const PEER_PROTOCOL_VERSION = 3;
/** Field sizes: length 4 (of the bytes after the checksum), checksum 4, version 1, kind 1. */
const HEADER_BYTES = 10;
/** Far above the largest append; a larger length means a corrupt or foreign stream. */
export const FRAME_BYTES_MAX: number = 16 * 1024 * 1024;

export type FrameKind = 'handshake' | 'message';
const FRAME_KINDS = ['handshake', 'message'] as const satisfies readonly FrameKind[];

export interface Frame {
  readonly kind: FrameKind;
  readonly payload: Uint8Array;
}

const writer = ByteWriter.shared();

/** The caller owns the returned bytes. */
export function encodeFrame(kind: FrameKind, payload: Uint8Array): Uint8Array {
  writer
    .discardPartialMessage()
    .u32(payload.length + 2)
    .u32(0)
    .u8(PEER_PROTOCOL_VERSION)
    .u8(FRAME_KINDS.indexOf(kind))
    .writeRawBytes(payload);
  return writer.patchU32(4, crc32c(writer.viewWrittenBytes(), 8)).takeMessage();
}

/** Splits a byte stream into frames. */
export class FrameReader {
  /** The chunks of an incomplete frame, which are concatenated only once it is complete. */
  #chunks: Uint8Array[] = [];
  #size = 0;
  /** The number of buffered bytes needed before parsing can make progress. */
  #needed = HEADER_BYTES;
  #bytesMax: number;

  /** @param bytesMax - a larger frame is rejected by its header, before it is buffered */
  constructor(bytesMax: number = FRAME_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  /** Changes the size limit from the next frame on. */
  setFrameSizeLimit(bytesMax: number): void {
    this.#bytesMax = bytesMax;
  }

  /**
   * Yields the complete frames lazily, so that handling one can change the limit for the next.
   * Payloads are valid until the next call.
   *
   * @throws DecodeError if the stream is invalid, after which the reader is unusable
   */
  *decodeFramesFromChunk(chunk: Uint8Array): Generator<Frame, void, void> {
    this.#chunks.push(chunk);
    this.#size += chunk.length;
    if (this.#size < this.#needed) {
      // Copy the chunk, since it may be a view that retains a larger buffer.
      this.#chunks[this.#chunks.length - 1] = new Uint8Array(chunk);
      return;
    }
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    let at = 0;
    this.#needed = HEADER_BYTES;
    while (bytes.length - at >= HEADER_BYTES) {
      const end = at + this.#readFrameSizeAt(bytes, at);
      if (end > bytes.length) {
        this.#needed = end - at;
        break;
      }
      const frame = decodeFrameAt(bytes, at, end);
      at = end;
      yield frame;
    }
    const rest = new Uint8Array(bytes.subarray(at));
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#size = rest.length;
  }

  /** Returns the total frame size from its header. */
  #readFrameSizeAt(bytes: Uint8Array, at: number): number {
    const length = new ByteReader(bytes, at).u32();
    if (length < 2 || length > this.#bytesMax)
      throw new DecodeError(`invalid frame length ${length}`);
    return length + 8;
  }
}

function decodeFrameAt(bytes: Uint8Array, at: number, end: number): Frame {
  const header = new ByteReader(bytes, at + 4);
  if (crc32c(bytes, at + 8, end) !== header.u32()) throw new DecodeError('frame checksum mismatch');
  const version = header.u8();
  if (version !== PEER_PROTOCOL_VERSION)
    throw new DecodeError(`unsupported peer protocol version ${version}`);
  const kind = FRAME_KINDS[header.u8()];
  if (kind === undefined) throw new DecodeError('unknown frame kind');
  return { kind, payload: bytes.subarray(at + HEADER_BYTES, end) };
}

/** The size limit for the first frame, whose sender is not yet authenticated. */
export const HANDSHAKE_BYTES_MAX = 4096;

/** The first frame on a connection. It names the cluster, the sender and the receiver. */
export interface Handshake {
  readonly clusterId: string;
  readonly from: string;
  readonly to: string;
  /** The sender's client URL; empty if unknown. */
  readonly clientUrl: string;
  /** The shared token; empty if there is none. */
  readonly token: string;
}

export function encodeHandshake(handshake: Handshake): Uint8Array {
  const writer = new ByteWriter();
  writer.text(handshake.clusterId).text(handshake.from).text(handshake.to);
  writer.text(handshake.clientUrl).text(handshake.token);
  return encodeFrame('handshake', writer.viewWrittenBytes());
}

export function decodeHandshake(payload: Uint8Array): Handshake {
  const reader = new ByteReader(payload);
  const handshake = {
    clusterId: reader.text(),
    from: reader.text(),
    to: reader.text(),
    clientUrl: reader.text(),
    token: reader.text(),
  };
  reader.expectEnd();
  return handshake;
}
