import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { findHistory } from './find-history.ts';
import { readText } from './source.ts';
import { type ContentsByPath, buildTar, buildZip } from '../judge/testing/archives.ts';

const root = mkdtempSync(path.join(tmpdir(), 'gong-find-'));
afterAll(() => rmSync(root, { recursive: true }));

const EDN = '{:process 0 :type :invoke :f :write :value 1}\n';
const OTHER = '{:process 0 :type :invoke :f :write :value 2}\n';
const JSONL = '{"index":0,"time":1,"type":"invoke","process":0,"f":"write","value":1}\n';
const CSV = 'process,type,f,key,value,start,end\na,ok,write,x,1,0,5\n';
const OPERATIONS = '{"ClientId":1,"Input":{},"Call":0,"Output":{},"Return":1}\n';

function writeTestFile(name: string, bytes: string | Uint8Array): string {
  const file = path.join(root, name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, bytes);
  return file;
}

function writeTestDirectory(name: string, files: ContentsByPath): string {
  for (const [file, bytes] of Object.entries(files)) writeTestFile(path.join(name, file), bytes);
  return path.join(root, name);
}

/** The files of a Jepsen run directory. */
const JEPSEN: ContentsByPath = {
  'history.edn': EDN,
  'history.txt': '0\t:invoke\t:write\t1\n',
  'jepsen.log': 'INFO  jepsen.util - 0\t:invoke\t:write\t1\n',
  'test.jepsen': 'JEPSEN\0',
  'results.edn': '{:valid? true}',
  'independent/0/history.edn': OTHER,
  'independent/1/history.edn': EDN,
  'n1/db.log': 'ready\n',
};
const GONG: ContentsByPath = {
  'manifest.json': '{"schema":1}',
  'history.jsonl': JSONL,
  'cluster.jsonl': '{"time":0,"type":"up"}\n',
  'ops.csv': CSV,
  'failure/k1.jsonl': JSONL,
};
const ETCD: ContentsByPath = {
  'client-1/operations.json': OPERATIONS,
  'client-1/watch.json': '{}',
  'client-2/operations.json': OPERATIONS,
  'server-n1/wal.json': '{}',
};

function prefixPaths(directory: string, files: ContentsByPath): ContentsByPath {
  return Object.fromEntries(
    Object.entries(files).map(([name, text]) => [`${directory}/${name}`, text]),
  );
}

describe('findHistory on a directory', () => {
  test.each([
    ['history.edn', JEPSEN],
    ['history.txt', { ...JEPSEN, 'history.edn': undefined }],
    ['jepsen.log', { ...JEPSEN, 'history.edn': undefined, 'history.txt': undefined }],
    ['history.jsonl', GONG],
    ['history.edn.gz', { 'history.edn.gz': gzipSync(EDN) }],
    ['test.jepsen', { 'test.jepsen': 'JEPSEN\0' }],
  ])('a run directory resolves to its %s', async (name, files) => {
    const there = Object.entries(files).filter(([, text]) => text !== undefined);
    const run = writeTestDirectory(`run-${name}`, Object.fromEntries(there) as ContentsByPath);
    expect((await findHistory(run)).path).toBe(path.join(run, name));
    // A parent directory that contains only this run resolves to the same history.
    const outer = writeTestDirectory(
      `outer-${name}`,
      prefixPaths('test/2026', Object.fromEntries(there) as ContentsByPath),
    );
    if (name === 'test.jepsen') return;
    expect((await findHistory(outer)).path).toBe(path.join(outer, 'test/2026', name));
  });

  test('a Gong run directory also yields its manifest', async () => {
    const run = writeTestDirectory('own', GONG);
    expect((await findHistory(run)).manifest).toBe(path.join(run, 'manifest.json'));
    // A missing history file is reported later, by the reader.
    const early = writeTestDirectory('early', { 'manifest.json': '{}' });
    expect((await findHistory(early)).path).toBe(path.join(early, 'history.jsonl'));
  });

  test('an etcd robustness report with several clients is one history', async () => {
    const report = writeTestDirectory('report', ETCD);
    expect(await findHistory(report)).toEqual({ path: report });
  });

  test('a directory with several runs is rejected with an error that lists them and suggests the latest', async () => {
    const store = writeTestDirectory('store', {
      ...prefixPaths('etcd/1', JEPSEN),
      ...prefixPaths('etcd/2', JEPSEN),
    });
    symlinkSync('etcd/2', path.join(store, 'latest'));
    await expect(findHistory(store)).rejects.toMatchObject({
      code: 'GONG-E272',
      message: expect.stringContaining('2 histories'),
      why: expect.stringMatching(/etcd\/1\n.*etcd\/2$/),
      fix: expect.stringContaining(`'${path.join(store, 'latest')}'`),
    });
    const latest = path.join(store, 'latest');
    expect((await findHistory(latest)).path).toBe(path.join(latest, 'history.edn'));
  });

  test('a directory without a history is rejected with an error that lists the expected file names', async () => {
    const none = writeTestDirectory('none', { 'notes.txt': 'hello', 'a/b.json': '{}' });
    await expect(findHistory(none)).rejects.toMatchObject({
      code: 'GONG-E273',
      why: expect.stringContaining('history.edn'),
    });
  });
});

