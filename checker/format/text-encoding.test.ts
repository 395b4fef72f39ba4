import { expect, test } from 'vitest';
import { openColumns } from './column-reader.ts';
import type { FormatName } from './formats.ts';
import { JsonlReader } from './json/jsonl.ts';
import { HistoryScanner } from './json/scan.ts';
import { encodingOf, PlainText } from './text-encoding.ts';

const TEXT = 'process,f\nzoë,"€ 😀"\n';
const BOM = '\uFEFF';

function utf16(text: string, isLittle: boolean): Uint8Array {
  const bytes = new Uint8Array(2 * text.length);
  const view = new DataView(bytes.buffer);
  for (let i = 0; i < text.length; i++) view.setUint16(2 * i, text.charCodeAt(i), isLittle);
  return bytes;
}

/** Transcodes the bytes in chunks of the given size. */
function transcode(bytes: Uint8Array, size: number = bytes.length): Uint8Array {
  const text = new PlainText();
  const all: number[] = [];
  for (let at = 0; at < bytes.length; at += size)
    all.push(...text.push(bytes.slice(at, at + size)));
  all.push(...text.end(), ...text.end());
  return Uint8Array.from(all);
}

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

test.each([
  ['UTF-8', 'utf-8', utf8(TEXT)],
  ['UTF-8 with a BOM', 'utf-8', utf8(BOM + TEXT)],
  ['UTF-16 LE', 'utf-16le', utf16(TEXT, true)],
  ['UTF-16 LE with a BOM', 'utf-16le', utf16(BOM + TEXT, true)],
  ['UTF-16 BE', 'utf-16be', utf16(TEXT, false)],
  ['UTF-16 BE with a BOM', 'utf-16be', utf16(BOM + TEXT, false)],
])('%s is transcoded to UTF-8 without a BOM, for any chunk size', (_, encoding, bytes) => {
  expect(encodingOf(bytes)).toBe(encoding);
  for (const size of [bytes.length, 1, 2, 3, 5, 7]) {
    expect(new TextDecoder('utf-8', { ignoreBOM: true }).decode(transcode(bytes, size))).toBe(TEXT);
  }
});

test('UTF-8 input is passed through without a copy', () => {
  const text = new PlainText();
  const [first, next] = [utf8(BOM + TEXT), utf8(TEXT)];
  expect(text.push(first).buffer).toBe(first.buffer);
  expect(text.push(next)).toBe(next);
});

test('inputs shorter than four bytes are flushed at the end', () => {
  for (const short of ['', '[', '[]', 'é']) expect(transcode(utf8(short))).toEqual(utf8(short));
  expect(transcode(utf8(BOM))).toEqual(new Uint8Array(0));
});

test('invalid UTF-16 becomes invalid UTF-8 on the same line', () => {
  const fatal = new TextDecoder('utf-8', { fatal: true });
  const lone = transcode(utf16('ab\ncd\uD83D\nef', true));
  expect(() => fatal.decode(lone)).toThrow();
  expect(fatal.decode(lone.subarray(0, 5))).toBe('ab\ncd');
  // The file ends in the middle of a character.
  for (const cut of [utf16('abc', true).subarray(0, -1), utf16('ab\uD83D', true)]) {
    const left = transcode(cut);
    expect(fatal.decode(left.subarray(0, 2))).toBe('ab');
    expect(() => fatal.decode(left)).toThrow();
  }
});

const NATIVE_LINE = '{"index":0,"time":1,"type":"invoke","process":0,"f":"write","value":1}\n';

test.each<[FormatName, string]>([
  ['jsonl', NATIVE_LINE],
  ['json', `[${NATIVE_LINE.trim()}]`],
  ['edn', '{:process 0 :type :invoke :f :write :value 1}\n'],
  ['txt', '0\t:invoke\t:write\t1\n'],
  ['csv', 'process,type,f,value\n0,invoke,write,1\n'],
])('the %s reader skips a byte-order mark', (format, text) => {
  const reader = openColumns(format, {});
  expect(reader.push(utf8(BOM + text))).toBeUndefined();
  expect(reader.finish()).toMatchObject({ ok: true, history: { columns: { size: 1 } } });
});

test('HistoryScanner and JsonlReader skip a byte-order mark', () => {
  const scanner = new HistoryScanner();
  expect(scanner.push(utf8(BOM + NATIVE_LINE))).toBeUndefined();
  expect(scanner.finish()).toMatchObject({ ok: true, history: { events: 1 } });
  expect(new JsonlReader().push(utf8(BOM + NATIVE_LINE)).events).toHaveLength(1);
});
