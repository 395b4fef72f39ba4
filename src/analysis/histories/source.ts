import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { PlainText } from '../../../checker/startup.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  readLeadingBytes,
  openDecompressedFile,
  byteSourceFromStream,
  toReadError,
  type ByteSource,
} from './byte-source.ts';
import { parseArchivePath, listEtcdClientFiles, findHistory, STDIN_PATH } from './find-history.ts';
import { rejectUnsupportedFormat } from './compression.ts';
import { LineEndingNormalizer } from './line-endings.ts';

export { STDIN_PATH, toReadError };

/**
 * Opens the history at a path (see `findHistory`), or standard input (`-`). The source yields
 * decompressed UTF-8 without a byte-order mark, also for UTF-16 files.
 *
 * @throws a system error; UserError like `findHistory`; GONG-E271 (also from `next`) for invalid
 *   UTF-8; GONG-E274 for an unsupported compression format
 */
export async function openHistorySource(path: string): Promise<ByteSource> {
  const isArchived = (await parseArchivePath(path)) !== undefined;
  // A path inside an archive is already resolved.
  const name = isArchived ? path : (await findHistory(path)).path;
  const bytes = await openByteSource(name);
  try {
    const head = await readLeadingBytes(bytes);
    rejectUnsupportedFormat(name, head, (await parseArchivePath(name)) !== undefined);
    return new Utf8ValidatingSource(name, bytes, head);
  } catch (error) {
    await bytes[Symbol.asyncDispose]();
    throw error;
  }
}

async function openByteSource(name: string): Promise<ByteSource> {
  if (name === STDIN_PATH) return byteSourceFromStream(process.stdin);
  const clientPaths = listEtcdClientFiles(name);
  if (clientPaths.length > 0)
    return byteSourceFromStream(Readable.from(concatenateFiles(clientPaths)));
  const archived = await parseArchivePath(name);
  if (archived === undefined) return openDecompressedFile(name);
  const { readArchivedFile } = await import('./archive.ts');
  return byteSourceFromStream(Readable.from(readArchivedFile(archived)));
}

async function* concatenateFiles(files: readonly string[]): AsyncGenerator<Buffer, void, void> {
  for (const file of files) yield* createReadStream(file) as AsyncIterable<Buffer>;
}

const NEWLINE_BYTE = 10;

/** A source that validates its text as UTF-8. */
class Utf8ValidatingSource implements ByteSource {
  readonly #name: string;
  readonly #bytes: ByteSource;
  readonly #text = new PlainText();
  readonly #lineEndings = new LineEndingNormalizer();
  #head: Uint8Array | undefined;
  /** False for binary files, which skip validation since the format reader's error is better. */
  readonly #isText: boolean;
  /** The first bytes of a character that continues in the next chunk. */
  #cut: Uint8Array = new Uint8Array(0);
  /** The number of text bytes returned so far. */
  #given = 0;
  /** The line count of standard input, which cannot be reread to locate an error. */
  #lines = 0;

  constructor(name: string, bytes: ByteSource, head: Uint8Array) {
    this.#name = name;
    this.#bytes = bytes;
    this.#head = head;
    this.#isText = !new PlainText().push(head).includes(0);
  }

  get size(): number | undefined {
    return this.#bytes.size;
  }

  get position(): number {
    return this.#bytes.position;
  }

  get isCompressed(): boolean {
    return this.#bytes.isCompressed;
  }

