import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { SMALL_FILE_BYTES_MAX } from './byte-source.ts';
import { openHistorySource, toReadError } from './source.ts';

const directory = mkdtempSync(join(tmpdir(), 'gong-source-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function read(bytes: Uint8Array): Promise<{ readonly text: string; readonly at: number }> {
  const file = join(directory, 'file');
  writeFileSync(file, bytes);
  await using source = await openHistorySource(file);
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let text = '';
  for (let chunk = await source.next(); chunk.length > 0; chunk = await source.next()) {
    text += decoder.decode(chunk, { stream: true });
  }
  return { text: text + decoder.decode(), at: source.position };
}

const TEXT = 'some text\n'.repeat(300_000);

test.each([
  ['as plain text', (text: string) => new TextEncoder().encode(text)],
  ['with gzip', gzipSync],
  ['with zstd', zstdCompressSync],
])('a file stored %s is read completely, also if it has several frames', async (how, pack) => {
  const part = pack(TEXT);
  expect(await read(part)).toEqual({ text: TEXT, at: part.length });
  expect((await read(Buffer.concat([part, part]))).text).toBe(TEXT + TEXT);
  if (how === 'as plain text') return;
  for (const wrong of [part.subarray(0, -9), Buffer.concat([part, Buffer.from('something')])]) {
    const error: unknown = await read(wrong).catch((cause: unknown) => toReadError('it', cause));
    expect(error).toMatchObject({ code: 'GONG-E101', message: 'cannot decompress it' });
  }
});

test.each([
  ['a byte-order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16', Buffer.from(TEXT, 'utf16le')],
  ['UTF-16 and a byte-order mark', Buffer.from(`\uFEFF${TEXT}`, 'utf16le').swap16()],
])(
  'a file with %s is converted to plain UTF-8, whether or not it is compressed',
  async (_, bytes) => {
    expect((await read(bytes)).text).toBe(TEXT);
    expect((await read(gzipSync(bytes))).text).toBe(TEXT);
  },
);

test.each([0, 1, SMALL_FILE_BYTES_MAX, SMALL_FILE_BYTES_MAX + 1])(
  'a file of %i bytes is read completely',
  async (size) => {
    const text = TEXT.slice(0, size);
    expect(await read(Buffer.from(text))).toEqual({ text, at: size });
  },
);

test('a multi-byte character that spans two chunks is read correctly', async () => {
  const text = 'é€😀'.repeat(700_000);
  for (const shift of ['', '.', '..', '...', '....']) {
    const { text: its } = await read(Buffer.from(shift + text));
    expect(its === shift + text).toBe(true);
  }
});

test('a zstd file may start with a skippable frame, as pzstd writes it', async () => {
  const skipped = Buffer.from([0x50, 0x2a, 0x4d, 0x18, 4, 0, 0, 0, 1, 2, 3, 4]);
  const part = Buffer.concat([skipped, zstdCompressSync(TEXT)]);
  expect((await read(Buffer.concat([part, part]))).text).toBe(TEXT + TEXT);
});

test.each([
  ['at its beginning', Buffer.from('\xE9t\xE9 of text\n', 'latin1'), 1, '0xE9 is'],
  [
    'far into the file',
    Buffer.from(`${TEXT}a caf\xE9\n${TEXT}`, 'latin1'),
    300_001,
    '0xE9 after "a caf"',
  ],
  ['in Shift-JIS', Buffer.from([0x0a, 0x61, 0x8e, 0x9e, 0x8a, 0xd4, 0x0a]), 2, '0x8E after "a"'],
  ['that is half a UTF-16 pair', Buffer.from('ab\ncd\uD83D.\n', 'utf16le'), 2, '0xED after "cd"'],
])(
  'a file with an invalid character %s is rejected with the line number',
  async (_, bytes, line, found) => {
    for (const stored of [bytes, gzipSync(bytes)]) {
      await expect(read(stored)).rejects.toMatchObject({
        code: 'GONG-E271',
        message: expect.stringContaining(`file:${line}: the byte ${found}`),
      });
    }
  },
);

test('a character truncated by the end of the file is replaced, and binary data is not validated', async () => {
  expect((await read(Buffer.from('torn é').subarray(0, -1))).text).toBe('torn \uFFFD');
  expect((await read(Buffer.from('JEPSEN\0\0\xE9\xE9', 'latin1'))).text).toMatch(/^JEPSEN/);
});

test.each([
  ['xz', 'fd377a585a000004'],
  ['bzip2', '425a68393141592653590000'],
  ['7-Zip', '377abcaf271c0004'],
])(
  'a file compressed with %s is rejected with an error that names the format',
  async (name, magic) => {
    await expect(read(Buffer.from(magic, 'hex'))).rejects.toMatchObject({
      code: 'GONG-E274',
      message: expect.stringContaining(`with ${name}`),
    });
  },
);

test('closing a damaged file early causes no unhandled error', async () => {
  const file = join(directory, 'file');
  writeFileSync(file, Buffer.concat([gzipSync(TEXT), Buffer.from('something')]));
  {
    await using source = await openHistorySource(file);
    expect((await source.next()).length).toBeGreaterThan(0);
  }
  await new Promise((resolve) => setImmediate(resolve));
});
