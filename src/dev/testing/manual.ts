import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

const REPO_ROOT = path.resolve(import.meta.dirname, '../../..');

export const TUTORIAL_PAGE = 'docs/guides/getting-started.md';

/** A fenced code block of a manual page. */
export interface CodeBlock {
  /** The path of the page from the repository root. */
  readonly page: string;
  /** The first line of the block, counted from 1. */
  readonly line: number;
  /** The language after the fence, such as `sh` or `ts`. */
  readonly language: string;
  /** The file name after the language, under which a reader saves the block. */
  readonly file: string | undefined;
  readonly text: string;
  /** Whether only white space separates the block from the previous one. */
  readonly isNext: boolean;
}

/** Lists the README, the manual and the checker's README, by path from the repository root. */
export function listManualPages(root: string = REPO_ROOT): readonly string[] {
  const docs = globSync('docs/**/*.md', { cwd: root });
  return ['README.md', ...docs.toSorted(), 'checker/README.md'];
}

const GENERATED_PAGES = new Set(
  ['blind-spots', 'commands', 'errors', 'raft-tables', 'tables', 'target-file'].map(
    (name) => `docs/reference/${name}.md`,
  ),
);

/** Lists the pages of the manual, except those that `src/dev/reference` generates. */
export function listHandWrittenPages(): readonly string[] {
  return listManualPages().filter((page) => !GENERATED_PAGES.has(page));
}

export function readCodeBlocks(page: string, root: string = REPO_ROOT): readonly CodeBlock[] {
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
 * Returns the content of the code block with this file name, which must be unique in the manual.
 */
export function readNamedCodeBlock(name: string, root: string = REPO_ROOT): string {
  const found = listManualPages(root)
    .flatMap((page) => readCodeBlocks(page, root))
    .filter(({ file }) => file === name);
  const [block] = found;
  if (block === undefined || found.length > 1) {
    throw new Error(`the manual has ${found.length} code blocks named ${name}, not one`);
  }
  return block.text;
}
