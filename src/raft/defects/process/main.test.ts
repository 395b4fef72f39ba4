import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { bundleProgram } from '../../../clusters/docker/images/bundle.ts';
import { freePort } from '../../node/testing/ports.ts';
import { DEFECTS } from '../index.ts';

// The timeout is generous so that a busy machine does not fail the test.
vi.setConfig({ testTimeout: 120_000 });

const PRODUCTION_MAIN = new URL('../../node/main.ts', import.meta.url);
const PLANTED_BUG_MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const NAME = 'vote-twice';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-published-'));
const settings = path.join(directory, 'settings.json');
const oneFile = path.join(directory, 'raft.mjs');
let text = '';
let node: readonly string[] = [];

beforeAll(async () => {
  writeFileSync(settings, `{"raft.defect": "${NAME}"}`);
  text = await bundleProgram(PRODUCTION_MAIN);
  writeFileSync(oneFile, text);
  const ports = [`--client-port=${await freePort()}`, `--peer-port=${await freePort()}`];
  node = ['--id=n1', `--data-dir=${path.join(directory, 'data')}`, '--stop-with-stdin', ...ports];
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Runs the program with an empty stdin, so a node that starts stops again at once. */
function run(program: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, ...variables };
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], {
    env,
    encoding: 'utf8',
    input: '',
  });
  return { status, output: stdout + stderr };
}

test('a node started with a planted bug announces the bug on its first output line', () => {
  const { status, output } = run(PLANTED_BUG_MAIN, [NAME, ...node]);
  expect(output).toMatch(/^\*\*\* PLANTED BUG vote-twice: .*\n.*serves clients/s);
  expect(status).toBe(0);
});

test('the planted-bug entry point exits with a usage error for a missing or unknown bug name', () => {
  for (const args of [node, ['vote-thrice', ...node]]) {
    const { status, output } = run(PLANTED_BUG_MAIN, args);
    expect(output).toMatch(/unknown planted bug .*vote-twice/);
    expect(status).toBe(64);
  }
});

const FORMS = ['run from source', 'bundled for container images'] as const;

test.each(FORMS)(
  'no flag, setting or variable enables a planted bug in the production node %s',
  (form) => {
    const program = form === FORMS[0] ? fileURLToPath(PRODUCTION_MAIN) : oneFile;
    const refused: readonly (readonly [
      words: readonly string[],
      variables: NodeJS.ProcessEnv,
      why: RegExp,
    ])[] = [
      [[`--defect=${NAME}`, ...node], {}, /Unknown option '--defect'/],
      [[NAME, ...node], {}, /Unexpected argument 'vote-twice'/],
      [[...node, `--set=raft.defect=${NAME}`], {}, /raft\.defect/],
      [[...node, `--config=${settings}`], {}, /raft\.defect/],
      [node, { GONG_RAFT_DEFECT: NAME }, /GONG_RAFT_DEFECT/],
    ];
    for (const [args, variables, why] of refused) {
      const { status, output } = run(program, args, variables);
      expect(output).toMatch(why);
      expect(status).toBe(64);
    }
    const { status, output } = run(program, node, { GONG_DEFECT: NAME, DEFECT: NAME });
    expect(output).toMatch(/serves clients/s);
    expect(output).not.toMatch(/planted/i);
    expect(status).toBe(0);
  },
);

test('the bundle for container images contains no planted bug', () => {
  expect(text).toContain('src/raft/core/rules.ts');
  expect(text).not.toContain('raft/defects');
  for (const name of DEFECTS.keys()) expect(text).not.toContain(name);
});
