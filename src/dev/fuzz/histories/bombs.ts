import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { UserError } from '../../../lib/user-error.ts';
import { readHistory } from '../../../analysis/histories/read.ts';

const CHUNK_BYTES = 16 * 1024 * 1024;
const BOMB_CHUNK_COUNT = 128;
/** Each text is repeated to 2 GiB, which compresses to a few kilobytes. */
const BOMB_FILLER_TEXTS = [
  ' ',
  '\n',
  '[',
  '{"a":',
  '{:a ',
  'a,b\n',
  'INFO jepsen.core - \n',
  '"',
  '0',
  ';\n',
];

export interface DecompressionBombResult {
  readonly what: string;
  readonly ms: number;
  readonly message: string;
}

/** Reads small files that decompress to 2 GiB. The reader must reject each quickly. */
export async function* readDecompressionBombs(): AsyncGenerator<DecompressionBombResult> {
  for (const [i, filling] of BOMB_FILLER_TEXTS.entries()) {
    const text = Buffer.from(filling.repeat(Math.ceil(CHUNK_BYTES / filling.length)));
    // The readers see only the decompressed text, so each text needs one format.
    const [name, pack] = i % 2 === 0 ? ['gzip', gzipSync] : ['zstd', zstdCompressSync];
    const file = path.join(tmpdir(), `gong-bomb-${randomBytes(6).toString('hex')}`);
    const chunk = pack(text);
    await writeFile(file, Buffer.concat(Array.from({ length: BOMB_CHUNK_COUNT }, () => chunk)));
    const begin = performance.now();
    try {
      await readHistory(file);
      throw new Error(`${JSON.stringify(filling)} packed by ${name} was read as a history`);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      const what = `${JSON.stringify(filling)} in ${name}`;
      yield { what, ms: performance.now() - begin, message: error.message };
    } finally {
      await rm(file);
    }
  }
}
