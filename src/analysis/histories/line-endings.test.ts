import { expect, test } from 'vitest';
import { LineEndingNormalizer } from './line-endings.ts';

test.each([
  ['a\rb\r\rc\r\nd', 'a\nb\n\nc\nd'],
  ['a\r\nb\rc', 'a\r\nb\rc'],
  ['a\r\r\nb', 'a\r\r\nb'],
  ['a\nb\rc', 'a\nb\rc'],
])('%j becomes %j wherever a chunk ends', (text, expected) => {
  for (let cut = 0; cut <= text.length; cut++) {
    const lines = new LineEndingNormalizer();
    const chunks = [text.slice(0, cut), text.slice(cut)].map((its) => lines.push(Buffer.from(its)));
    expect(Buffer.concat(chunks).toString()).toBe(expected);
  }
});
