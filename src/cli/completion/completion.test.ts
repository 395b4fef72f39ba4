import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { MODELS } from '../../../checker/index.ts';
import { nemeses } from '../../../nemesis/index.ts';
import { namedWorkloads as workloads } from '../../../workloads/index.ts';
import { type Shell, SHELLS } from './shells.ts';
import { listCompletions } from './values.ts';
import { TARGETS } from '../../targets/index.ts';

const ENTRY_POINT = path.join(import.meta.dirname, '../gong.mjs');

let directory: string;
const scripts = new Map<string, string>();
beforeAll(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'gong-completion-'));
  for (const name of ['my target.ts', 'history.jsonl', 'cut.sh']) {
    writeFileSync(path.join(directory, name), '');
  }
  mkdirSync(path.join(directory, 'results'));
  for (const shell of SHELLS) {
    const script = execFileSync(process.execPath, [ENTRY_POINT, 'completion', shell], {
      encoding: 'utf8',
    });
    scripts.set(shell, script);
    writeFileSync(path.join(directory, `.${shell}`), script);
  }
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const hasShell = (shell: string): boolean => spawnSync(shell, ['-c', 'true']).status === 0;

/** For each shell, a script that prints the completions of the partial line in `$LINE`. */
const COMPLETION_SCRIPTS = {
  // This mimics Tab in bash, which splits words at colons and equals signs.
  bash: `source .bash; COMP_LINE=$LINE COMP_POINT=\${#LINE}; _gong; printf '%s\\n' "\${COMPREPLY[@]}"`,
  // The zsh widgets need a terminal, so only the lookup functions are tested.
  zsh: `compdef() {}; source .zsh; _gong_place \${=LINE}; _gong_known \${\${=LINE}[-1]}; print -l \${=given} $paths`,
  fish: 'source .fish; complete -C "$LINE"',
} as const;
const NO_CONFIG_FLAGS = { bash: '--norc', zsh: '-f', fish: '--no-config' } as const;

function complete(shell: Shell, line: string): readonly string[] {
  const { stdout, stderr } = spawnSync(
    shell,
    [NO_CONFIG_FLAGS[shell], '-c', COMPLETION_SCRIPTS[shell]],
    {
      cwd: directory,
      encoding: 'utf8',
      env: { ...process.env, HOME: directory, LINE: line },
    },
  );
  expect(stderr).toBe('');
  // Fish appends a description after a tab.
  return stdout.split('\n').flatMap((one) => (one === '' ? [] : [one.split('\t')[0] ?? '']));
}

test.each([
  ['gong wor', ['workloads']],
  ['gong image b', ['build']],
  ['gong run --nemesis-i', ['--nemesis-interval']],
  ['gong run --workload ', [...workloads.keys()]],
  ['gong run --workload=rw', ['rw-register', 'rw-transactions']],
  ['gong run --nemesis partition,membership:rep', ['replace']],
  [
    'gong run --nemesis kill,tra',
    ['kill,transfer', 'kill,transfer:to-follower', 'kill,transfer:round'],
  ],
  ['gong run --nemesis kill,exec:./c', ['./cut.sh']],
  ['gong run --set raft.fsyncI', ['raft.fsyncInterval=']],
  ['gong run --target ra', ['raft']],
  ['gong run --target my', ['mysql', 'my target.ts']],
  ['gong run --duration ', []],
  ['gong run --results-dir ', ['results']],
  ['gong check his', ['history.jsonl']],
  ['gong check --model cas', ['cas-register']],
  ['gong sim --workload wat', []],
  ['gong explain-format ', [...MODELS.keys()]],
  ['gong nemeses ', [...nemeses.keys()]],
  ['gong completion ', [...SHELLS]],
])('bash completes "%s" with the valid values', (line, words) => {
  expect(complete('bash', line)).toEqual(words);
});

test.skipIf(!hasShell('fish')).each([
  ['gong wor', ['workloads']],
  ['gong image b', ['build']],
  ['gong run --workload rw', ['rw-register', 'rw-transactions']],
  [
    'gong run --nemesis kill,tra',
    ['kill,transfer', 'kill,transfer:round', 'kill,transfer:to-follower'],
  ],
  ['gong run --target my', ['my target.ts', 'mysql']],
  ['gong run --results-dir ', ['results/']],
  ['gong check his', ['history.jsonl']],
])('fish completes "%s" with the valid values', (line, words) => {
  expect(complete('fish', line)).toEqual(words);
});

test.skipIf(!hasShell('zsh')).each([
  ['run --workload', [...workloads.keys()]],
  ['run --target', [...TARGETS.keys(), 'files']],
  ['image build --from', ['official', 'packages']],
  ['report', ['directories']],
])('the zsh script lists the valid values after "%s"', (line, words) => {
  expect(complete('zsh', line)).toEqual(words);
});

test.each(SHELLS)('%s parses its completion script without errors', (shell) => {
  if (!hasShell(shell)) return;
  const checked = spawnSync(shell, ['-n', `.${shell}`], { cwd: directory, encoding: 'utf8' });
  expect(checked).toMatchObject({ status: 0, stderr: '' });
});

test.each(SHELLS)(
  'the %s script contains installation instructions and every completion',
  (shell) => {
    const script = scripts.get(shell) ?? '';
    expect(script.split('\n').slice(0, 5).join('\n')).toContain(`npx gong completion ${shell} >`);
    const known = [...listCompletions()];
    for (const [, words] of known) for (const word of words) expect(script).toContain(word);
    // Completions for an option that no command has would be dropped silently.
    const options = known.flatMap(([where]) => / --(.*)$/.exec(where)?.[1] ?? []);
    for (const one of options) expect(script).toMatch(new RegExp(`(--|-l )${one}\\b`));
  },
);

test('no completion needs shell quoting', () => {
  for (const words of listCompletions().values()) {
    for (const word of words) expect(word).toMatch(/^[\w.:=/-]+$/);
  }
});

test('gong completion rejects an unknown shell and lists the supported shells', () => {
  const { status, stderr } = spawnSync(process.execPath, [ENTRY_POINT, 'completion', 'tcsh'], {
    encoding: 'utf8',
  });
  expect(status).toBe(64);
  expect(stderr).toMatch(/bash, zsh, fish/);
});
