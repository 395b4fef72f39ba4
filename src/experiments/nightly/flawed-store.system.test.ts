import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { FLAWED_TARGET_PATH, ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { NightlyResult } from './result.ts';

const GONG = path.join(import.meta.dirname, '../../cli/gong.mjs');
const TIMEOUT_MS = 300_000;
/** An entry without kinds excuses every violation except a value that was never written. */
const KNOWN = {
  target: 'flawed-target',
  workload: 'rw-register',
  check: 'linearizable',
  reason: 'a cache serves reads',
  expires: '2999-01-01',
};

/** Runs a suite against the flawed store and interrupts it after the given number of runs. */
async function runSuite(
  project: ScratchProject,
  suite: { readonly settings: readonly object[]; readonly known: readonly object[] },
  runs: number,
): Promise<NightlyResult & { readonly log: readonly string[] }> {
  const nightly = {
    targets: [{ target: FLAWED_TARGET_PATH, name: 'store' }],
    workloads: ['rw-register'],
    nemeses: ['none'],
    settings: suite.settings,
    options: { nodes: 1, duration: '3s', operationTimeout: '30s', expect: 'known.json' },
  };
  project.writeJson('known.json', suite.known);
  project.writeJson('gong.config.json', { suites: { nightly } });
  const env = { ...process.env, GITHUB_STEP_SUMMARY: 'job.md' };
  const child = spawn(process.execPath, [GONG, 'nightly', '--json'], { cwd: project.root, env });
  let done = 0;
  const log: string[] = [];
  createInterface({ input: child.stderr }).on('line', (line) => {
    log.push(line);
    if (line.startsWith('  exit ') && ++done === runs) child.kill('SIGINT');
  });
  const [stdout] = await Promise.all([text(child.stdout), once(child, 'close')]);
  const night = JSON.parse(stdout) as NightlyResult;
  expect(project.read('job.md')).toBe(project.read(`results/nights/${night.night}/summary.md`));
  return { ...night, log };
}

test.concurrent(
  'with --expect, a nightly run counts excused violations, keeps their history and finds other kinds',
  async () => {
    using project = new ScratchProject();
    const settings = [{ staleEvery: 3 }, { inventEvery: 3 }];
    // The runs are a search, its self-test, and the second search.
    const night = await runSuite(project, { settings, known: [KNOWN] }, 3);
    const invents = 'store rw-register none inventEvery=3';
    expect(night).toMatchObject({
      exit: 1,
      problems: [],
      findings: [{ name: 'store: not linearizable (rw-register, value-never-written)' }],
      excused: [{ subject: 'store rw-register none staleEvery=3' }],
      programs: [{ target: 'store' }],
    });
    expect(night.reasons[0]).toMatchObject({ exit: 1, subject: invents });
    expect(night.log.join('\n')).toMatch(/^ {2}violation found.*an excuse may cover$/m);
    const history = path.resolve(project.root, night.excused[0]?.directory ?? '', 'history.jsonl');
    expect(existsSync(history)).toBe(true);
  },
  TIMEOUT_MS,
);

test.concurrent(
  'a crash is named by its fatal line, not by the last line of the runtime',
  async () => {
    using project = new ScratchProject();
    const settings = [{ crash: 'index 7 out of range' }];
    expect(await runSuite(project, { settings, known: [] }, 1)).toMatchObject({
      exit: 6,
      findings: [{ name: 'store: a node crashed: Error: index # out of range' }],
    });
  },
  TIMEOUT_MS,
);
