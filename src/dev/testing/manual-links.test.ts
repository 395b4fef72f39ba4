import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { readSources } from '../syntax.ts';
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
const readPage = (page: string): string => readFileSync(path.join(ROOT, page), 'utf8');
const readProse = (page: string): string => stripCode(readPage(page));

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
  expect(findBrokenLinks(page, readPage(page))).toEqual([]);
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
const README_BYTES_MAX = 8_000;

const handWritten = listHandWrittenPages();

test.each(handWritten)('%s stays within its size limit', (page) => {
  const { size } = statSync(path.join(ROOT, page));
  const pageBytesMax = page === 'README.md' ? README_BYTES_MAX : 18 * KIB;
  expect(size).toBeLessThan(page.startsWith('docs/guides/') ? GUIDE_BYTES_MAX : pageBytesMax);
});

test.each([
  ['docs/guides/', 17_000],
  ['docs/', 50_000],
])('without generated pages, %s has at most %d words, as wc -w counts', (folder, wordsMax) => {
  const texts = handWritten.filter((page) => page.startsWith(folder)).map(readPage);
  expect(texts.join('\n').match(/\S+/g)?.length).toBeLessThanOrEqual(wordsMax);
});

test.each(['a cluster', 'a single engine', 'an object store', 'a service over its database'])(
  'the first 25 lines of the README say that Gong tests %s',
  (system) => {
    expect(readPage('README.md').split('\n').slice(0, 25).join('\n')).toContain(`[${system}](`);
  },
);

test('the manual shows every picture, including a run, a hunt, a night and a benchmark', () => {
  const stored = readdirSync(path.join(ROOT, 'docs/pictures'));
  expect(stored).toEqual(expect.arrayContaining(['run.png', 'hunt.png', 'night.png', 'bench.png']));
  const manual = handWritten.map(readProse).join('\n');
  expect(stored.filter((name) => !manual.includes(`/pictures/${name})`))).toEqual([]);
});

/** Returns the references of a program's text whose page, anchor or quoted heading does not exist. */
function findBrokenReferences(text: string): string[] {
  const references = text.matchAll(
    /(?:"([^"\n]+)" in )?(?<![\w/.-])((?:docs\/[\w/${}[\]-]+|checker\/README)\.md)(?:#([\w-]+))?/g,
  );
  return [...references]
    .filter(([, heading, page = '', anchor = heading && listAnchors(`# ${heading}`)[0]]) => {
      if (!existsSync(path.join(ROOT, page))) return true;
      return anchor !== undefined && !listAnchors(readProse(page)).includes(anchor);
    })
    .map(([reference]) => reference);
}

test('every page that a message, a generated file or an example names exists', () => {
  // The templates of `gong init` are in these sources, and the link check covers the generated pages.
  const programs = readSources('{ts,mjs}').filter(
    ({ file }) => !file.endsWith('.test.ts') && !file.startsWith('src/dev/testing/'),
  );
  const examples = globSync('docs/examples/**/*.*', { cwd: ROOT }).map((file) => ({
    file,
    text: readPage(file),
  }));
  const broken = [...programs, ...examples].flatMap(({ file, text }) =>
    findBrokenReferences(text).map((reference) => `${file}: ${reference}`),
  );
  expect(broken).toEqual([]);
});

test.each([
  ['see docs/guides/nowhere.md', 1],
  ['(docs/guides/hunt.md#nowhere)', 1],
  ['see "No such heading" in docs/guides/hunt.md', 1],
  // oxlint-disable-next-line no-template-curly-in-string
  ['see docs/guides/${name}.md', 1],
  ['docs/guides/hunt.md#choose-the-faults, and "Choose the faults" in docs/guides/hunt.md', 0],
])('the check of messages counts the broken references in %s', (text, count) => {
  expect(findBrokenReferences(text)).toHaveLength(count);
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
