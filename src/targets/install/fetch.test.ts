import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { debianMirror } from '../../clusters/docker/images/debian-packages.ts';
import type { ServerPackageSpec } from './catalog.ts';
import { fetchProgram } from './fetch.ts';
import { unpackedPackagesDirectory, findProgram, requireProgram } from './find.ts';

const STORE: ServerPackageSpec = {
  target: 'store',
  version: '1.0',
  command: 'gong-test-store',
  leastVersion: '1.0',
  source: { type: 'debian', suite: 'bullseye', packages: ['store', 'libstore1'] },
};

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'gong-programs-'));
  vi.stubEnv('XDG_CACHE_HOME', path.join(directory, 'cache'));
  vi.stubEnv('PATH', `${directory}/bin:${process.env['PATH']}`);
  mkdirSync(path.join(directory, 'bin'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

function writeProgram(name: string, script: string): void {
  const file = path.join(directory, 'bin', name);
  writeFileSync(file, `#!/bin/sh\n${script}\n`);
  chmodSync(file, 0o755);
}

/** Installs fake Debian tools that never use the network. */
function fakeDebian(update: string = ''): void {
  writeProgram(
    'apt-get',
    `echo "$*" >> ${directory}/asked
     case $1 in
       update) ${update === '' ? ':' : update} ;;
       download) for last; do :; done; touch "$last.deb" ;;
     esac`,
  );
  writeProgram(
    'dpkg-deb',
    `mkdir -p "$3/usr/bin" "$3/usr/lib/x86_64-linux-gnu"
     printf '#!/bin/sh\\n' > "$3/usr/bin/gong-test-store"; chmod +x "$3/usr/bin/gong-test-store"`,
  );
}

const aptCalls = (): readonly string[] =>
  readFileSync(`${directory}/asked`, 'utf8').trim().split('\n');

test('a program in PATH is used without fetching anything', async () => {
  writeProgram(STORE.command, '');
  const file = path.join(directory, 'bin', STORE.command);
  expect(await fetchProgram(STORE)).toBe(file);
  expect(findProgram(STORE)).toEqual({ file, env: {}, isFetched: false });
});

test('a missing program causes an error that explains how to fetch it', () => {
  vi.stubEnv('PATH', '');
  expect(() => requireProgram('consul')).toThrow(
    expect.objectContaining({
      code: 'GONG-E402',
      fix: expect.stringContaining('gong target fetch consul') as unknown,
    }) as Error,
  );
});

describe.runIf((await debianMirror()) !== undefined)('on a machine with a Debian mirror', () => {
  test('packages are unpacked into the cache once, without leaving temporary files', async () => {
    fakeDebian();
    const file = await fetchProgram(STORE);
    expect(file).toBe(
      path.join(directory, 'cache/gong/programs/store-bullseye/usr/bin', STORE.command),
    );
    expect(aptCalls()).toHaveLength(2);
    expect(aptCalls()[1]).toMatch(/^download .* store libstore1$/);
    const libraries = path.join(unpackedPackagesDirectory(STORE), 'usr/lib/x86_64-linux-gnu');
    expect(findProgram(STORE)).toEqual({
      file,
      env: { LD_LIBRARY_PATH: libraries },
      isFetched: true,
      root: unpackedPackagesDirectory(STORE),
    });
    expect(await fetchProgram(STORE)).toBe(file);
    expect(aptCalls(), 'the second call does not run apt-get').toHaveLength(2);
    expect(await readdir(path.dirname(unpackedPackagesDirectory(STORE)))).toEqual([
      'store-bullseye',
    ]);
  });

  test("a release that the mirror no longer has is fetched from Debian's archive", async () => {
    fakeDebian(`[ -e ${directory}/once ] || {
      touch ${directory}/once
      echo "E: The repository 'x bullseye Release' does not have a Release file." >&2; exit 100
    }`);
    const progress: string[] = [];
    await fetchProgram(STORE, { onProgress: (line) => progress.push(line) });
    expect(progress).toHaveLength(2);
    expect(progress[1]).toContain('from http://archive.debian.org/debian');
  });

  test("a failed download reports apt's error and leaves no files", async () => {
    fakeDebian('echo "E: Failed to fetch http://mirror/x  Could not resolve" >&2; exit 100');
    await expect(fetchProgram(STORE)).rejects.toMatchObject({
      code: 'GONG-E400',
      kind: 'infrastructure',
      why: 'Failed to fetch http://mirror/x  Could not resolve',
    });
    expect(aptCalls(), 'the archive is not tried').toHaveLength(1);
    expect(await readdir(path.dirname(unpackedPackagesDirectory(STORE)))).toEqual([]);
  });
});
