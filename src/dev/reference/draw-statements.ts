// Draws statements of the manual, to be checked against the product:
// npm run draw-statements -- --seed N [--count 60]
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { makeRandom } from '../../lib/prng.ts';
import { listHandWrittenPages } from '../testing/manual.ts';

const REPO_ROOT = path.resolve(import.meta.dirname, '../../..');
/** Code blocks, headings, comments, images, and the header of a table with its rule. */
const SKIPPED_PATTERN = /^```[\s\S]*?^```$|^(?:#|<!--|!\[).*|^\|.*\n\|[-:| ]+$/gm;
/** A table row, or a list item or paragraph with its continuation lines. */
const BLOCK_PATTERN = /^\|.*|^ *\S.*(?:\n(?! *(?:-|\d+\.) |\|) *\S.*)*/gm;
/** A sentence ends at punctuation outside a code span, unless a lowercase word follows. */
const STATEMENT_PATTERN = /(?=\S)(?:`[^`]*`|[\s\S])+?(?:[.?!][*")]*(?=\s+[^\sa-z])|$)/g;
const ITEM_OR_ROW_PATTERN = /^(?:\|| *(?:-|\d+\.) )/;

/** Splits a page into sentences, list items and table rows, each as `page:line: text`. */
export function splitStatements(page: string, markdown: string): readonly string[] {
  const prose = markdown.replaceAll(SKIPPED_PATTERN, (skipped) => skipped.replaceAll(/.+/g, ''));
  const format = (index: number, text: string): string =>
    `${page}:${prose.slice(0, index).split('\n').length}: ${text.replaceAll(/\s+/g, ' ').trim()}`;
  return [...prose.matchAll(BLOCK_PATTERN)].flatMap(({ 0: block, index: start }) =>
    ITEM_OR_ROW_PATTERN.test(block)
      ? [format(start, block)]
      : [...block.matchAll(STATEMENT_PATTERN)].map(({ 0: text, index }) =>
          format(start + index, text),
        ),
  );
}

/** Draws uniformly without replacement, and returns the sample in the order of the manual. */
export function drawStatements(seed: string, count: number): readonly string[] {
  const all = listHandWrittenPages().flatMap((page) =>
    splitStatements(page, readFileSync(path.join(REPO_ROOT, page), 'utf8')),
  );
  const drawn = new Set(
    makeRandom(seed)
      .shuffle([...all.keys()])
      .slice(0, count),
  );
  return all.filter((_, index) => drawn.has(index));
}

if (import.meta.main) {
  const { seed, count } = parseArgs({
    options: { seed: { type: 'string' }, count: { type: 'string', default: '60' } },
  }).values;
  if (seed === undefined || !/^[1-9]\d*$/.test(count)) {
    process.stderr.write('usage: npm run draw-statements -- --seed N [--count 60]\n');
    process.exitCode = 64;
  } else {
    process.stdout.write(`${drawStatements(seed, Number(count)).join('\n')}\n`);
  }
}
