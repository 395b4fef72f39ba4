import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FLAWED_TARGET_PATH, ScratchProject } from '../dev/testing/scratch-project.ts';
import { assertPassed, check, run } from './index.ts';

const STALE_READ = [
  { type: 'invoke', process: 0, f: 'write', value: 1 },
  { type: 'ok', process: 0, f: 'write', value: 1 },
  { type: 'invoke', process: 1, f: 'read', value: null },
  { type: 'ok', process: 1, f: 'read', value: null },
];
const STORE = { target: FLAWED_TARGET_PATH, nodes: 1, workload: 'rw-register' };

test('a violation is a result, which assertPassed explains', async () => {
  using project = new ScratchProject();
  const file = project.write(
    '-h.jsonl',
    STALE_READ.map((one) => `${JSON.stringify(one)}\n`).join(''),
  );
  const checked = await check(file, { model: 'register' });
  expect(checked).toMatchObject({ exit: 1, valid: false, schema: 1 });
  expect(() => assertPassed(checked)).toThrow(/exited with 1[^]*read/);

  const options = { ...STORE, duration: '2s', resultsDir: project.root };
  const ran = await run({ ...options, defect: 'client-reads-old-values' });
  expect(() => assertPassed(ran)).toThrow(
    /violation[^]*NOT LINEARIZABLE[^]*page: \/.*report\.html/,
  );
});

test('a usage error rejects with its code', async () => {
  await expect(run({ duration: 'long' })).rejects.toMatchObject({ code: 'GONG-E062', exit: 64 });
  await expect(check('absent.jsonl')).rejects.toMatchObject({ code: 'GONG-E101' });
  await expect(run({ target: {} as string })).rejects.toThrow('module paths');
  expect(() => assertPassed(Promise.resolve() as never)).toThrow('awaited result');
});

test('a signal ends a run with a partial result', async () => {
  using project = new ScratchProject();
  const stop = new AbortController();
  const result = await run({
    ...STORE,
    duration: '10m',
    resultsDir: project.root,
    signal: stop.signal,
    onEvent: ({ line }) => void (line.includes('ok/s') && stop.abort()),
  });
  expect(result).toMatchObject({ exit: 130, interrupted: true });
  expect(existsSync(`${result.directory}/verdict.json`)).toBe(true);
});
