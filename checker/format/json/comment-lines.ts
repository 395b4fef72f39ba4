/** Matches a comment line without its newline. A JSON string cannot span lines, so none contains it. */
const COMMENT_LINE_PATTERN = /(?<=^|\n)[ \t]*(?:#|\/\/)[^\n]*/g;
/** Matches the start of a line that may still become a comment. */
const UNDECIDED_LINE_PATTERN = /^[ \t]{0,1000}\/?$/;

/** Empties the lines that start with `#` or `//`. */
export function withoutCommentLines(text: string): string {
  return text.replaceAll(COMMENT_LINE_PATTERN, '');
}

/** Empties and counts the comment lines of a text that arrives in chunks. */
export class CommentLineFilter {
  #count = 0;
  /** What the current line has turned out to be. */
  #line: 'undecided' | 'comment' | 'data' = 'undecided';
  /** The text of an undecided line. */
  #held = '';

  get remarks(): readonly string[] {
    return this.#count === 0 ? [] : [`skipped comment lines (${this.#count})`];
  }

  get isHolding(): boolean {
    return this.#line === 'comment' || this.#held !== '';
  }

  push(chunk: string): string {
    if (this.#line === 'undecided') return this.#filterLines(this.#held + chunk);
    const newline = chunk.indexOf('\n');
    const end = newline < 0 ? chunk.length : newline;
    const first = this.#line === 'data' ? chunk.slice(0, end) : '';
    return newline < 0 ? first : first + this.#filterLines(chunk.slice(end));
  }

  /** Returns the text that was held back. */
  end(): string {
    return this.#held;
  }

  /** @param text - starts a line */
  #filterLines(text: string): string {
    const last = text.slice(text.lastIndexOf('\n') + 1);
    const isUndecided = UNDECIDED_LINE_PATTERN.test(last);
    this.#held = isUndecided ? last : '';
    this.#line = isUndecided ? 'undecided' : /^[ \t]*(?:#|\/\/)/.test(last) ? 'comment' : 'data';
    const decided = text.slice(0, text.length - this.#held.length);
    if (!decided.includes('#') && !decided.includes('//')) return decided;
    return decided.replaceAll(COMMENT_LINE_PATTERN, () => {
      this.#count++;
      return '';
    });
  }
}
