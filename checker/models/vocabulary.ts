import { MODELS } from './index.ts';
import type { Word } from './words.ts';

export type { Word } from './words.ts';

/** The example operations of each built-in model, by model name. */
export const VOCABULARY: ReadonlyMap<string, readonly Word[]> = new Map(
  [...MODELS].map(([name, { words = [] }]) => [name, words]),
);
