import { MODELS } from './index.ts';
import type { Word } from './example-operation.ts';

export type { Word } from './example-operation.ts';

/** The example operations of each built-in model, by model name. */
export const VOCABULARY: ReadonlyMap<string, readonly Word[]> = new Map(
  [...MODELS].map(([name, { words = [] }]) => [name, words]),
);
