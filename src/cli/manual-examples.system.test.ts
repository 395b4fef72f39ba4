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
import { commandOf } from '../dev/acceptance/message-programs.ts';
import {
  type CodeBlock,
  readCodeBlocks,
  listManualPages,
  readNamedCodeBlock,
  TUTORIAL_PAGE,
} from '../dev/testing/manual.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

const ROOT = path.resolve(import.meta.dirname, '../..');

/**
 * Each block of commands runs unchanged in its own shell, with these exceptions:
 *
 * - `gong run`, `test`, `hunt`, `nightly`, `compare`, `sweep`, `bench`, `target fetch` and `stale` without a file get
 *   `--dry-run`, so they are parsed and planned but start nothing. `gong init` skips its first run,
 *   and may replace the target file of the tutorial.
 * - Commands with `--compose` do not run. The scenario `compose` covers them.
 * - `gong sim --seeds` skips the corpus, and `gong serve` only prints its help.
 * - `gong image` finds no Docker engine and must exit with 75 after parsing its flags.
 * - `npm` and other `npx` tools do not run, but the script or tool must exist.
 * - The examples of the installed package are those of the repository.
 * - Node ports are replaced by free ports, and `/tmp` by the test's directory.
 *
 * Each command must exit with 0, or with the code in its comment (`# exit 1`). A search for a
 * planted bug must exit with 1.
 */
