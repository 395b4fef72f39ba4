import { mkdirSync, readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import packageJson from '../../../package.json' with { type: 'json' };
import { formatProgram } from '../../results/program.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';

const SHORT = ['--nodes', '1', '--workload', 'rw-register', '--duration', '1s'];

afterEach(() => {
  vi.unstubAllEnvs();
});

/** Writes a variant of the flawed target. @returns the flags of a short run against it */
function writeTarget(project: ScratchProject, members: string): readonly string[] {
  const source = `import { target as base } from ${JSON.stringify(FLAWED_TARGET_PATH)};
    export const target = { ...base, name: 'store', ${members} };`;
  writeFileSync(path.join(project.root, 'store.ts'), source);
  return ['--target', './store.ts', ...SHORT];
}

describe('the version of the tested program', () => {
  test('appears in every report as a single sanitized line', () => {
    using project = new ScratchProject();
    const probe = `probe: async (...args) => ({ ...(await base.probe(...args)), version: '1.2\\n::error' })`;
    const { stdout } = project.runGong('run', ...writeTarget(project, probe));
    expect(JSON.parse(project.read('results/latest/manifest.json')).program).toEqual({
      name: 'store',
      version: '1.2 ::error',
      path: process.execPath,
    });
    expect(stdout).toContain(`tested      store 1.2 ::error (${process.execPath})\n`);
    for (const file of ['summary.md', 'junit.xml', 'report.html']) {
      expect(project.read(`results/latest/${file}`), file).toContain('store 1.2 ');
    }
  });

  test("is Gong's own version for the reference node", () => {
    using project = new ScratchProject();
    const { stdout } = project.runGong('run', ...SHORT, '--json', '--no-html');
    const expected = { name: 'raft', version: packageJson.version, path: null };
    expect(JSON.parse(stdout).program).toEqual(expected);
  });

  test('is reported as unknown by gong bench if the target provides none', () => {
    using project = new ScratchProject();
    const store = ['--target', FLAWED_TARGET_PATH, '--nodes', '1'];
    const load = [
      '--operations',
      'write',
      '--connections',
      '1',
      '--duration',
      '1s',
      '--keys',
      '10',
    ];
    const { stdout } = project.runGong('bench', ...store, ...load);
    expect(stdout).toContain('tested  flawed-target, version unknown');
    expect(JSON.parse(project.read('results/latest/bench.json')).program.version).toBeNull();
  });

  test('is shown as unknown for a stored run that did not record it', () => {
    expect(formatProgram({ target: 'etcd' })).toBe('etcd, version unknown');
  });
});

describe.runIf(await isTestDependencyAvailable('etcd'))('the tested version of etcd', () => {
  test('is recorded with its patch level and the path of the executable', () => {
    using project = new ScratchProject();
    const { stdout } = project.runGong('run', '--target', 'etcd', ...SHORT, '--json', '--no-html');
    expect(JSON.parse(stdout).program).toEqual({
      name: 'etcd',
      version: expect.stringMatching(/^3\.\d+\.\d+$/),
      path: expect.stringMatching(/\/etcd$/),
      protocol: 'JSON gateway',
    });
  });
});

describe('a missing program', () => {
  test.each([
    ['run', 'consul', 'GONG-E402'],
    ['bench', 'etcd', 'GONG-E225'],
  ])(
    'makes gong %s --target %s exit with 75 and create no run directory',
    (command, target, code) => {
      using project = new ScratchProject();
      vi.stubEnv('PATH', project.root);
      vi.stubEnv('XDG_CACHE_HOME', project.root);
      const { status, stdout, stderr } = project.runGong(command, '--target', target);
      expect({ status, stdout }).toEqual({ status: 75, stdout: '' });
      expect(stderr).toContain(`${code}  ${target} `);
      expect(readdirSync(project.root)).toEqual([]);
    },
  );

  test("in a target file's launch command leaves no run directory", () => {
    using project = new ScratchProject();
    const flags = writeTarget(project, `launch: () => ({ command: 'gong-no-such-store' })`);
    const { status, stdout, stderr } = project.runGong('run', ...flags);
    expect({ status, stdout }).toEqual({ status: 64, stdout: '' });
    expect(stderr).toMatch(/GONG-E035.*gong-no-such-store/);
    expect(readdirSync(project.root)).toEqual(['store.ts']);
  });

  test('leaves results/latest pointing at the previous run', () => {
    using project = new ScratchProject();
    const results = path.join(project.root, 'results');
    mkdirSync(path.join(results, 'run/previous'), { recursive: true });
    symlinkSync('run/previous', path.join(results, 'latest'));
    const flags = writeTarget(project, `launch: () => ({ command: './missing' })`);
    expect(project.runGong('run', ...flags).status).toBe(64);
    expect(readdirSync(path.join(results, 'run'))).toEqual(['previous']);
    expect(readlinkSync(path.join(results, 'latest'))).toBe('run/previous');
  });
});
