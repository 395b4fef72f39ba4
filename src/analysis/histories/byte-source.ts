import { open as openDescriptor, readFileSync, statSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { pipeline, type Readable } from 'node:stream';
import { promisify } from 'node:util';
import { UserError } from '../../lib/user-error.ts';
import { ARCHIVE_SNIFF_BYTES, createDecompressor } from './compression.ts';

/** The number of leading bytes used to detect the format. Logs may start with unrelated lines. */
export const FORMAT_SNIFF_BYTES: number = 1 << 16;

/** A read takes a few ms. Smaller chunks add overhead; larger ones block the event loop. */
const READ_CHUNK_BYTES = 2 << 20;

/** Asynchronous reads and interruptible parsing cost more than they save for such a small file. */
export const SMALL_FILE_BYTES_MAX: number = 256 << 10;

/** A stream of decompressed bytes from a file, a pipe or an archive. */
export interface ByteSource extends AsyncDisposable {
  /** The stored size of the file in bytes (before decompression), if known. */
  readonly size: number | undefined;
  /** The number of stored bytes read so far. */
  readonly position: number;
  readonly isCompressed: boolean;
  /** Returns the next chunk, or an empty one at the end. The next call may reuse the buffer. */
  next(): Promise<Uint8Array>;
}

/** Opens a file or named pipe, decompressing gzip and Zstandard. Throws system errors. */
export async function openDecompressedFile(path: string): Promise<ByteSource> {
  const stats = statSync(path);
  if (stats.isFIFO()) return openFifo(path);
  // Files of procfs report a size of 0 and may be endless.
  if (stats.isFile() && stats.size > 0 && stats.size <= SMALL_FILE_BYTES_MAX) {
    const bytes = new Uint8Array(readFileSync(path));
    if (createDecompressor(bytes) === undefined) return byteSourceFromBytes(bytes);
  }
  const file = await open(path);
  let size: number | undefined;
  try {
    const found = await file.stat();
    if (found.isFile() || found.isDirectory()) {
      ({ size } = found);
      const magic = new Uint8Array(4);
      const { bytesRead } = await file.read(magic, 0, magic.length, 0);
      if (createDecompressor(magic.subarray(0, bytesRead)) === undefined)
        return new PrefetchingFileSource(file, size);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  // Continue with the same handle: a device cannot be opened a second time.
  const stream = file.createReadStream({ start: size === undefined ? undefined : 0 });
  return byteSourceFromStream(stream, size);
}

/** Uses a socket, because a blocked file read would keep the process from exiting. */
async function openFifo(path: string): Promise<ByteSource> {
  const { Socket } = await import('node:net');
  const fd = await promisify(openDescriptor)(path, 'r');
  return byteSourceFromStream(new Socket({ fd, readable: true, writable: false }));
}

export function byteSourceFromBytes(bytes: Uint8Array): ByteSource {
  let position = 0;
  return {
    size: bytes.length,
    isCompressed: false,
    get position() {
      return position;
    },
    next() {
      const chunk = bytes.subarray(position);
      position = bytes.length;
      return Promise.resolve(chunk);
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** An uncompressed file that prefetches the next chunk while the caller uses the current one. */
class PrefetchingFileSource implements ByteSource {
  readonly size: number;
  readonly isCompressed = false;
  position = 0;
  readonly #file: FileHandle;
  #given: Uint8Array;
  #ahead: Uint8Array;
  #reading: Promise<Uint8Array> | undefined;

  constructor(file: FileHandle, size: number) {
    this.#file = file;
    this.size = size;
    // Large buffers cause garbage collections. A file that reports no size may still have content.
    const bytes = size === 0 ? READ_CHUNK_BYTES : Math.min(size, READ_CHUNK_BYTES);
    [this.#given, this.#ahead] = [new Uint8Array(bytes), new Uint8Array(bytes)];
  }

  async next(): Promise<Uint8Array> {
    const chunk = await (this.#reading ?? this.#readNextChunk());
    [this.#given, this.#ahead] = [this.#ahead, this.#given];
    this.position += chunk.length;
    this.#reading = chunk.length === 0 ? undefined : this.#readNextChunk();
    // A caller that stops early never awaits this read, so its error must not count as unhandled.
    this.#reading?.catch(() => undefined);
    return chunk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reading?.catch(() => undefined);
    await this.#file.close();
  }

  async #readNextChunk(): Promise<Uint8Array> {
    const into = this.#ahead;
    const { bytesRead } = await this.#file.read(into, 0, into.length);
    return into.subarray(0, bytesRead);
  }
}

/** @param size - the length of the stream in bytes, if known */
export async function byteSourceFromStream(stream: Readable, size?: number): Promise<ByteSource> {
  const chunks = stream.iterator({ destroyOnReturn: false });
  let position = 0;
  const takeChunk = async (): Promise<Buffer | undefined> => {
    const { done, value } = (await chunks.next()) as IteratorResult<Buffer, undefined>;
    if (done === true) return undefined;
    position += value.length;
    return value;
  };
  let head = Buffer.alloc(0);
  while (head.length < 4) {
    const chunk = await takeChunk();
    if (chunk === undefined) break;
    head = Buffer.concat([head, chunk]);
  }
  const decompressor = createDecompressor(head);
  const rest = async function* (): AsyncGenerator<Buffer, void, void> {
    if (head.length > 0) yield head;
    for (let chunk = await takeChunk(); chunk !== undefined; chunk = await takeChunk()) yield chunk;
  };
  // A caller that stops early does not see errors in the rest of the file.
  decompressor?.on('error', () => undefined);
  const unpacked =
    decompressor === undefined
      ? rest()
      : // Errors reach the caller through the iterator.
        pipeline(rest, decompressor, () => undefined).iterator();
  return {
    size,
    isCompressed: decompressor !== undefined,
    get position() {
      return position;
    },
    next: async () => {
      for (;;) {
        const { done, value } = (await unpacked.next()) as IteratorResult<Buffer, undefined>;
        if (done === true) return new Uint8Array(0);
        if (value.length > 0) return value;
      }
    },
    [Symbol.asyncDispose]: async () => {
      await unpacked.return?.();
      stream.destroy();
    },
  };
}

/** Reads at least `bytes` leading bytes of a source, or the entire source if it is shorter. */
export async function readLeadingBytes(
  source: Pick<ByteSource, 'next'>,
  bytes: number = ARCHIVE_SNIFF_BYTES,
): Promise<Uint8Array> {
  let head = await source.next();
  if (head.length >= bytes) return head;
  const chunks: Uint8Array[] = [];
  let length = 0;
  while (head.length > 0) {
    // Copy the chunk, because the source may reuse its buffer.
    chunks.push(new Uint8Array(head));
    length += head.length;
    if (length >= bytes) break;
    head = await source.next();
  }
  return Buffer.concat(chunks);
}

export function decodeLeadingBytes(head: Uint8Array): string {
  return new TextDecoder().decode(head.subarray(0, FORMAT_SNIFF_BYTES));
}

/** Converts a system or decompression error to GONG-E101. Returns undefined for other errors. */
export function toReadError(path: string, cause: unknown): UserError | undefined {
  if (!(cause instanceof Error) || !('code' in cause)) return undefined;
  const isSystemError = 'syscall' in cause;
  const isDecompressionError =
    /^(?:Z_|ZSTD_|ERR_ZLIB|ERR_TRAILING)/.test(String(cause.code)) || 'errno' in cause;
  if (!isSystemError && !isDecompressionError) return undefined;
  return new UserError({
    kind: 'usage',
    code: 'GONG-E101',
    what: isSystemError ? `cannot read ${path}` : `cannot decompress ${path}`,
    why: cause.message,
    fix: isSystemError
      ? 'pass the path of a history file or of a directory that contains one'
      : 'copy or compress the file again',
    cause,
  });
}