/** Packs the same files into every kind of archive. */
async function writeArchives(name: string, files: ContentsByPath): Promise<readonly string[]> {
  const tar = await buildTar(files);
  return [
    writeTestFile(`${name}.zip`, buildZip(files)),
    writeTestFile(`${name}.tar`, tar),
    // The format is detected by content, not by name: this is a tar.gz file.
    writeTestFile(`${name}.attachment`, gzipSync(tar)),
    writeTestFile(`${name}.tar.zst`, zstdCompressSync(tar)),
  ];
}

describe('findHistory on an archive', () => {
  test.each<[string, string, ContentsByPath]>([
    ['a Jepsen run', 'store/1/history.edn', prefixPaths('store/1', JEPSEN)],
    ['a Gong run', 'results/1/history.jsonl', prefixPaths('results/1', GONG)],
    ['a history among other files', 'a/x.csv', { 'a/x.csv': CSV, 'a/y.json': '{}', 'z.txt': 'x' }],
    ['a torn history', 'x.jsonl', { 'x.jsonl': `${JSONL}{"index":1`, 'y.json': '{}' }],
    ['a compressed history', 'x.edn.gz', { 'x.edn.gz': gzipSync(EDN.repeat(9)) }],
    [
      'extra files added by macOS',
      'x.edn',
      { 'x.edn': EDN, '__MACOSX/._x.edn': EDN, '._x.edn': EDN },
    ],
    [
      'a copy in place of a link',
      'a/1/history.edn',
      { ...prefixPaths('a/latest', JEPSEN), ...prefixPaths('a/1', JEPSEN) },
    ],
    ['a single file in an unknown format', 'x.csv', { 'x.csv': 'when;what\n1;2\n' }],
  ])('an archive with %s resolves to the history inside', async (_, inner, files) => {
    for (const archive of await writeArchives('one', files)) {
      const { path: found } = await findHistory(archive);
      expect(found).toBe(`${archive}:${inner}`);
      const text = inner.endsWith('.gz') ? EDN.repeat(9) : files[inner];
      expect(await readText(found)).toBe(text);
    }
  });

  test('an archived Gong run also yields its manifest', async () => {
    for (const archive of await writeArchives('own', prefixPaths('results/1', GONG))) {
      const { manifest = '' } = await findHistory(archive);
      expect(await readText(manifest)).toBe(GONG['manifest.json']);
    }
  });

  test('an archived etcd robustness report yields the operations of all clients', async () => {
    for (const archive of await writeArchives('etcd', prefixPaths('results/7', ETCD))) {
      const { path: found } = await findHistory(archive);
      expect(found).toBe(`${archive}:results/7`);
      expect(await readText(found)).toBe(OPERATIONS + OPERATIONS);
      const one = `${archive}:results/7/client-1/operations.json`;
      await expect(findHistory(one)).rejects.toMatchObject({ code: 'GONG-E110' });
    }
    const [outermost = ''] = await writeArchives('flat', ETCD);
    expect(await readText((await findHistory(outermost)).path)).toBe(OPERATIONS + OPERATIONS);
  });

  test('an archive with several histories is rejected unless ARCHIVE:PATH selects one', async () => {
    const files = {
      ...prefixPaths('store/1', JEPSEN),
      'store/2/history.edn': OTHER,
      'x.jsonl': JSONL,
    };
    for (const archive of await writeArchives('several', files)) {
      await expect(findHistory(archive)).rejects.toMatchObject({
        code: 'GONG-E272',
        why: expect.stringMatching(
          /:store\/1\/history\.edn\n.*:store\/2\/history\.edn\n.*:x\.jsonl$/,
        ),
      });
      for (const inner of ['store/2', 'store/2/', './store/2/history.edn']) {
        const found = await findHistory(`${archive}:${inner}`);
        expect(found.path).toBe(`${archive}:store/2/history.edn`);
      }
      const absent = findHistory(`${archive}:store/3`);
      await expect(absent).rejects.toMatchObject({ code: 'GONG-E273' });
    }
  });

  test("a path in an archive follows Jepsen's symbolic links", async () => {
    const links = { 'store/latest': 'etcd/2' };
    const files = { 'store/etcd/1/history.edn': EDN, 'store/etcd/2/history.edn': OTHER };
    const archive = writeTestFile('links.tar', await buildTar(files, links));
    const { path: found } = await findHistory(`${archive}:store/latest`);
    expect(found).toBe(`${archive}:store/etcd/2/history.edn`);
  });

  test('the error for an archive with many histories lists only the first ten', async () => {
    const names = Array.from({ length: 30 }, (_, i) => [`${i}.edn`, EDN.replace('1', String(i))]);
    const archive = writeTestFile(
      'many.zip',
      buildZip(Object.fromEntries(names) as ContentsByPath),
    );
    const why = expect.stringMatching(/and 20 more$/);
    await expect(findHistory(archive)).rejects.toMatchObject({ code: 'GONG-E272', why });
  });

  test.each<[string, ContentsByPath, string, RegExp]>([
    ['nothing', {}, 'GONG-E273', /is an empty archive/],
    ['no history', { 'a.json': '{}', 'b.txt': 'x' }, 'GONG-E273', /no history in/],
    ['another archive', { 'a.tgz': 'x' }, 'GONG-E273', /no history in/],
    ['a spreadsheet', { 'xl/workbook.xml': 'x' }, 'GONG-E273', /not a history/],
    ['a path that leads outside the archive', { '../x.edn': EDN }, 'GONG-E274', /\.\.\/x\.edn/],
  ])('an archive that contains %s is rejected', async (_, files, code, message) => {
    for (const archive of await writeArchives('refused', files)) {
      const refused = expect(findHistory(archive)).rejects;
      await refused.toMatchObject({ code, message: expect.stringMatching(message) });
    }
  });

  test('an encrypted or damaged archive is rejected', async () => {
    const files = { 'history.edn': EDN, 'other.txt': OTHER.repeat(1000) };
    const encrypted = findHistory(writeTestFile('encrypted.zip', buildZip(files, 1)));
    await expect(encrypted).rejects.toMatchObject({
      code: 'GONG-E274',
      message: expect.stringContaining('is encrypted'),
    });
    const [zip, tar] = [buildZip(files), await buildTar(files)];
    // Corrupt a checksum in the zip's central directory and in the first tar header.
    const [wrongZip, wrongTar] = [Buffer.from(zip), Buffer.from(tar)];
    wrongZip.writeUInt8(0, zip.lastIndexOf('PK\u0001\u0002') + 16);
    wrongTar.write('7', 149);
    const damaged = { code: 'GONG-E274', message: expect.stringContaining('is damaged') };
    for (const bytes of [zip.subarray(0, -30), tar.subarray(0, 9000), wrongZip, wrongTar]) {
      await expect(findHistory(writeTestFile('damaged', bytes))).rejects.toMatchObject(damaged);
    }
  });

  test('a zip bomb is rejected', async () => {
    const zip = buildZip({ 'x.edn': EDN });
    // Make the central directory claim an uncompressed size of 4 GB.
    zip.writeUInt32LE(0xff_ff_ff_f0, zip.lastIndexOf('PK\u0001\u0002') + 24);
    await expect(findHistory(writeTestFile('bomb.zip', zip))).rejects.toMatchObject({
      code: 'GONG-E274',
      message: expect.stringContaining('unpacks to'),
    });
  });

  test('a nested archive is rejected even if it is named like a history', async () => {
    const archive = writeTestFile(
      'outer.zip',
      buildZip({ 'history.edn': buildZip({ 'x.edn': EDN }) }),
    );
    const { path: found } = await findHistory(archive);
    await expect(readText(found)).rejects.toMatchObject({ code: 'GONG-E274' });
  });
});

test('an existing file whose name looks like ARCHIVE:PATH is read as a plain file', async () => {
  writeTestFile('real.zip', buildZip({ 'history.edn': EDN }));
  const file = writeTestFile('real.zip:history.edn', OTHER);
  expect(await readText((await findHistory(file)).path)).toBe(OTHER);
});

test('FILE:LINE is not mistaken for a path in an archive', async () => {
  const file = writeTestFile('plain.edn', EDN);
  expect(await findHistory(`${file}:12`)).toEqual({ path: `${file}:12` });
  await expect(readText(`${file}:12`)).rejects.toMatchObject({ code: 'GONG-E101' });
});
