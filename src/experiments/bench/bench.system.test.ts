import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type PlantedStoreBugs, startSmallStore } from '../../targets/testing/small-store.ts';
import { runProgram } from '../../cli/program.ts';

// The timeout is generous, so that a busy machine does not fail the tests.
vi.setConfig({ testTimeout: 300_000 });

const TARGET = path.resolve(import.meta.dirname, '../../targets/testdata/my-target.ts');
const FLAWED_TARGET = path.resolve(import.meta.dirname, '../../dev/testing/flawed-target.ts');

/** Runs a command in this process. */
async function gong(...args: readonly string[]) {
  let stdout = '';
  const out = vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    stdout += String(text);
    return true;
  });
  const quiet = vi.spyOn(process.stderr, 'write').mockImplementation(() => true);
  try {
    return { exit: await runProgram(args), stdout };
  } finally {
    out.mockRestore();
    quiet.mockRestore();
  }
}

async function bench(planted: PlantedStoreBugs, ...flags: readonly string[]) {
  const results = mkdtempSync(path.join(tmpdir(), 'gong-bench-'));
  onTestFinished(() => rmSync(results, { recursive: true, force: true }));
  await using store = await startSmallStore(0, planted);
  const system = ['--target', TARGET, '--endpoints', store.url, '--results-dir', results];
  const load = ['--keys', '10', '--connections', '2', '--duration', '1s'];
  return { ...(await gong('bench', ...system, ...load, ...flags)), results };
}

test('gong bench measures a custom target, and ls, report and check accept its results', async () => {
  const { exit, stdout, results } = await bench({}, '--operations', 'write,cas');
  expect(stdout).toMatch(/^operation .*\nwrite +2 .*\ncas +2 /);
  expect(stdout).toContain('verdict  linearizable');
  expect(exit).toBe(0);
  const latest = path.join(results, 'latest');
  const written = (name: string): string => readFileSync(path.join(latest, name), 'utf8');
  expect(JSON.parse(written('bench.json'))).toMatchObject({
    exit: 0,
    verdict: { valid: true },
    figures: [{ operation: 'write', connections: 2, errors: 0 }, { operation: 'cas' }],
  });
  expect(written('bench.csv').split('\n')).toHaveLength(4);

  const listed = await gong('ls', '--results-dir', results, '--json');
  const { figures } = JSON.parse(written('bench.json'));
  const okPerSecond = Math.max(figures[0].perSecond, figures[1].perSecond);
  expect(JSON.parse(listed.stdout).runs).toMatchObject([
    { workload: 'bench-canaries', exit: 0, okPerSecond },
  ]);
  const headline = `${okPerSecond.toFixed(0)} operations/s at p99 `;
  expect(written('summary.md')).toContain(`# Gong: ${headline}`);
  expect(written('bench.html')).toContain(headline);
  expect(written('histograms/cas-connections-2.hgrm')).toMatch(
    new RegExp(`Total count += +${figures[1].succeeded}]`),
  );
  expect(await gong('report', latest)).toMatchObject({ exit: 0 });
  expect(await gong('check', latest)).toMatchObject({ exit: 0 });
});

test('a broken threshold exits 3 after all repetitions, and gong compare reads the result', async () => {
  const gate = ['--threshold', 'p99(ycsb-f) < 1ns', '--threshold', 'errors < 50%'];
  const load = ['--operations', 'ycsb-f', '--repeat', '2', '--commit', 'abc123'];
  const { exit, stdout, results } = await bench({}, ...load, ...gate);
  expect(stdout).toMatch(/^threshold +p99\(ycsb-f\) < 1ns: .*BROKEN\nthreshold .* passed$/m);
  expect(exit).toBe(3);
  const latest = path.join(results, 'latest');
  const written = (name: string): string => readFileSync(path.join(latest, name), 'utf8');
  expect(JSON.parse(written('bench.json'))).toMatchObject({
    commit: 'abc123',
    figures: [{ repetition: 1, latencyByType: { 'read-modify-write': {} } }, { repetition: 2 }],
    summary: [{ name: 'ycsb-f, connections 2', repetitions: 2 }],
  });
  expect(written('junit.xml')).toMatch(/<failure [^>]*threshold/);
  expect(JSON.parse(written('repetitions/1/verdict.json')).valid).toBe(true);
  expect(JSON.parse((await gong('ls', '--results-dir', results, '--json')).stdout).total).toBe(1);
  const directories = [path.join(latest, 'repetitions/1'), latest];
  const compared = await gong('compare', ...directories, '--json', '--results-dir', results);
  const page = path.join(JSON.parse(compared.stdout).directory, 'comparison.html');
  expect(readFileSync(page, 'utf8')).toContain('throughput (ycsb-f, connections 2)');
  expect(JSON.parse(compared.stdout)).toMatchObject({
    exit: 2,
    primary: { metric: 'rate: ycsb-f, connections 2', answer: 'cannot tell' },
    variants: [{ runs: 1 }, { runs: 2 }],
    reasons: [{ exit: 2 }],
  });
});

test('a high error rate fails the bench-error-rate gate in every report', async () => {
  const results = mkdtempSync(path.join(tmpdir(), 'gong-bench-'));
  onTestFinished(() => rmSync(results, { recursive: true, force: true }));
  const system = ['--target', FLAWED_TARGET, '--nodes', '1', '--set', 'refuseTenths=5'];
  const load = ['--keys', '10', '--operations', 'write', '--rate', '100/s', '--duration', '1s'];
  const { exit, stdout } = await gong(
    'bench',
    ...system,
    ...load,
    '--json',
    '--results-dir',
    results,
  );
  expect(exit).toBe(5);
  const { figures, canaries } = JSON.parse(stdout);
  expect(figures[0].errorKinds[0]).toMatchObject({ outcome: 'failed', kind: 'overloaded' });
  expect(canaries.failed).toBeGreaterThan(0);
  for (const name of ['bench.json', 'junit.xml', 'summary.md']) {
    expect(readFileSync(path.join(results, 'latest', name), 'utf8')).toContain('bench-error-rate');
  }
});

test('gong bench reports NO RESULT for a store that loses writes', async () => {
  const { exit, stdout } = await bench({ loseEvery: 5 }, '--operations', 'read');
  expect(stdout).toMatch(/^NO RESULT .*\noperation /);
  expect(stdout).toContain('NOT LINEARIZABLE');
  expect(exit).toBe(1);
});
