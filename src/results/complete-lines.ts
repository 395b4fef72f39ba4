import { createReadStream } from 'node:fs';

/** Streams the complete lines of a JSONL file, skipping a torn last line without a newline. */
export async function* readCompleteLines(path: string): AsyncGenerator<string> {
  let torn = '';
  // `readline` is avoided because it also splits at U+2028, which JSON strings may contain.
  for await (const chunk of createReadStream(path, 'utf8')) {
    const lines = (torn + String(chunk)).split('\n');
    torn = lines.pop() ?? '';
    yield* lines;
  }
}
