import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

const ROOT = path.resolve(import.meta.dirname, '../../..');

/** What stands between two fences in a page. */
export interface Block {
  /** Of the page, from the project's root. */
  readonly page: string;
  /** Where it begins, from 1. */
  readonly line: number;
  /** The word behind the fence: `sh`, `ts`, … */
  readonly language: string;
  /** The second word: the name under which a reader is to save it. */
  readonly file: string | undefined;
  readonly text: string;
  /** True when nothing but blanks stands between it and the block above. */
  readonly isNext: boolean;
}

/** README, manual, and the checker's own README, from the project's root. */
export function manualPages(root: string = ROOT): readonly string[] {
  const docs = readdirSync(path.join(root, 'docs')).filter((name) => name.endsWith('.md'));
  return ['README.md', ...docs.toSorted().map((name) => `docs/${name}`), 'checker/README.md'];
}

export function blocksOf(page: string, root: string = ROOT): readonly Block[] {
  const text = readFileSync(path.join(root, page), 'utf8');
  let end = 0;
  return Array.from(text.matchAll(/^```(\S+)?(?: +(\S+))?\n([\s\S]*?)^```$/gm), (match) => {
    const between = text.slice(end, match.index);
    const isNext = end > 0 && between.trim() === '';
    end = match.index + match[0].length;
    return {
      page,
      line: text.slice(0, match.index).split('\n').length,
      language: match[1] ?? '',
      file: match[2],
      text: match[3] ?? '',
      isNext,
    };
  });
}

/**
 * The file that a page shows under this name, as a user would save it.
 *
 * @throws Error when not exactly one page does
 */
export function shownFile(name: string, root: string = ROOT): string {
  const found = manualPages(root)
    .flatMap((page) => blocksOf(page, root))
    .filter(({ file }) => file === name);
  const [block] = found;
  if (block === undefined || found.length > 1) {
    throw new Error(`${found.length} pages of the manual show a file ${name}, and not one`);
  }
  return block.text;
}
