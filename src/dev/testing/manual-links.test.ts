import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { listHandWrittenPages, listManualPages } from './manual.ts';

const ROOT = path.resolve(import.meta.dirname, '../../..');
const NO_SOURCES = ['node_modules', 'dist', 'results', '.git'];
const KIB = 1024;

function listPages(folder: string): string[] {
  return readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const name = path.join(folder, entry.name);
    if (entry.isDirectory()) return NO_SOURCES.includes(entry.name) ? [] : listPages(name);
    return name.endsWith('.md') ? [name] : [];
  });
}

/** Removes code blocks, in which brackets are not links and `#` starts no heading. */
const stripCode = (text: string): string => text.replaceAll(/^```[\s\S]*?^```$/gm, '');
const readProse = (page: string): string => stripCode(readFileSync(path.join(ROOT, page), 'utf8'));

/** Computes anchors as GitHub does: the second of two equal headings gets `-1`. */
function listAnchors(text: string): string[] {
  const seen = new Map<string, number>();
  return Array.from(text.matchAll(/^#{1,6} +(.+)$/gm), ([, heading = '']) => {
    const title = heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const slug = title.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '').replaceAll(' ', '-');
    const count = seen.get(slug) ?? 0;
    seen.set(slug, count + 1);
    return count === 0 ? slug : `${slug}-${count}`;
  });
}

/** Returns the links of a page whose file or heading does not exist. */
function findBrokenLinks(
  page: string,
  text: string,
  anchors = (target: string): string[] => listAnchors(readProse(target)),
): string[] {
  const links = stripCode(text)
    .replaceAll(/`[^`\n]*`/g, '')
    .matchAll(/\]\(([^)\s]+)\)/g);
  return Array.from(links, ([, link = '']) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
    .filter((link) => {
      const [file = '', anchor] = link.split('#');
      const target = file === '' ? page : path.join(path.dirname(page), file);
      if (!existsSync(path.join(ROOT, target))) return true;
      return anchor !== undefined && !anchors(target).includes(anchor);
    });
}

// This is the only file in `results/` that belongs to the project.
const pages = listPages('.').concat('results/README.md');

test('the link check covers every page of the project', () => {
  expect(pages).toEqual(expect.arrayContaining(['CHANGELOG.md', ...listManualPages()]));
});

test.each(pages)('the links of %s lead to existing files and headings', (page) => {
  expect(findBrokenLinks(page, readFileSync(path.join(ROOT, page), 'utf8'))).toEqual([]);
});

test('the index of the manual links to every page', () => {
  const index = readProse('docs/index.md');
  const unlisted = listManualPages()
    .filter((page) => page.startsWith('docs/') && page !== 'docs/index.md')
    .filter((page) => !index.includes(`(${path.relative('docs', page)})`));
  expect(unlisted).toEqual([]);
  expect(readProse('README.md')).toContain('(docs/index.md');
});

const GUIDE_BYTES_MAX = 12_000;
const MANUAL_WORDS_MAX = 50_000;

const handWritten = listHandWrittenPages();

test.each(handWritten)('%s stays within its size limit', (page) => {
  const { size } = statSync(path.join(ROOT, page));
  const pageBytesMax = page === 'README.md' ? 8_000 : 18 * KIB;
  expect(size).toBeLessThanOrEqual(
    page.startsWith('docs/guides/') ? GUIDE_BYTES_MAX : pageBytesMax,
  );
});

test('without its generated pages, the manual stays within its word limit, as wc -w counts', () => {
  const text = handWritten.map((page) => readFileSync(path.join(ROOT, page), 'utf8')).join('\n');
  expect(text.match(/\S+/g)?.length).toBeLessThanOrEqual(MANUAL_WORDS_MAX);
});

describe('the link check', () => {
  const anchors = () => listAnchors('# One `two`, three\n## Same\n## Same\n');
  test.each([
    ['[x](docs/nowhere.md)', 1],
    ['[x](README.md#four)', 1],
    ['[x](README.md#one-two-three) [x](#same-1)', 0],
    ['`[x](nowhere)` [x](https://example.org/nowhere)', 0],
  ])('counts the broken links in %s', (text, count) => {
    expect(findBrokenLinks('README.md', text, anchors)).toHaveLength(count);
  });
});

test.each(pages)('every project file that %s names exists', (page) => {
  const folders = 'src|checker|nemesis|workloads|docs';
  const named = readProse(page).matchAll(new RegExp(`\`((?:${folders})/[\\w./-]+)\``, 'g'));
  const names = Array.from(named, ([, name = '']) => name);
  expect(names.filter((name) => !existsSync(path.join(ROOT, name)))).toEqual([]);
});
