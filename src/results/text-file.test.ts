import { writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readTextFile } from './text-file.ts';

test('readTextFile decodes UTF-8 and UTF-16 with or without a byte-order mark, and rejects Latin-1', async () => {
  await using here = await mkdtempDisposable(join(tmpdir(), 'gong-text-'));
  const file = join(here.path, 'file.json');
  const text = '{"fields": {"process": "zoë"}}\n';
  const little = Buffer.from(`\uFEFF${text}`, 'utf16le');
  const big = Buffer.from(little).swap16();
  for (const bytes of [text, `\uFEFF${text}`, little, little.subarray(2), big, big.subarray(2)]) {
    writeFileSync(file, bytes);
    expect(readTextFile(file)).toBe(text);
  }
  writeFileSync(file, text, 'latin1');
  expect(() => readTextFile(file)).toThrow('UTF-8');
});