  async next(): Promise<Uint8Array> {
    for (;;) {
      const bytes = this.#head ?? (await this.#bytes.next());
      this.#head = undefined;
      const text = bytes.length === 0 ? this.#text.end() : this.#text.push(bytes);
      if (this.#isText) await this.#validateUtf8(text);
      const lines = this.#lineEndings.push(text);
      if (lines.length > 0 || bytes.length === 0) return lines;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#bytes[Symbol.asyncDispose]();
  }

  /** Throws GONG-E271 if the text is not valid UTF-8. */
  async #validateUtf8(text: Uint8Array): Promise<void> {
    // A character truncated by the end of the file is accepted, because the last line may be torn.
    const begin = this.#cut.length === 0 ? 0 : skipContinuationBytes(text);
    const seam = begin === 0 ? this.#cut : Buffer.concat([this.#cut, text.subarray(0, begin)]);
    if (begin === text.length && seam.length < 4) {
      this.#cut = seam;
    } else {
      const end = Math.max(begin, findIncompleteCharacter(text));
      if (!isUtf8(seam) || !isUtf8(text.subarray(begin, end))) {
        throw await this.#invalidUtf8Error(Buffer.concat([this.#cut, text]));
      }
      this.#cut = new Uint8Array(text.subarray(end));
    }
    this.#given += text.length;
    if (this.#name === STDIN_PATH) this.#lines += countLines(text);
  }

  /** @param text - the first chunk that is not valid UTF-8 */
  async #invalidUtf8Error(text: Buffer): Promise<UserError> {
    const at = findInvalidByte(text);
    const before =
      this.#name === STDIN_PATH ? this.#lines : await countLinesBefore(this.#name, this.#given);
    const line = before + countLines(text.subarray(0, at)) + 1;
    const begin = text.lastIndexOf(NEWLINE_BYTE, at - 1) + 1;
    const left = at === 0 ? '' : text.toString('utf8', Math.max(begin, at - 20), at);
    const byte = `0x${(text[at] ?? 0).toString(16).toUpperCase().padStart(2, '0')}`;
    const after = left.trim() === '' ? '' : ` after "${left.replace(/^\uFFFD+/, '').trimStart()}"`;
    const location = `${this.#name}:${line}`;
    return new UserError({
      kind: 'usage',
      code: 'GONG-E271',
      what: `${location}: the byte ${byte}${after} is not valid UTF-8`,
      why: 'the file is damaged, or uses a legacy encoding that Gong cannot detect',
      fix:
        'save the file as UTF-8 ("CSV UTF-8" in a spreadsheet), or run iconv -f WINDOWS-1252 -t ' +
        'UTF-8 FILE > NEW',
    });
  }
}

/** Counts the lines in the first `end` bytes of a file's text. */
async function countLinesBefore(name: string, end: number): Promise<number> {
  await using bytes = await openByteSource(name);
  const text = new PlainText();
  let lines = 0;
  for (let left = end; left > 0;) {
    const chunk = await bytes.next();
    if (chunk.length === 0) break;
    const plain = text.push(chunk);
    lines += countLines(plain.subarray(0, left));
    left -= plain.length;
  }
  return lines;
}

function countLines(text: Uint8Array): number {
  // `indexOf` of a Buffer is twice as fast as that of a Uint8Array.
  const buffer = Buffer.from(text.buffer, text.byteOffset, text.length);
  let lines = 0;
  for (let at = buffer.indexOf(NEWLINE_BYTE); at >= 0; at = buffer.indexOf(NEWLINE_BYTE, at + 1))
    lines++;
  return lines;
}

/** Returns the offset of the first complete character, skipping continuation bytes. */
function skipContinuationBytes(text: Uint8Array): number {
  let at = 0;
  while (at < text.length && at < 3 && isContinuationByte(text[at])) at++;
  return at;
}

/** Returns the offset of a trailing incomplete character (RFC 3629), or else the length. */
function findIncompleteCharacter(text: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, text.length); back++) {
    const byte = text[text.length - back] ?? 0;
    if (isContinuationByte(byte)) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
    return back < length ? text.length - back : text.length;
  }
  return text.length;
}

function isContinuationByte(byte: number = 0): boolean {
  return byte >= 0x80 && byte < 0xc0;
}

/** Finds the first invalid UTF-8 byte by bisection. The text must contain one. */
function findInvalidByte(text: Uint8Array): number {
  const completeBefore = (end: number): Uint8Array => {
    const chunk = text.subarray(0, end);
    return chunk.subarray(0, findIncompleteCharacter(chunk));
  };
  let [right, wrong] = [0, text.length];
  while (wrong - right > 1) {
    const middle = (right + wrong) >>> 1;
    if (isUtf8(completeBefore(middle))) right = middle;
    else wrong = middle;
  }
  return completeBefore(right).length;
}

/** Reads a small file, such as a manifest. Throws like `openHistorySource`, or GONG-E101. */
export async function readText(path: string): Promise<string> {
  try {
    await using source = await openHistorySource(path);
    const decoder = new TextDecoder();
    let text = '';
    for (let chunk = await source.next(); chunk.length > 0; chunk = await source.next()) {
      text += decoder.decode(chunk, { stream: true });
    }
    return text + decoder.decode();
  } catch (cause) {
    throw toReadError(path, cause) ?? cause;
  }
}
