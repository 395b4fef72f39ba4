import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { streamTarToEngine } from './image-archive.ts';

test.each([
  ['{"error":"no space\\n"}', 'no space'],
  ['{"errorDetail":{"message":"no space"}}', 'no space'],
  ['{"stream":"Loaded image"}', undefined],
])('reads the error of the progress message %s', async (line, error) => {
  const response = Readable.from([`{"stream":"Step 1"}\r\n${line}\r\n`]);
  expect(await streamTarToEngine([], async () => response)).toBe(error);
});
