import { cpSync, existsSync, globSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { listResults } from './catalog.ts';
import { listPageLinks } from './page-links.ts';
import { serveRuns } from './server.ts';
import { writeSite } from './site.ts';
import {
  RELEASED_RESULTS,
  writeBenchmarks,
  writeFiles,
  writeHunt,
  writeNight,
  writeSampleResults,
} from './testing/sample-results.ts';

const shared = new ScratchProject();
const results = path.join(shared.root, 'results');
beforeAll(() => writeSampleResults(results));
afterAll(() => shared[Symbol.dispose]());

function readTree(root: string): ReadonlyMap<string, string> {
  const files = globSync('**', { cwd: root }).filter((name) =>
    statSync(path.join(root, name)).isFile(),
  );
  return new Map(files.map((name) => [name, readFileSync(path.join(root, name), 'utf8')]));
}

function findBrokenLinks(site: string): readonly string[] {
  return [...readTree(site)]
    .filter(([name]) => name.endsWith('.html'))
    .flatMap(([name, page]) =>
      listPageLinks(page)
        .filter((href) => {
          if (href.startsWith('#')) return !page.includes(`id="${href.slice(1)}"`);
          const target = path.join(path.dirname(name), decodeURIComponent(href));
          const found = statSync(path.join(site, target), { throwIfNoEntry: false });
          return href.startsWith('/') || target.startsWith('..') || found?.isFile() !== true;
        })
        .map((href) => `${name}: ${href}`),
    );
}

describe('listings', () => {
  test('every kind of result is listed, newest first', async () => {
    const listed = await listResults(results);
    expect(listed.map(({ kind, meaning }) => `${kind} ${meaning}`).slice(3)).toEqual([
      'hunt violation',
      'stale-reads pass',
      'simulation violation',
      'nightly violation',
      'hunt pass',
      'nightly pass',
      ...Array.from({ length: 3 }, () => 'benchmark pass'),
    ]);
    expect(
      listed
        .slice(0, 3)
        .map(({ kind }) => kind)
        .toSorted(),
    ).toEqual(['comparison', 'sweep', 'sweep']);
  });

  test('gong ls prints all kinds, and its JSON has the other kinds only with --all', () => {
    expect(shared.runGong('ls').stdout).toMatch(/ hunt +1 violation .*hunts\/20261221T090000Z-1/);
    const [plain, all] = [[], ['--all']].map((flags) =>
      JSON.parse(shared.runGong('ls', '--json', ...flags).stdout),
    );
    expect(Object.keys(plain)).toEqual(['schema', 'runs', 'total']);
    expect(all).toMatchObject({ ...plain, othersTotal: 9 });
  });

  test.for(['{"schema":', 'null', '{"schema":1,"exit":0,"figures":[],"knees":7}'])(
    'results that contain %s break neither the server nor a site',
    async (text) => {
      using project = new ScratchProject();
      const root = path.join(project.root, 'results');
      for (const name of ['night', 'hunt', 'bench', 'comparison', 'sweep', 'stale'])
        writeFiles(path.join(root, name, 'one'), { [`${name}.json`]: text, 'result.json': text });
      writeFiles(path.join(root, 'run', 'one'), { 'manifest.json': text, 'verdict.json': text });
      const meanings = (await listResults(root)).map(({ meaning }) => meaning);
      expect(meanings).toEqual(Array.from({ length: 6 }, () => 'unreadable'));
      await using server = await serveRuns(root, 0);
      expect((await fetch(server.url)).status).toBe(200);
      const site = path.join(project.root, 'site');
      expect((await writeSite(root, site)).problems.length).toBeGreaterThanOrEqual(6);
      expect(findBrokenLinks(site)).toEqual([]);
    },
  );

  test('gong serve renders every missing page on demand without writing it', async () => {
    const before = readTree(results);
    await using server = await serveRuns(results, 0);
    for (const { directory, page } of await listResults(results)) {
      const url = `${server.url}runs/${path.relative(results, directory)}/${page}`;
      expect((await fetch(url)).status, url).toBe(200);
    }
    expect((await fetch(`${server.url}style.css`)).status).toBe(200);
    expect(readTree(results)).toEqual(before);
  });
});

test('gong report rewrites the pages of released results, and explains a corrupt one', () => {
  using project = new ScratchProject();
  cpSync(path.join(RELEASED_RESULTS, 'shards/1'), project.root, { recursive: true });
  const [night = ''] = globSync('nights/2*', { cwd: project.root });
  const { stdout } = project.runGong('report', night, '--json');
  expect(JSON.parse(stdout)).toMatchObject({ kind: 'nightly', files: ['index.html'] });
  const page = project.read(`${night}/index.html`);
  expect([page.includes('id="grid"'), page.includes('id="coverage"')]).toEqual([true, false]);
  project.write(`${night}/night.json`, '{');
  expect(project.runGong('report', night)).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('GONG-E294') as unknown,
  });
});

