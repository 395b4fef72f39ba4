import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { findHistory } from './find-history.ts';
import { textAt } from './source.ts';
import { type Packed, tarOf, zipOf } from '../judge/testing/archives.ts';

const root = mkdtempSync(path.join(tmpdir(), 'gong-find-'));
afterAll(() => rmSync(root, { recursive: true }));

const EDN = '{:process 0 :type :invoke :f :write :value 1}\n';
const OTHER = '{:process 0 :type :invoke :f :write :value 2}\n';
const JSONL = '{"index":0,"time":1,"type":"invoke","process":0,"f":"write","value":1}\n';
const CSV = 'process,type,f,key,value,start,end\na,ok,write,x,1,0,5\n';
const OPERATIONS = '{"ClientId":1,"Input":{},"Call":0,"Output":{},"Return":1}\n';

function fileOf(name: string, bytes: string | Uint8Array): string {
  const file = path.join(root, name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, bytes);
  return file;
}

function directoryOf(name: string, files: Packed): string {
  for (const [file, bytes] of Object.entries(files)) fileOf(path.join(name, file), bytes);
  return path.join(root, name);
}

/** The files of a run that Jepsen stored. */
const JEPSEN: Packed = {
  'history.edn': EDN,
  'history.txt': '0\t:invoke\t:write\t1\n',
  'jepsen.log': 'INFO  jepsen.util - 0\t:invoke\t:write\t1\n',
  'test.jepsen': 'JEPSEN\0',
  'results.edn': '{:valid? true}',
  'independent/0/history.edn': OTHER,
  'independent/1/history.edn': EDN,
  'n1/db.log': 'ready\n',
};
const GONG: Packed = {
  'manifest.json': '{"schema":1}',
  'history.jsonl': JSONL,
  'cluster.jsonl': '{"time":0,"type":"up"}\n',
  'ops.csv': CSV,
  'failure/k1.jsonl': JSONL,
};
const ETCD: Packed = {
  'client-1/operations.json': OPERATIONS,
  'client-1/watch.json': '{}',
  'client-2/operations.json': OPERATIONS,
  'server-n1/wal.json': '{}',
};

function below(directory: string, files: Packed): Packed {
  return Object.fromEntries(
    Object.entries(files).map(([name, text]) => [`${directory}/${name}`, text]),
  );
}

describe('a directory', () => {
  test.each([
    ['history.edn', JEPSEN],
    ['history.txt', { ...JEPSEN, 'history.edn': undefined }],
    ['jepsen.log', { ...JEPSEN, 'history.edn': undefined, 'history.txt': undefined }],
    ['history.jsonl', GONG],
    ['history.edn.gz', { 'history.edn.gz': gzipSync(EDN) }],
    ['test.jepsen', { 'test.jepsen': 'JEPSEN\0' }],
  ])('is judged by its %s', async (name, files) => {
    const there = Object.entries(files).filter(([, text]) => text !== undefined);
    const run = directoryOf(`run-${name}`, Object.fromEntries(there) as Packed);
    expect((await findHistory(run)).path).toBe(path.join(run, name));
    // A directory that contains only this run is judged by it, too.
    const outer = directoryOf(
      `outer-${name}`,
      below('test/2026', Object.fromEntries(there) as Packed),
    );
    if (name === 'test.jepsen') return;
    expect((await findHistory(outer)).path).toBe(path.join(outer, 'test/2026', name));
  });

  test('of a Gong run has a manifest', async () => {
    const run = directoryOf('own', GONG);
    expect((await findHistory(run)).manifest).toBe(path.join(run, 'manifest.json'));
    // The history is missing. Whoever reads it later reports that.
    const early = directoryOf('early', { 'manifest.json': '{}' });
    expect((await findHistory(early)).path).toBe(path.join(early, 'history.jsonl'));
  });

  test("with several clients of etcd's robustness tests counts as one history", async () => {
    const report = directoryOf('report', ETCD);
    expect(await findHistory(report)).toEqual({ path: report });
  });

  test('with several runs is refused, and the error names them and the latest', async () => {
    const store = directoryOf('store', { ...below('etcd/1', JEPSEN), ...below('etcd/2', JEPSEN) });
    symlinkSync('etcd/2', path.join(store, 'latest'));
    await expect(findHistory(store)).rejects.toMatchObject({
      code: 'GONG-E272',
      message: expect.stringContaining('holds 2 histories'),
      why: expect.stringMatching(/etcd\/1\n.*etcd\/2$/),
      fix: expect.stringContaining(`'${path.join(store, 'latest')}'`),
    });
    const latest = path.join(store, 'latest');
    expect((await findHistory(latest)).path).toBe(path.join(latest, 'history.edn'));
  });

  test('without a history is refused, and the error says what was expected', async () => {
    const none = directoryOf('none', { 'notes.txt': 'hello', 'a/b.json': '{}' });
    await expect(findHistory(none)).rejects.toMatchObject({
      code: 'GONG-E273',
      why: expect.stringContaining('history.edn'),
    });
  });
});

