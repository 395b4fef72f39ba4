import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import type { ReadModeResult } from '../../experiments/stale/read-modes.ts';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

const GONG_BIN = path.join(import.meta.dirname, '../gong.mjs');
/** `gong stale` writes its pages below the working directory. */
const cwd = mkdtempSync(path.join(tmpdir(), 'gong-stale-'));
afterAll(() => rmSync(cwd, { recursive: true }));

function gong(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [GONG_BIN, ...args], {
    cwd,
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

/** Writes a temporary history file that is removed on disposal. */
function writeTempHistory(name: string, text: string): Disposable & { readonly file: string } {
  const directory = mkdtempSync(path.join(tmpdir(), 'gong-stale-'));
  const file = path.join(directory, name);
  writeFileSync(file, text);
  return { file, [Symbol.dispose]: () => rmSync(directory, { recursive: true }) };
}

test('gong stale reports the staleness of a run, writes stale.csv and exits with 0', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const { status, stdout } = gong('stale', run.paths.root);
  expect(stdout).toContain('1 of 1 read');
  expect(stdout).toContain('1.90 s');
  expect(status).toBe(0);
  expect(readFileSync(run.paths.staleCsv, 'utf8').split('\n')[1]).toMatch(/^6,stale,/);
});

test('gong stale --json prints one document and exits with 3 if a threshold fails', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const limit = ['--threshold', 'staleness(max) < 200ms', '--threshold', 'staleness(p50) < 2s'];
  const { status, stdout } = gong('stale', '--json', run.paths.root, ...limit);
  expect(status).toBe(3);
  expect(JSON.parse(stdout)).toMatchObject({
    schema: 1,
    file: run.paths.root,
    rows: [{ node: null, reads: 1, stale: 1, maxNs: 1.9e9 }, { node: 'n1' }],
    delta: { value: 1.9e9, isExact: true },
    k: { value: 2, isExact: true },
    stale: { total: 1, worst: [{ line: 6, lateNs: 1.9e9, node: 'n1', value: 1 }] },
    thresholds: [{ kept: false }, { kept: true }],
  });
});

test('gong stale reads EDN histories and reports never-written values as corrupt', () => {
  const operations = [
    [':write', 1, ':write', 1],
    [':read', 'nil', ':read', 7],
  ].flatMap(([f, input, , output], process) => [
    `{:process ${process}, :type :invoke, :f ${f}, :value ${input}}`,
    `{:process ${process}, :type :ok, :f ${f}, :value ${output}}`,
  ]);
  using history = writeTempHistory('history.edn', `${operations.join('\n')}\n`);
  const { status, stdout } = gong('stale', history.file, '--csv', `${history.file}.csv`);
  expect(stdout).toContain('CORRUPT: 1 read');
  expect(status).toBe(0);
  expect(readFileSync(`${history.file}.csv`, 'utf8')).toMatch(/^3,never-written,/m);
  expect(gong('stale', history.file, '--threshold', 'staleness(max) < 1h').status).toBe(3);
});

test('gong stale exits with 64 for a queue history and with 5 if all written values repeat', () => {
  const testdata = path.join(import.meta.dirname, '../../../checker/testdata');
  const queue = gong('stale', path.join(testdata, 'queue-valid.jsonl'));
  expect(queue.stderr).toMatch(/GONG-E290 .*\n {2}why .*model queue/);
  expect(queue.status).toBe(64);
  const line = (type: string, f: string, value: string, index: number): string =>
    `{"index":${index},"time":${index},"type":"${type}","process":0,"f":"${f}","value":${value}}\n`;
  const writes = [0, 2].map(
    (at) => line('invoke', 'write', '1', at) + line('ok', 'write', '1', at + 1),
  );
  const read = line('invoke', 'read', 'null', 4) + line('ok', 'read', '1', 5);
  using repeated = writeTempHistory('history.jsonl', writes.join('') + read);
  const { status, stdout } = gong('stale', repeated.file);
  expect(stdout).toContain('1 read not measured');
  expect(status).toBe(5);
});

test.each([
  [['stale'], 'GONG-E291'],
  [['stale', 'history.jsonl', '--read-modes', 'all'], 'GONG-E291'],
  [['stale', '--read-modes', 'psychic'], 'GONG-E063'],
  [['stale', '--read-modes', 'all', '--workload', 'queue'], 'GONG-E290'],
  [['stale', '--read-modes', 'all', '--threshold', 'staleness(max) < 1s'], 'GONG-E293'],
  [['stale', 'history.jsonl', '--threshold', 'p99(read) < 5ms'], 'GONG-E171'],
  [['run', '--workload', 'queue', '--threshold', 'staleness(max) < 1s'], 'GONG-E175'],
  [['run', '--workload', 'queue', '--threshold', 'versions(max) < 2'], 'GONG-E175'],
])('gong %j fails with %s before any node starts', async (args, code) => {
  const {
    exit: status,
    stdout,
    stderr,
  } = await runWithCapturedOutput(args, () => Promise.reject(new Error('no run may start')));
  expect(stderr).toContain(code);
  expect({ status, stdout }).toEqual({ status: 64, stdout: '' });
});

test('gong stale --read-modes runs each mode with the same seed and prints one JSON document', () => {
  using scratch = writeTempHistory('empty', '');
  const results = path.dirname(scratch.file);
  const load = ['--nodes', '3', '--duration', '3s', '--seed', '7', '--results-dir', results];
  const modes = ['--read-modes', 'linearizable,stale'];
  const { stdout, stderr } = gong('stale', ...modes, ...load, '--json');
  const document = JSON.parse(stdout) as { readonly readModes: readonly ReadModeResult[] };
  const { readModes } = document;
  expect(
    readModes.map(({ readMode }) => readMode),
    stderr,
  ).toEqual(['linearizable', 'stale']);
  expect(readModes[0], stderr).toMatchObject({ stale: 0, staleMaxNs: 0 });
  for (const { directory, reads } of readModes) {
    expect(reads).toBeGreaterThan(0);
    const manifest = path.join(directory ?? '', 'manifest.json');
    expect(existsSync(manifest)).toBe(true);
    expect(readFileSync(manifest, 'utf8')).toContain('"seed": "7"');
  }
});
