import { usageError } from './failure-message.ts';

/** One part of a sweep or suite. The index starts at 1. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/** Parses `2/4`. Returns undefined unless the text is `i/n` with i from 1 to n. */
export function parseShard(text: string): Shard | undefined {
  const [, index = NaN, count = NaN] = (/^(\d+)\/(\d+)$/.exec(text) ?? []).map(Number);
  return index >= 1 && index <= count ? { index, count } : undefined;
}

export function parseShardFlag(text: string): Shard {
  const shard = parseShard(text);
  if (shard !== undefined) return shard;
  throw usageError({
    code: 'GONG-E361',
    what: `invalid --shard ${text}`,
    why: '--shard takes i/n, where n is the number of shards and i is from 1 to n',
    fix: 'for example --shard 1/4 on the first of four machines; gong merge combines the shards',
  });
}
