import type { Json } from '../../../../../checker/index.ts';
import type { SimulatedEvent } from './simulate.ts';

const CHUNK_CHARS = 1 << 16;

/** Yields a history in chunks, as JSON Lines or as Jepsen writes it. */
export function* formatHistory(
  events: Iterable<SimulatedEvent>,
  extension: 'jsonl' | 'edn',
): Generator<string, void> {
  let text = '';
  for (const event of events) {
    text += `${extension === 'edn' ? formatEdn({ ...event }) : JSON.stringify(event)}\n`;
    if (text.length < CHUNK_CHARS) continue;
    yield text;
    text = '';
  }
  yield text;
}

function formatEdn(value: Json): string {
  if (value === null) return 'nil';
  if (typeof value === 'string' && /^[a-z]+$/.test(value)) return `:${value}`;
  if (typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(formatEdn).join(' ')}]`;
  const members = Object.entries(value).map(
    ([name, member]) => `${/^\d/.test(name) ? '' : ':'}${name} ${formatEdn(member)}`,
  );
  return `{${members.join(', ')}}`;
}