/** Packs the same files into every kind of archive. */
async function archivesOf(name: string, files: Packed): Promise<readonly string[]> {
  const tar = await tarOf(files);
  return [
    fileOf(`${name}.zip`, zipOf(files)),
    fileOf(`${name}.tar`, tar),
    // The name does not matter: this is a tar.gz file.
    fileOf(`${name}.attachment`, gzipSync(tar)),
    fileOf(`${name}.tar.zst`, zstdCompressSync(tar)),
  ];
}

describe('an archive', () => {
  test.each<[string, string, Packed]>([
    ['a Jepsen run', 'store/1/history.edn', below('store/1', JEPSEN)],
    ['a Gong run', 'results/1/history.jsonl', below('results/1', GONG)],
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
      { ...below('a/latest', JEPSEN), ...below('a/1', JEPSEN) },
    ],
    ['a single file in an unknown format', 'x.csv', { 'x.csv': 'when;what\n1;2\n' }],
  ])('with %s is judged by the history inside', async (_, inner, files) => {
    for (const archive of await archivesOf('one', files)) {
      const { path: found } = await findHistory(archive);
      expect(found).toBe(`${archive}:${inner}`);
      const text = inner.endsWith('.gz') ? EDN.repeat(9) : files[inner];
      expect(await textAt(found)).toBe(text);
    }
  });

  test('with a Gong run has its manifest', async () => {
    for (const archive of await archivesOf('own', below('results/1', GONG))) {
      const { manifest = '' } = await findHistory(archive);
      expect(await textAt(manifest)).toBe(GONG['manifest.json']);
    }
  });

  test("with a report of etcd's robustness tests has the operations of all clients", async () => {
    for (const archive of await archivesOf('etcd', below('results/7', ETCD))) {
      const { path: found } = await findHistory(archive);
      expect(found).toBe(`${archive}:results/7`);
      expect(await textAt(found)).toBe(OPERATIONS + OPERATIONS);
      const one = `${archive}:results/7/client-1/operations.json`;
      await expect(findHistory(one)).rejects.toMatchObject({ code: 'GONG-E110' });
    }
    const [outermost = ''] = await archivesOf('flat', ETCD);
    expect(await textAt((await findHistory(outermost)).path)).toBe(OPERATIONS + OPERATIONS);
  });

  test('with several histories is refused, unless a path after a colon chooses one', async () => {
    const files = { ...below('store/1', JEPSEN), 'store/2/history.edn': OTHER, 'x.jsonl': JSONL };
    for (const archive of await archivesOf('several', files)) {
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

  test('with links made by Jepsen can be searched through these links', async () => {
    const links = { 'store/latest': 'etcd/2' };
    const files = { 'store/etcd/1/history.edn': EDN, 'store/etcd/2/history.edn': OTHER };
    const archive = fileOf('links.tar', await tarOf(files, links));
    const { path: found } = await findHistory(`${archive}:store/latest`);
    expect(found).toBe(`${archive}:store/etcd/2/history.edn`);
  });

  test('with very many histories is refused, and the error names only a few', async () => {
    const names = Array.from({ length: 30 }, (_, i) => [`${i}.edn`, EDN.replace('1', String(i))]);
    const archive = fileOf('many.zip', zipOf(Object.fromEntries(names) as Packed));
    const why = expect.stringMatching(/and 20 more$/);
    await expect(findHistory(archive)).rejects.toMatchObject({ code: 'GONG-E272', why });
  });

  test.each<[string, Packed, string, RegExp]>([
    ['nothing', {}, 'GONG-E273', /is an empty archive/],
    ['no history', { 'a.json': '{}', 'b.txt': 'x' }, 'GONG-E273', /no history in/],
    ['another archive', { 'a.tgz': 'x' }, 'GONG-E273', /no history in/],
    ['a spreadsheet', { 'xl/workbook.xml': 'x' }, 'GONG-E273', /is no history/],
    [
      'file names that lead out of it',
      { '../x.edn': EDN },
      'GONG-E274',
      /holds a file called \.\.\/x\.edn/,
    ],
  ])('with %s is refused', async (_, files, code, message) => {
    for (const archive of await archivesOf('refused', files)) {
      const refused = expect(findHistory(archive)).rejects;
      await refused.toMatchObject({ code, message: expect.stringMatching(message) });
    }
  });

  test('that is encrypted or damaged is refused', async () => {
    const files = { 'history.edn': EDN, 'other.txt': OTHER.repeat(1000) };
    const encrypted = findHistory(fileOf('encrypted.zip', zipOf(files, 1)));
    await expect(encrypted).rejects.toMatchObject({
      code: 'GONG-E274',
      message: expect.stringContaining('is encrypted'),
    });
    const [zip, tar] = [zipOf(files), await tarOf(files)];
    // Change a checksum byte: in the directory at the end of the zip, and in the first tar header.
    const [wrongZip, wrongTar] = [Buffer.from(zip), Buffer.from(tar)];
    wrongZip.writeUInt8(0, zip.lastIndexOf('PK\u0001\u0002') + 16);
    wrongTar.write('7', 149);
    const damaged = { code: 'GONG-E274', message: expect.stringContaining('is damaged') };
    for (const bytes of [zip.subarray(0, -30), tar.subarray(0, 9000), wrongZip, wrongTar]) {
      await expect(findHistory(fileOf('damaged', bytes))).rejects.toMatchObject(damaged);
    }
  });

  test('that unpacks to far more than its size is refused', async () => {
    const zip = zipOf({ 'x.edn': EDN });
    // Let the directory claim a size of four gigabytes.
    zip.writeUInt32LE(0xff_ff_ff_f0, zip.lastIndexOf('PK\u0001\u0002') + 24);
    await expect(findHistory(fileOf('bomb.zip', zip))).rejects.toMatchObject({
      code: 'GONG-E274',
      message: expect.stringContaining('holds more than'),
    });
  });

  test('inside an archive is refused, whatever its name', async () => {
    const archive = fileOf('outer.zip', zipOf({ 'history.edn': zipOf({ 'x.edn': EDN }) }));
    const { path: found } = await findHistory(archive);
    await expect(textAt(found)).rejects.toMatchObject({ code: 'GONG-E274' });
  });
});

test('a file whose name looks like a path into an archive is read as that file', async () => {
  fileOf('real.zip', zipOf({ 'history.edn': EDN }));
  const file = fileOf('real.zip:history.edn', OTHER);
  expect(await textAt((await findHistory(file)).path)).toBe(OTHER);
});

test('a line number after a file name is not taken for a path into an archive', async () => {
  const file = fileOf('plain.edn', EDN);
  expect(await findHistory(`${file}:12`)).toEqual({ path: `${file}:12` });
  await expect(textAt(`${file}:12`)).rejects.toMatchObject({ code: 'GONG-E101' });
});
