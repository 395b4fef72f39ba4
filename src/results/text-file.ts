import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { PlainText } from '../../checker/index.ts';

/**
 * A small text file as people save it: in UTF-8 or UTF-16, with a byte-order mark or without.
 *
 * @throws what the operating system says; an error for text in an older encoding
 */
export function readTextFile(path: string): string {
  const bytes = readAsUtf8(path);
  if (!isUtf8(bytes)) throw new Error('its text is no UTF-8: save it as that');
  return bytes.toString('utf8');
}

/** The bytes of such a file, converted to UTF-8 without a byte-order mark. Invalid bytes are kept. */
export function readAsUtf8(path: string): Buffer {
  const text = new PlainText();
  return Buffer.concat([text.push(readFileSync(path)), text.end()]);
}
