import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readConfig } from './read.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'gong-config-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, text: string | Buffer): string {
  const file = path.join(folder, name);
  writeFileSync(file, text);
  return file;
}

const SUITE = { suites: { nightly: { targets: ['raft'], options: { nodes: 3 } } } };

describe('a configuration file', () => {
  test('is read from TypeScript, and from JSON with a byte-order mark and CRLF', async () => {
    const typed = `import { defineConfig } from 'gong/config';\nexport default defineConfig(${JSON.stringify(SUITE)});`;
    expect((await readConfig(write('a.ts', typed)))?.config).toEqual(SUITE);
    const saved = `\uFEFF${JSON.stringify(SUITE, null, 2).replaceAll('\n', '\r\n')}`;
    expect((await readConfig(write('a.json', saved)))?.config).toEqual(SUITE);
  });

  test.each([
    [
      'an unknown name',
      '{\n"suites": {\n"n": {\n"targts": []}}}',
      /line 4$/,
      'did you mean targets?',
    ],
    [
      'an unknown option',
      '{"suites":{"n":{\n"targets":[{"target":"a",\n"options":{"node":3}}]}}}',
      /line 3$/,
      'suites.n.targets.0.options.node; did you mean nodes?',
    ],
    [
      'a value of the wrong type',
      '{"suites":{"n":{\n"workloads":"kv"}}}',
      /line 2$/,
      'suites.n.workloads: ',
    ],
    ['an array at the top level', '[]', /b\.json$/, ''],
  ])('with %s is rejected with the location of the error', async (_, text, what, why) => {
    await expect(readConfig(write('b.json', text))).rejects.toMatchObject({
      code: 'GONG-E381',
      message: expect.stringMatching(what),
      why: expect.stringContaining(why),
    });
  });

  test.each([
    ['does not exist', 'nowhere.json', undefined],
    ['is not valid JSON', 'c.json', '{'],
    ['exports nothing', 'c.ts', 'const a = 1;\nexport { a };'],
    ['throws', 'd.ts', 'throw new Error("no");'],
  ])('that %s is rejected', async (_, name, text) => {
    const file = text === undefined ? path.join(folder, name) : write(name, text);
    await expect(readConfig(file)).rejects.toMatchObject({ code: 'GONG-E380' });
  });
});

describe('a configuration file saved by other tools', () => {
  const json = JSON.stringify(SUITE, null, 2).replaceAll('\n', '\r\n');
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

  test.each([
    ['upper.JSON', Buffer.from(json)],
    ['mixed.Json', Buffer.from(`\uFEFF${json}`)],
    ['little-endian.json', utf16(`\uFEFF${json}`)],
    ['big-endian.JSON', utf16(`\uFEFF${json}`).swap16()],
    ['no-mark.json', utf16(json)],
  ])('is read from %s', async (name, bytes) => {
    expect((await readConfig(write(name, bytes)))?.config).toEqual(SUITE);
  });

  test('is still read when a name in it is Latin-1', async () => {
    const latin = Buffer.from('{"suites":{"größe":{"budget":"2h"}}}', 'latin1');
    const read = await readConfig(write('latin.json', latin));
    expect(Object.values(read?.config.suites ?? {})).toEqual([{ budget: '2h' }]);
  });

  test.each([
    ['gong.config.JSON', json.replace('"targets"', '"nemeses": ["kill"], "targets"')],
    [
      'gong.config.TS',
      `import { defineConfig, type GongConfig } from 'gong/config';
      const config: GongConfig = defineConfig({ suites: { nightly: { targets: ['raft'], nemeses: ['kill'] } } });
      export { config };`,
    ],
  ])('is found in the working directory as %s', (name, text) => {
    const cwd = mkdtempSync(path.join(folder, 'project-'));
    writeFileSync(path.join(cwd, name), text);
    const args = [path.join(import.meta.dirname, '../../../cli/gong.mjs'), 'nightly', '--dry-run'];
    const stdout = execFileSync(process.execPath, args, { cwd, encoding: 'utf8' });
    // The default suite has more nemeses.
    expect(stdout).toContain('raft register kill\n');
    expect(stdout).not.toContain('raft register none\n');
  });
});
