import { type DocumentNode, parse } from '@humanwhocodes/momoa';

interface SourcePosition {
  readonly line: number;
  readonly column: number;
}

/** An error in a file, with its 1-based line and column. */
export class FileErrorWithPosition extends Error {
  readonly position: SourcePosition;

  constructor(position: SourcePosition, why: string) {
    super(why);
    this.position = position;
  }
}

/**
 * Parses JSON (`jsonc` allows comments) into a tree with source positions. Throws `FileErrorWithPosition`.
 */
export function parseJsonWithPositions(text: string, mode: 'json' | 'jsonc'): DocumentNode {
  try {
    return parse(text, { mode });
  } catch (error) {
    const { message, offset } = error as Error & { readonly offset?: number };
    // The parser reports no position for an unexpected end of input.
    const isEnd = /end of input/.test(message);
    const before = text.slice(0, isEnd ? text.length : offset).split('\n');
    const position = { line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
    throw new FileErrorWithPosition(position, message);
  }
}
