import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type IJob, Job } from 'kubernetes-models/batch/v1/Job';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { ensureImage } from '../../clusters/docker/images/index.ts';
import { requireLocalDockerEngine, hasEngine } from '../../dev/testing/local-engine.ts';
import { runInContainer } from '../../clusters/docker/testing/run-in-container.ts';
import { readSuite } from './suite.ts';

const ROOT = path.resolve(import.meta.dirname, '../../..');
const MANIFEST = readJob('kubernetes-job.yaml');
const BENCH_MANIFEST = readJob('kubernetes-bench-job.yaml');

/** In each file, the Job follows its volume claim. */
function readJob(name: string): string {
  return readFileSync(path.join(ROOT, 'docs/examples', name), 'utf8').split('\n---\n')[1] ?? '';
}

/** Returns the schema violations and unknown fields that Kubernetes would reject. */
function validateJob(manifest: string): readonly string[] {
  const unread = new Set<string>();
  try {
    // A Job instance would copy the manifest, which would hide which fields are read.
    Job.prototype.validate.call(watch(parse(manifest) as IJob, 'job', unread));
  } catch (error) {
    return [String(error)];
  }
  return [...unread].map((field) => `unknown field ${field}`);
}

/**
 * Tracks the fields that are never read. The validator ignores unknown fields but reads all known
 * ones.
 */
function watch<T extends object>(value: T, fieldPath: string, unread: Set<string>): T {
  const parts = new Map(
    Object.entries(value).map(([name, part]: [string, unknown]) => {
      const field = `${fieldPath}.${name}`;
      if (!Array.isArray(value)) unread.add(field);
      const isObject = typeof part === 'object' && part !== null;
      return [name, isObject ? watch(part, field, unread) : part];
    }),
  );
  return new Proxy(value, {
    get(target, name) {
      unread.delete(`${fieldPath}.${String(name)}`);
      return parts.get(String(name)) ?? Reflect.get(target, name);
    },
  });
}

test('the Kubernetes Jobs in the manual match the Job schema', () => {
  expect([MANIFEST, BENCH_MANIFEST].flatMap(validateJob)).toEqual([]);
});

test('the last pod of the benchmark Job plans the last shard', () => {
  const start = Math.floor(Date.now() / 1000) + 180;
  const { spec } = parse(BENCH_MANIFEST.replaceAll('UNIX_TIME', String(start))) as IJob;
  const { command = [], env = [] } = spec?.template.spec?.containers[0] ?? {};
  const program = `"${process.execPath}" src/cli/gong.mjs`;
  const script = `${command[2]?.replace('node_modules/.bin/gong', program)} --dry-run`;
  const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
  const { stderr } = spawnSync('sh', ['-c', script], {
    cwd: ROOT,
    encoding: 'utf8',
    env: {
      ...process.env,
      ...variables,
      JOB_COMPLETION_INDEX: String((spec?.completions ?? 0) - 1),
    },
  });
  expect(stderr).toMatch(/shard +4 of 4/);
  expect(stderr).toContain(new Date(1000 * start).toISOString());
});

test.each([
  ['a misspelled field', 'completionMode:', 'completionsMode:', 'job.spec.completionsMode'],
  [
    'a command that is not a list',
    /command:[^]*?resources:/,
    'command: gong\n          resources:',
    'array',
  ],
])('the Kubernetes schema check rejects %s', (_name, right, wrong, expected) => {
  const problems = validateJob(MANIFEST.replace(right, wrong));
  expect(problems).toEqual([expect.stringContaining(expected)]);
});

describe.runIf(hasEngine)('the command of the Kubernetes Job', () => {
  test('gives the hunt to all four pods, and every other combination to exactly one', async () => {
    const { spec } = parse(MANIFEST) as IJob;
    const [, , script = ''] = spec?.template.spec?.containers[0]?.command ?? [];
    const app = mkdtempSync(path.join(tmpdir(), 'gong-job-'));
    onTestFinished(() => rmSync(app, { recursive: true }));
    const programs = path.join(app, 'node_modules/.bin');
    mkdirSync(programs, { recursive: true });
    const wrapper = '#!/bin/sh\nexec node /gong-sources/src/cli/gong.mjs "$@" --dry-run\n';
    writeFileSync(path.join(programs, 'gong'), wrapper);
    chmodSync(path.join(programs, 'gong'), 0o755);
    const engine = requireLocalDockerEngine();
    const { tag } = await ensureImage(engine, 'raft');
    const ran: string[] = [];
    for (let index = 0; index < (spec?.completions ?? 0); index++) {
      const command = `cd /app && export JOB_COMPLETION_INDEX=${index} && ${script}`;
      const binds = [`${ROOT}:/gong-sources:ro`, `${app}:/app:ro`];
      const printed = await runInContainer(engine, tag, command, { Binds: binds });
      ran.push(...printed.trimEnd().split('\n'));
    }
    const { combinations } = await readSuite(undefined, {});
    const expected = combinations.flatMap(({ id, hunt }) =>
      hunt ? Array.from({ length: 4 }, () => `also runs: ${id}`) : id,
    );
    expect(ran.toSorted()).toEqual(expected.toSorted());
  });
});
