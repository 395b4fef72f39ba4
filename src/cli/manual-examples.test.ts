import { execFile } from 'node:child_process';
import {
  chmodSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { claimPorts } from '../clusters/local/ports.ts';
import { type Block, blocksOf, manualPages, shownFile } from '../dev/testing/manual.ts';

// Generous: a busy machine is no bug.
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

const ROOT = path.resolve(import.meta.dirname, '../..');

/**
 * Every block of commands runs in a shell of its own, as it is written, but for these rules:
 *
 * - `gong run`, `nightly`, `compare`, `sweep` and `bench` get `--dry-run`: the real parser and planner take it, and
 *   nothing is started; `gong init` does no first run. So do commands that name Docker or a store that runs already, and
 *   `gong stale --read-modes`.
 * - `gong image` finds no Docker engine, and must say so (75) after it has understood its flags.
 * - `gong target fetch` gets `--dry-run` as well.
 * - `npm`, and what `npx` runs beside Gong, do nothing: the script, or the tool, must exist.
 * - Ports of nodes are free ones, and `/tmp` is a directory of the test.
 *
 * Each command ends with 0, or as its comment says (`# exit 1`); a search for a planted bug finds it, and ends with 1.
 */
const SHORTENED = `
gong() {
  case $1 in
    run | nightly | compare | sweep | bench) "$NODE" "$DOOR" "$@" --dry-run ;;
    init) "$NODE" "$DOOR" "$@" --no-check ;;
    stale) "$NODE" "$DOOR" "$@" $(case "$*" in *--read-modes*) echo --dry-run ;; esac) ;;
    target) "$NODE" "$DOOR" "$@" $([ "$2" = fetch ] && echo --dry-run) ;;
    image) "$NODE" "$DOOR" "$@"; [ $? = 75 ] ;;
    *) "$NODE" "$DOOR" "$@" ;;
  esac
}
npx() { if [ "$1" = gong ]; then shift; gong "$@"; else [ -e "node_modules/.bin/$1" ]; fi; }
npm() {
  case $1 in
    ci | install | pack) ;;
    run) grep -q "^    \\"$2\\": " package.json ;;
    *) grep -q "^    \\"$1\\": " package.json ;;
  esac
}
ended() {
  local code=$?
  [ $code = "$1" ] || { echo "the command in line $2 ended with $code, not $1" >&2; exit 99; }
}
`;

/** What readers have when they come to a page. */
const BROUGHT = {
  'history.edn':
    '{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n',
  'client-1.jsonl': '{"process":1,"f":"write","value":1,"start":0,"end":5}\n',
  'client-2.jsonl': '{"process":2,"f":"read","value":1,"start":6,"end":9}\n',
};

const blocks = manualPages().flatMap((page) => blocksOf(page));
/** Files that readers are to save, by name. */
const shown = blocks.flatMap(({ file, text }) => (file === undefined ? [] : [{ file, text }]));
let directory = '';

interface Ended {
  readonly code: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

function shell(script: string): Promise<Ended> {
  const door = path.join(ROOT, 'src/cli/gong.mjs');
  const noEngine = `unix://${directory}/no-engine.sock`;
  const env = { ...process.env, NODE: process.execPath, DOOR: door, DOCKER_HOST: noEngine };
  return new Promise((resolve) => {
    execFile('bash', ['-c', SHORTENED + script], { cwd: directory, env }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

/** The commands of a block, each on a line of its own; of a workflow those that it runs. */
function commandsOf({ language, file, text }: Block): readonly string[] {
  if (file !== undefined || !['sh', 'yaml'].includes(language)) return [];
  const lines = text.replaceAll(/\\\n\s*/g, '').split('\n');
  return lines
    .map((line) => (language === 'yaml' ? (/^- run: (.*)/.exec(line)?.[1] ?? '') : line))
    .filter((line) => line !== '' && !line.startsWith('#'));
}

function exitOf(command: string): string {
  const isHunt = /gong sim .*--defect /.test(command);
  return /# exit (\d+)/.exec(command)?.[1] ?? (isHunt ? '1' : '0');
}

const PORTS = /\b7[01]0[12]\b/g;

async function run(commands: readonly string[]): Promise<Ended> {
  const lines = commands.map((command, i) => `${command}\nended ${exitOf(command)} ${i + 1}`);
  await using claimed = await claimPorts(4);
  const script = lines
    .join('\n')
    .replaceAll('/tmp/', `${directory}/`)
    .replaceAll(PORTS, (port) =>
      String(claimed.ports[['7001', '7002', '7101', '7102'].indexOf(port)]),
    );
  return await shell(script);
}

/** Run directories are named by the time. */
const withoutTime = (text: string): string => text.replaceAll(/\d{8}T\d{6}Z/g, 'TIME');

beforeAll(async () => {
  directory = realpathSync(mkdtempSync(path.join(tmpdir(), 'gong-manual-')));
  // As in a clone, where some commands belong.
  for (const name of ['node_modules', 'package.json', 'src']) {
    symlinkSync(path.join(ROOT, name), path.join(directory, name));
  }
  const brought = Object.entries(BROUGHT).map(([file, text]) => ({ file, text }));
  for (const { file: name, text } of [...brought, ...shown]) {
    writeFileSync(path.join(directory, name), text);
    if (name.endsWith('.sh')) chmodSync(path.join(directory, name), 0o755);
  }
  // `results/latest`, with faults to repeat. Whether it proves enough does not matter here.
  const begun = await shell(
    '"$NODE" "$DOOR" run --nodes 3 --duration 5s --nemesis kill:one --nemesis-interval 2s',
  );
  expect([0, 5], begun.stderr).toContain(begun.code);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** What is wrong with the commands of a page, and with what it says that they print. */
async function problemsOf(page: string): Promise<readonly string[]> {
  const problems: string[] = [];
  let printed: string | undefined;
  for (const block of blocksOf(page)) {
    const place = `${page}:${block.line}`;
    if (block.language === 'text' && block.isNext && printed !== undefined) {
      const said = printed;
      const lines = withoutTime(block.text).trimEnd().split('\n');
      const never = lines.filter((line) => !said.includes(line));
      problems.push(...never.map((line) => `${place} was not printed: ${line}`));
    }
    const commands = commandsOf(block);
    if (commands.length === 0) continue;
    const { code, stdout, stderr } = await run(commands);
    if (code !== 0) problems.push(`${place} ended with ${String(code)}: ${stderr}`);
    // What a run would print is not known from its plan.
    const isPlanned = commands.some((command) => /gong (run|bench)\b/.test(command));
    printed = isPlanned ? undefined : withoutTime(stdout);
  }
  return problems;
}

test.each(manualPages())('every command in %s works, and prints what is shown', async (page) => {
  expect(await problemsOf(page)).toEqual([]);
});

test('no two pages show different files of one name', () => {
  expect(new Set(shown.map(({ file }) => file)).size).toBe(shown.length);
});

/** Files that the compiler checks; whoever copies them has them elsewhere. */
const COMPILED = {
  'my-target.ts': 'src/targets/testdata/my-target.ts',
  'my-cluster.ts': 'src/targets/testdata/my-cluster.ts',
  'gong.config.ts': 'src/dev/acceptance/testdata/user-project/gong.config.ts',
  'bank-account.ts': 'checker/models/examples/bank-account.ts',
  'bounded-queue.ts': 'checker/models/examples/bounded-queue.ts',
  'rate-limiter.ts': 'checker/models/examples/rate-limiter.ts',
  'stale-read.ts': 'checker/testing/examples/stale-read.ts',
  'lost-update.ts': 'checker/testing/examples/lost-update.ts',
  'check-account.ts': 'checker/testing/examples/check-account.ts',
};

test('every piece of TypeScript is a file that the compiler checks', () => {
  const pieces = blocks.filter(({ language }) => language === 'ts');
  expect(new Set(pieces.map(({ file }) => file))).toEqual(new Set(Object.keys(COMPILED)));
  for (const [name, file] of Object.entries(COMPILED)) {
    const text = readFileSync(path.join(ROOT, file), 'utf8')
      .replace("'../../index.ts'", "'gong/checker'")
      .replace("'../../models/examples/", "'./");
    expect(shownFile(name), file).toBe(text);
  }
});

test('the target that people copy is short', () => {
  expect(shownFile('my-target.ts').trimEnd().split('\n').length).toBeLessThanOrEqual(60);
});

test('the examples of the checker print what its page says', async () => {
  const said = vi.spyOn(console, 'log').mockImplementation(() => {});
  await import('../../checker/testing/examples/stale-read.ts');
  await import('../../checker/testing/examples/check-account.ts');
  await import('../../checker/testing/examples/lost-update.ts');
  expect(said.mock.calls).toEqual([
    [false, expect.stringContaining('returned 1, but 2')],
    [[]],
    [false, 'lost-update'],
  ]);
});

test('every piece of JSON can be read', () => {
  const pieces = blocks.filter(({ language }) => /^jsonl?$/.test(language));
  expect(pieces.length).toBeGreaterThan(2);
  for (const { text } of pieces) expect(() => JSON.parse(text)).not.toThrow();
});
