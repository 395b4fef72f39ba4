import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { MessageLog, readMessageLog } from './message-log.ts';

async function logMessages(lines: readonly string[], hasViolation: boolean) {
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-'));
  const file = path.join(directory.path, 'messages.jsonl');
  {
    using log = new MessageLog(file, () => hasViolation, 1000);
    for (const [i, line] of lines.entries())
      log.append({ sentNs: i, endedNs: i, from: 'n0', to: 'n1', fate: 'delivered', line });
  }
  const entries = [];
  for await (const entry of readMessageLog(file)) entries.push(entry);
  return entries;
}

test.each([
  [false, 99],
  [true, 0],
])(
  'a full log keeps consecutive messages; with a violation (%s), they include message %i',
  async (hasViolation, kept) => {
    const times = (await logMessages(Array(100).fill('{"body":{}}'), hasViolation)).map(
      ({ sent }) => sent,
    );
    expect(times).toContain(kept);
    expect(times.length).toBeLessThan(30);
    expect(times).toEqual(times.map((_, i) => Math.min(...times) + i));
  },
);

test('a long message is stored as the start of its text', async () => {
  const [entry] = await logMessages([JSON.stringify({ body: 'x'.repeat(5000) })], false);
  expect(entry?.truncated).toMatch(/^\{"body":"x{100,600}$/);
});
