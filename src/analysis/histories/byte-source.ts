import { createReadStream, open as openDescriptor, statSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { pipeline, type Readable } from 'node:stream';
import { promisify } from 'node:util';
import { UserError } from '../../lib/user-error.ts';
import { MAGIC_BYTES, unpackerOf } from './packed.ts';

/**
 * The format is recognized by the first bytes of a file. So many are needed because logs begin with
 * other lines.
 */
export const HEAD_BYTES: number = 1 << 16;

/**
 * Reading so much takes a few ms. Smaller chunks cost time between reads, larger ones block the
 * event loop.
 */
const CHUNK_BYTES = 2 << 20;

/** Bytes of a file, a pipe or an archive, already decompressed. */
export interface Source extends AsyncDisposable {
  /** Size of the file as it is stored, compressed or not. Undefined when it is not known. */
  readonly size: number | undefined;
  /** How many of these bytes were read so far. */
  readonly position: number;
  readonly isCompressed: boolean;
  /** The next piece; empty at the end. The next call may overwrite its memory. */
  next(): Promise<Uint8Array>;
}

/**
 * Opens a file or a named pipe. Files of gzip and Zstandard are decompressed on the way.
 *
 * @throws an error of the system
 */
export async function openFile(path: string): Promise<Source> {
  if (statSync(path).isFIFO()) return openFifo(path);
  const file = await open(path);
  let size: number | undefined;
  try {
    const found = await file.stat();
    if (found.isFile() || found.isDirectory()) {
      ({ size } = found);
      const magic = new Uint8Array(4);
      const { bytesRead } = await file.read(magic, 0, magic.length, 0);
      if (unpackerOf(magic.subarray(0, bytesRead)) === undefined) return new FileSource(file, size);
    }
  } catch (error) {
    await file.close();
    throw error;
  }
  // Continue with the same handle: a device cannot be opened a second time.
  return streamSource(file.createReadStream({ start: size === undefined ? undefined : 0 }), size);
}

/** A socket waits in the event loop. A file read would wait in a thread, and keep the process from ending. */
async function openFifo(path: string): Promise<Source> {
  const { Socket } = await import('node:net');
  const fd = await promisify(openDescriptor)(path, 'r');
  return streamSource(new Socket({ fd, readable: true, writable: false }), undefined);
}

/** Like `openFile`, but later calls do not overwrite the memory of earlier pieces. */
export function openPieces(path: string): Promise<Source> {
  return streamSource(createReadStream(path), undefined);
}

/** A file that is not compressed. It reads the next piece while the caller works on this one. */
class FileSource implements Source {
  readonly size: number;
  readonly isCompressed = false;
  position = 0;
  readonly #file: FileHandle;
  #given = new Uint8Array(CHUNK_BYTES);
  #ahead = new Uint8Array(CHUNK_BYTES);
  #reading: Promise<Uint8Array> | undefined;

  constructor(file: FileHandle, size: number) {
    this.#file = file;
    this.size = size;
  }

  async next(): Promise<Uint8Array> {
    const chunk = await (this.#reading ?? this.#read());
    [this.#given, this.#ahead] = [this.#ahead, this.#given];
    this.position += chunk.length;
    this.#reading = chunk.length === 0 ? undefined : this.#read();
    // A caller that stops early never awaits this read, so its error must not count as unhandled.
    this.#reading?.catch(() => undefined);
    return chunk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#reading?.catch(() => undefined);
    await this.#file.close();
  }

  async #read(): Promise<Uint8Array> {
    const into = this.#ahead;
    const { bytesRead } = await this.#file.read(into, 0, into.length);
    return into.subarray(0, bytesRead);
  }
}

/** @param size - how many bytes the stream gives; undefined when that is not known */
export async function streamSource(stream: Readable, size: number | undefined): Promise<Source> {
  const pieces = stream.iterator({ destroyOnReturn: false });
  let position = 0;
  const taken = async (): Promise<Buffer | undefined> => {
    const { done, value } = (await pieces.next()) as IteratorResult<Buffer, undefined>;
    if (done === true) return undefined;
    position += value.length;
    return value;
  };
  let head = Buffer.alloc(0);
  while (head.length < 4) {
    const piece = await taken();
    if (piece === undefined) break;
    head = Buffer.concat([head, piece]);
  }
  const unpacker = unpackerOf(head);
  const rest = async function* (): AsyncGenerator<Buffer, void, void> {
    if (head.length > 0) yield head;
    for (let piece = await taken(); piece !== undefined; piece = await taken()) yield piece;
  };
  // A caller that stops early does not see errors in the rest of the file.
  unpacker?.on('error', () => undefined);
  const unpacked =
    unpacker === undefined
      ? rest()
      : // Errors reach the caller through the iterator.
        pipeline(rest, unpacker, () => undefined).iterator();
  return {
    size,
    isCompressed: unpacker !== undefined,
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

/**
 * The beginning of a source in one piece: at least `bytes` bytes, or all when there are fewer.
 * Pipes give small pieces, which are joined.
 */
export async function headOf(
  source: Pick<Source, 'next'>,
  bytes: number = MAGIC_BYTES,
): Promise<Uint8Array> {
  let head = await source.next();
  if (head.length >= bytes) return head;
  const pieces: Uint8Array[] = [];
  let length = 0;
  while (head.length > 0) {
    // Copy the piece: the source may overwrite its memory.
    pieces.push(new Uint8Array(head));
    length += head.length;
    if (length >= bytes) break;
    head = await source.next();
  }
  return Buffer.concat(pieces);
}

/** @returns a UserError GONG-E101 for errors of the system or of decompression; undefined for others */
export function unreadable(path: string, cause: unknown): UserError | undefined {
  if (!(cause instanceof Error) || !('code' in cause)) return undefined;
  const isOfSystem = 'syscall' in cause;
  const isOfUnpacker =
    /^(?:Z_|ZSTD_|ERR_ZLIB|ERR_TRAILING)/.test(String(cause.code)) || 'errno' in cause;
  if (!isOfSystem && !isOfUnpacker) return undefined;
  return new UserError({
    kind: 'usage',
    code: 'GONG-E101',
    what: isOfSystem ? `${path} cannot be read` : `${path} cannot be unpacked`,
    why: cause.message,
    fix: isOfSystem
      ? 'pass the path of a history, or of a directory with one'
      : 'copy or compress the file again',
    cause,
  });
}
