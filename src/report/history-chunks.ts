import { createReadStream } from 'node:fs';
import { type HistoryEvent, JsonlReader } from '../../checker/index.ts';

const READ_CHUNK_BYTES = 1 << 17;

/** Streams the events of a run's history. A malformed line ends the stream with a `problem`. */
export async function* readHistoryChunks(
  history: string,
): AsyncGenerator<{ readonly events: readonly HistoryEvent[]; readonly problem?: string }> {
  const reader = new JsonlReader();
  for await (const chunk of createReadStream(history, { highWaterMark: READ_CHUNK_BYTES })) {
    const { events, error } = reader.push(chunk as Uint8Array);
    if (error !== undefined) {
      yield { events, problem: `history.jsonl, line ${error.line}: ${error.message}` };
      return;
    }
    yield { events };
  }
  yield { events: reader.end().events };
}
