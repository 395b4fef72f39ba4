import { createReadStream } from 'node:fs';

/** The lines of a file of JSON texts. A last line without its newline is torn, and left out. */
export async function* wholeLines(path: string): AsyncGenerator<string> {
  let torn = '';
  // Not readline: it ends a line at U+2028, too, which may stand inside a JSON text.
  for await (const chunk of createReadStream(path, 'utf8')) {
    const lines = (torn + String(chunk)).split('\n');
    torn = lines.pop() ?? '';
    yield* lines;
  }
}
