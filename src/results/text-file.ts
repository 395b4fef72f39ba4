import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { PlainText } from '../../checker/index.ts';

/**
 * Reads a small UTF-8 or UTF-16 text file, with or without a byte-order mark. Throws for other
 * encodings.
 */
export function readTextFile(path: string): string {
  const bytes = readAsUtf8(path);
  if (!isUtf8(bytes)) throw new Error('the file is not valid UTF-8; save it as UTF-8');
  return bytes.toString('utf8');
}

/**
 * Reads a file as UTF-8 bytes without a byte-order mark, converting UTF-16. Invalid bytes are kept.
 */
export function readAsUtf8(path: string): Buffer {
  const text = new PlainText();
  return Buffer.concat([text.push(readFileSync(path)), text.end()]);
}
