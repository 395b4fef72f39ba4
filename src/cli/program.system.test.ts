import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { expect, test } from 'vitest';
import packageJson from '../../package.json' with { type: 'json' };
import { ENGINES, MODELS } from '../../checker/index.ts';
import { runWithCapturedOutput } from '../dev/testing/captured.ts';

const GONG_BIN = path.join(import.meta.dirname, 'gong.mjs');

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [GONG_BIN, ...args], {
    encoding: 'utf8',
    timeout: 30_000,
  });
  return { status, stdout, stderr };
}

test('gong --help exits with 0, and gong without a command is a usage error', () => {
  const help = gong('--help');
  expect(help).toMatchObject({ status: 0, stderr: '' });
  expect(help.stdout).toContain('run [options]');
  expect(gong('run', '--help').stdout).toContain('--nemesis-interval');
  expect(gong().status).toBe(64);
});

test('gong --help lists every command under a group heading', () => {
  const headings = gong('--help').stdout.match(/^\S.*:$/gm);
  expect(headings).toContain('Run tests:');
  expect(headings).not.toContain('Commands:');
});

/** Runs Gong in a new process and returns the URLs of the modules that it loaded. */
function listLoadedModules(...args: readonly string[]): string {
  const script =
    `import { registerHooks } from 'node:module'; process.argv.splice(1, 9, 'gong', ...${JSON.stringify(args)}); ` +
    `registerHooks({ load(url, context, next) { console.error(url); return next(url, context); } }); ` +
    `await import(${JSON.stringify(path.join(import.meta.dirname, 'main.ts'))})`;
  const { stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], {
    encoding: 'utf8',
  });
  expect(stderr).toContain('/src/cli/program.ts');
  return stderr;
}

test.each(['--version', '-V'])(
  'gong %s prints the version without loading the checker or the harness',
  (flag) => {
    expect(gong(flag)).toEqual({ status: 0, stdout: `${packageJson.version}\n`, stderr: '' });
    expect(listLoadedModules(flag)).not.toMatch(
      /\/checker\/|\/src\/(harness|analysis|raft|clusters)\/|\/workloads\//,
    );
  },
);

test('gong --help and gong check do not load zod', () => {
  const history = path.join(import.meta.dirname, '../../checker/testdata/queue-valid.jsonl');
  const known = path.join(import.meta.dirname, 'testdata/known.json');
  expect(listLoadedModules('--help')).not.toContain('/zod/');
  const loaded = listLoadedModules('check', history, '--expect', known);
  expect(loaded).toContain('/expectations.ts');
  expect(loaded).not.toContain('/zod/');
});

test('gong check --help lists every model and every engine', () => {
  const { stdout } = gong('check', '--help');
  const tokens = stdout.split(/[\s,:]+/);
  for (const name of [...MODELS.keys(), ...ENGINES.keys(), 'auto']) expect(tokens).toContain(name);
  const refused = gong('check', '--engine', 'psychic', GONG_BIN).stderr;
  for (const name of ENGINES.keys()) expect(refused).toContain(name);
});

test.each([
  [['frobnicate'], 'GONG-E061'],
  [['run', '--frobnicate'], 'GONG-E061'],
  [['run', '--nodes'], 'GONG-E061'],
  [['run', '--set', 'x'], 'GONG-E061'],
  [['run', '--workload', 'shop'], 'GONG-E063'],
  [['run', '--read-mode', 'psychic'], 'GONG-E063'],
  [['run', '--nodes', '3.5'], 'GONG-E062'],
  [['run', '--set', 'raft.fsync=often'], 'GONG-E052'],
  [['run', '--threshold', 'p99(read) = 5ms'], 'GONG-E171'],
  [['run', '--threshold', 'ok > 1%', '--threshold', 'p99(red) < 5ms'], 'GONG-E172'],
  [['run', '--threshold', 'ok > 101%'], 'GONG-E173'],
  [['run', '--threshold', 'max(*, recovery) < 5s'], 'GONG-E174'],
  [['run', '--nodes', '2', '--nemesis', 'partition:leader-minority'], 'GONG-E024'],
  [['check'], 'GONG-E061'],
  [['check', '/nowhere/history.jsonl'], 'GONG-E101'],
  [['check', '--model', 'psychic', GONG_BIN], 'GONG-E105'],
  [['check', import.meta.dirname], 'GONG-E273'],
  [['check', '--engine', 'psychic', GONG_BIN], 'GONG-E116'],
])('gong %j fails with %s, a reason, a fix and exit code 64', async (args, code) => {
  const {
    exit: status,
    stdout,
    stderr,
  } = await runWithCapturedOutput(args, () => Promise.reject(new Error('no run may start')));
  expect(stderr).toContain(code);
  expect(stderr).toMatch(/\n {2}why {3}.+\n {2}fix {3}.+/);
  expect({ status, stdout }).toEqual({ status: 64, stdout: '' });
});

test('gong run --dry-run prints the same fault plan for the same seed', () => {
  const args = ['run', '--dry-run', '--json', '--nemesis', 'partition,kill', '--seed'];
  const first = gong(...args, '7');
  expect(first.status).toBe(0);
  expect(JSON.parse(first.stdout).plan.length).toBeGreaterThan(2);
  expect(gong(...args, '7').stdout).toBe(first.stdout);
  expect(gong(...args, '8').stdout).not.toBe(first.stdout);
});

test('an uncaught error exits with 70, never with the violation code 1', () => {
  // The script throws as soon as main.ts has installed its handler for uncaught errors.
  const main = path.join(import.meta.dirname, 'main.ts');
  for (const breakage of ['throw new Error("planted")', 'Promise.reject(new Error("planted"))']) {
    const code =
      `process.argv.splice(1, 9, 'gong', 'check', '/dev/zero'); const t = setInterval(() => { if (process.listenerCount('uncaughtException') > 0) ` +
      `{ clearInterval(t); ${breakage} } }, 1); await import(${JSON.stringify(main)})`;
    const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code], {
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect(stderr).toContain('GONG-E070');
    expect(stderr).toContain('planted');
    expect(status).toBe(70);
  }
});
