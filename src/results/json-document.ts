import { type DocumentNode, parse } from '@humanwhocodes/momoa';

interface Place {
  readonly line: number;
  readonly column: number;
}

/** What is wrong with a file, and where; lines and columns from 1. */
export class Misplaced extends Error {
  readonly position: Place;

  constructor(position: Place, why: string) {
    super(why);
    this.position = position;
  }
}

/**
 * A file of JSON as nodes that know their places.
 *
 * @param mode - `jsonc` allows comments
 * @throws Misplaced
 */
export function parseDocument(text: string, mode: 'json' | 'jsonc'): DocumentNode {
  try {
    return parse(text, { mode });
  } catch (error) {
    const { message, offset } = error as Error & { readonly offset?: number };
    // An end that comes too early is told without its place.
    const isEnd = /end of input/.test(message);
    const before = text.slice(0, isEnd ? text.length : offset).split('\n');
    const position = { line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
    throw new Misplaced(position, message);
  }
}