describe('a static site', () => {
  test('has every kind of page, only links that resolve, no markup of the user and no history', async () => {
    const site = path.join(shared.root, 'site');
    const before = readTree(results);
    expect((await writeSite(results, site)).problems).toEqual([]);
    expect(readTree(results)).toEqual(before);
    expect(findBrokenLinks(site)).toEqual([]);
    const files = [...readTree(site)];
    const pages = files.filter(([name]) => name.endsWith('.html'));
    expect(new Set(pages.map(([name]) => path.basename(name, '.html')))).toEqual(
      new Set(['index', 'report', 'bench', 'comparison', 'sweep', 'hunt', 'stale']),
    );
    expect(pages.filter(([, page]) => page.includes('<img')).map(([name]) => name)).toEqual([]);
    expect(files.filter(([name]) => /\.(jsonl|log|tar)$/.test(name))).toEqual([]);
    expect(pages.some(([name]) => /compare\/.*\/report\.html$/.test(name))).toBe(true);
  });

  test('has no link to a run outside the results directory or to a huge file', async () => {
    using project = new ScratchProject();
    const at = (name: string): string => path.join(project.root, name);
    const outside = writeFiles(at('parts/nightly/one'), { 'report.html': '' });
    await writeNight(at('results'), 20, [{ cell: 'a', exit: 1, finding: 'f', directory: outside }]);
    writeFiles(at('results/sim/one'), { 'trace.txt': 'x'.repeat(2 ** 21) });
    const { files } = await writeSite(at('results'), at('site'));
    expect(files.filter((name) => name.startsWith('runs/'))).toHaveLength(1);
    expect(findBrokenLinks(at('site'))).toEqual([]);
  });

  test("replaces and deletes its own files, but never the user's", async () => {
    using project = new ScratchProject();
    const [root, site] = [path.join(project.root, 'results'), path.join(project.root, 'site')];
    const hunts = [await writeHunt(root, 20), await writeHunt(root, 21)];
    await writeHunt(root, 22);
    writeFiles(site, { CNAME: 'mine', '.nojekyll': 'mine' });
    await writeSite(root, site);
    const [edited = '', old = ''] = hunts.map((hunt) =>
      path.join(site, 'runs', path.relative(root, hunt)),
    );
    writeFiles(edited, { 'hunt.html': 'mine' });
    for (const hunt of hunts) rmSync(hunt, { recursive: true });
    await writeSite(root, site);
    expect(existsSync(old)).toBe(false);
    for (const name of ['CNAME', '.nojekyll', path.join(edited, 'hunt.html')])
      expect(readFileSync(path.resolve(site, name), 'utf8')).toBe('mine');
    writeFiles(site, { 'index.html': 'mine' });
    await expect(writeSite(root, site)).rejects.toMatchObject({ code: 'GONG-E297' });
    expect(project.read('site/index.html')).toBe('mine');
  });

  test.for([
    ['nowhere', 'site', 'GONG-E295'],
    ['results/bench/20261110T000000Z-1', 'site', 'GONG-E295'],
    ['results', 'results', 'GONG-E296'],
    ['results', 'link/site', 'GONG-E296'],
    ['results', 'file/site', 'GONG-E296'],
    ['results', 'linked', 'GONG-E297'],
  ] as const)('from %s in %s is refused with %s', async ([from, to, code]) => {
    using project = new ScratchProject();
    const at = (name: string): string => path.join(project.root, name);
    writeBenchmarks(at('results'), [{ commit: 'a', rates: [1] }]);
    project.write('file', '');
    symlinkSync(at('results'), at('link'));
    symlinkSync(at('results'), path.join(writeFiles(at('linked'), {}), 'runs'));
    const before = readTree(at('results'));
    await expect(writeSite(at(from), at(to))).rejects.toMatchObject({ code });
    expect(readTree(at('results'))).toEqual(before);
  });
});
