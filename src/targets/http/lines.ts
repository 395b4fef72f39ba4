import type { ChunkHandler } from './connection.ts';

/** Returns a handler that passes on the lines of each chunk. A line may span several chunks. */
export function splitIntoLines(onLines: (lines: readonly string[]) => void): ChunkHandler {
  const decoder = new TextDecoder();
  let rest = '';
  return (chunk) => {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    onLines(lines.filter((line) => line !== ''));
  };
}