const SHELL_PRELUDE = `
gong() {
  case "$*" in *--compose*) return ;; esac
  local scheme=$(case "$*" in *redis*) echo redis ;; *mariadb*) echo mysql ;; *) echo postgres ;; esac)
  local -x WRITER_URL=$scheme://127.0.0.1:1 READER_URL=$scheme://127.0.0.1:2 PROXY_URL=$scheme://127.0.0.1:3
  case $1 in
    run | test | hunt | nightly | compare | sweep | bench) "$NODE" "$GONG" "$@" --dry-run ;;
    init) case "$*" in *--target*) ;; *) rm gong-target.ts ;; esac; "$NODE" "$GONG" "$@" --no-check ;;
    stale) "$NODE" "$GONG" "$@" $(case "$*" in *--read-modes* | *--target*) echo --dry-run ;; esac) ;;
    serve) "$NODE" "$GONG" "$@" --help ;;
    target) "$NODE" "$GONG" "$@" $([ "$2" = fetch ] && echo --dry-run) ;;
    sim) "$NODE" "$GONG" "$@" $(case "$*" in *--seeds*) echo --no-corpus ;; esac) ;;
    image) "$NODE" "$GONG" "$@"; [ $? = 75 ] ;;
    *) "$NODE" "$GONG" "$@" ;;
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

/** The input files that the manual assumes a reader already has. */
const INPUT_FILES = {
  'history.edn':
    '{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n',
  'client-1.jsonl': '{"process":1,"f":"write","value":1,"start":0,"end":5}\n',
  'client-2.jsonl': '{"process":2,"f":"read","value":1,"start":6,"end":9}\n',
};

const blocks = listManualPages().flatMap((page) => readCodeBlocks(page));
/** The files that the manual asks readers to save. */
const shown = blocks.flatMap(({ file, text }) => (file === undefined ? [] : [{ file, text }]));
let directory = '';

interface ShellResult {
  readonly code: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

function shell(script: string): Promise<ShellResult> {
  const entryPoint = path.join(ROOT, 'src/cli/gong.mjs');
  const noEngine = `unix://${directory}/no-engine.sock`;
  const env = { ...process.env, NODE: process.execPath, GONG: entryPoint, DOCKER_HOST: noEngine };
  return new Promise((resolve) => {
    execFile(
      'bash',
      ['-c', SHELL_PRELUDE + script],
      { cwd: directory, env },
      (error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
}

/** Returns the commands of a shell block, or the `run` steps of a workflow block. */
function extractCommands({ language, file, text }: CodeBlock): readonly string[] {
  if (file !== undefined || !['sh', 'yaml'].includes(language)) return [];
  const lines = text.replaceAll(/\\\n\s*/g, '').split('\n');
  return lines
    .map((line) => (language === 'yaml' ? (/^- run: (.*)/.exec(line)?.[1] ?? '') : line))
    .filter((line) => line !== '' && !line.startsWith('#'));
}

function exitOf(command: string): string {
  const isSearch = /gong sim .*--defect /.test(command);
  return /# exit (\d+)/.exec(command)?.[1] ?? (isSearch ? '1' : '0');
}

const PORTS = /\b7[01]0[12]\b/g;

async function run(commands: readonly string[]): Promise<ShellResult> {
  const lines = commands.map((command, i) => `${command}\nended ${exitOf(command)} ${i + 1}`);
  await using claimed = await claimPorts(4);
  const script = lines
    .join('\n')
    .replaceAll('node_modules/gong/docs/', 'docs/')
    .replaceAll('/tmp/', `${directory}/`)
    .replaceAll(PORTS, (port) =>
      String(claimed.ports[['7001', '7002', '7101', '7102'].indexOf(port)]),
    );
  return await shell(script);
}

/** Masks the timestamps in the names of run directories. */
const withoutTime = (text: string): string => text.replaceAll(/\d{8}T\d{6}Z/g, 'TIME');

beforeAll(async () => {
  directory = realpathSync(mkdtempSync(path.join(tmpdir(), 'gong-manual-')));
  // Some commands must run in a clone of the repository.
  for (const name of ['docs', 'node_modules', 'package.json', 'src']) {
    symlinkSync(path.join(ROOT, name), path.join(directory, name));
  }
  // A dry run performs the handshake of a driver or of a Maelstrom node.
  for (const [name, file] of Object.entries({ driver: 'driver.mjs', node: 'flood.mjs' }))
    writeFileSync(path.join(directory, name), `#!/bin/sh\nexec ${commandOf(file)}\n`, {
      mode: 0o755,
    });
  // This run creates `results/latest` with faults to replay. Its sanity checks need not pass.
  const firstRun = await shell(
    '"$NODE" "$GONG" run --nodes 3 --duration 5s --nemesis kill:one --nemesis-interval 2s',
  );
  expect([0, 5], firstRun.stderr).toContain(firstRun.code);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function writeInputFiles(): void {
  const brought = Object.entries(INPUT_FILES).map(([file, text]) => ({ file, text }));
  for (const { file: name, text } of [...brought, ...shown]) {
    writeFileSync(path.join(directory, name), text);
    if (name.endsWith('.sh')) chmodSync(path.join(directory, name), 0o755);
  }
}

/** Returns the commands of a page that fail, and the documented output that they do not print. */
async function checkPage(page: string): Promise<readonly string[]> {
  writeInputFiles();
  const problems: string[] = [];
  let printed: string | undefined;
  for (const block of readCodeBlocks(page)) {
    const location = `${page}:${block.line}`;
    if (block.language === 'text' && block.isNext && printed !== undefined) {
      const output = printed;
      const lines = withoutTime(block.text).trimEnd().split('\n');
      const never = lines.filter((line) => !output.includes(line));
      problems.push(...never.map((line) => `${location} was not printed: ${line}`));
    }
    const commands = extractCommands(block);
    if (commands.length === 0) continue;
    const { code, stdout, stderr } = await run(commands);
    if (code !== 0) problems.push(`${location} exited with ${String(code)}: ${stderr}`);
    // A dry run does not print the output of a real run.
    const isPlanned = commands.some((command) =>
      /gong (run|test|hunt|nightly|compare|bench|stale --target)\b/.test(command),
    );
    printed = isPlanned ? undefined : withoutTime(stdout);
  }
  return problems;
}

// The scenario `tutorial` performs that page in full.
test.each(listManualPages().filter((page) => page !== TUTORIAL_PAGE))(
  'every command in %s works and prints the documented output',
  async (page) => {
    expect(await checkPage(page)).toEqual([]);
  },
);

test('no two manual pages show different files with the same name', () => {
  expect(new Set(shown.map(({ file }) => file)).size).toBe(shown.length);
});

/** Maps each TypeScript example in the manual to its type-checked copy. */
const COMPILED = {
  'my-target.ts': 'src/targets/testdata/my-target.ts',
  'store.ts': 'src/targets/testdata/store.ts',
  'my-cluster.ts': 'src/targets/testdata/my-cluster.ts',
  'my-container.ts': 'src/targets/testdata/my-container.ts',
  'my-redis.ts': 'src/targets/testdata/my-redis.ts',
  'gong.config.ts': 'src/dev/acceptance/testdata/user-project/gong.config.ts',
  'bank-account.ts': 'checker/models/examples/bank-account.ts',
  'stale-read.ts': 'checker/testing/examples/stale-read.ts',
  'lost-update.ts': 'checker/testing/examples/lost-update.ts',
  'check-account.ts': 'checker/testing/examples/check-account.ts',
  'gong-target.ts': 'docs/examples/tickets/gong-target.ts',
  'gong-workload.ts': 'docs/examples/tickets/gong-workload.ts',
  'step-down.ts': 'docs/examples/booking/step-down.ts',
  'booking.test.ts': 'docs/examples/booking/booking.test.ts',
};

test('every TypeScript example in the manual matches a type-checked file', () => {
  const examples = blocks.filter(({ language }) => language === 'ts');
  expect(new Set(examples.map(({ file }) => file))).toEqual(new Set(Object.keys(COMPILED)));
  for (const [name, file] of Object.entries(COMPILED)) {
    const text = readFileSync(path.join(ROOT, file), 'utf8')
      .replace("'../../index.ts'", "'gong/checker'")
      .replace("'../../models/examples/", "'./");
    expect(readNamedCodeBlock(name), file).toBe(text);
  }
});

test('the service of the tutorial matches its example file', () => {
  const example = readFileSync(path.join(ROOT, 'docs/examples/tickets/service.mjs'), 'utf8');
  expect(readNamedCodeBlock('service.mjs')).toBe(example);
});

test('the example target file has at most 60 lines', () => {
  expect(readNamedCodeBlock('my-target.ts').trimEnd().split('\n').length).toBeLessThanOrEqual(60);
});

test('the checker examples print the documented output', async () => {
  const output = vi.spyOn(console, 'log').mockImplementation(() => {});
  await import('../../checker/testing/examples/stale-read.ts');
  await import('../../checker/testing/examples/check-account.ts');
  await import('../../checker/testing/examples/lost-update.ts');
  expect(output.mock.calls).toEqual([
    [false, expect.stringMatching(/\b1\b.*\b2\b/)],
    [[]],
    [false, 'lost-update'],
  ]);
});

test('every JSON example in the manual parses', () => {
  const examples = blocks.filter(({ language }) => /^jsonl?$/.test(language));
  expect(examples.length).toBeGreaterThan(2);
  for (const { text } of examples) expect(() => JSON.parse(text)).not.toThrow();
});
