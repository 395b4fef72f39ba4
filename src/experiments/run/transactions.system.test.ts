import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { githubAnnotations, readRunRecord } from '../../report/index.ts';
import { junitXml } from '../../report/junit.ts';
import { summaryMarkdown } from '../../report/summary.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';

const GONG_BIN = join(import.meta.dirname, '../../cli/gong.mjs');
const cwd = mkdtempSync(join(tmpdir(), 'gong-transactions-'));
const RUN = join(cwd, 'results/latest');
let ran: CommandResult;

type CommandResult = readonly [code: unknown, stdout: string];

function gong(...args: readonly string[]): Promise<CommandResult> {
  return new Promise((resolve) => {
    execFile(process.execPath, [GONG_BIN, ...args], { cwd }, (error, stdout) =>
      resolve([error?.code ?? 0, stdout]),
    );
  });
}

// The run stops at the first write skew, so the long duration only matters on a slow machine.
beforeAll(async () => {
  ran = await gong('run', '--defect', 'txn-g2-item', '--duration', '4m');
}, 300_000);
afterAll(() => rmSync(cwd, { recursive: true }));

test('a run stops when it violates its isolation level, and every report names the anomaly', async () => {
  const [code, stdout] = ran;
  expect(code).toBe(1);
  expect(stdout).toContain('first violation');
  expect(stdout).toContain('ISOLATION BROKEN  serializable');
  const files = ['verdict.json', 'junit.xml', 'summary.md', 'failure/explain.md', 'report.html'];
  for (const text of [stdout, ...files.map((file) => readFileSync(join(RUN, file), 'utf8'))]) {
    expect(text).toContain('G2-item');
    expect(text).toContain('strong-snapshot-isolation');
    expect(text).toMatch(/line \d+, process \d+/);
  }
  expect(githubAnnotations(await readRunRecord(RUN))[0]).toContain('G2-item');
  expect((await gong('ls'))[1]).toContain('NOT serializable');
});

test('reports name an anomaly that the checked level allows, and do not claim linearizability', async () => {
  const [code, stdout] = await gong('check', RUN, '--isolation', 'snapshot-isolation', '--json');
  expect(code).toBe(0);
  const verdict: JudgeVerdict = JSON.parse(stdout);
  const record = { ...(await readRunRecord(RUN)), verdict };
  for (const text of [junitXml(record), summaryMarkdown(record)]) {
    expect(text).toContain('G2-item');
    expect(text).toContain('snapshot-isolation allows');
    expect(text).not.toMatch(/linearizab|<failure/i);
  }
});

test('gong check uses the isolation level of the run, and --expect excuses the violation', async () => {
  const entry = { target: 'planted-store', workload: 'write-skew', check: 'linearizable' };
  writeFileSync(
    join(cwd, 'known.json'),
    JSON.stringify([{ ...entry, reason: 'planted', expires: '2999-01-01' }]),
  );
  const [code, stdout] = await gong('check', RUN, '--expect', 'known.json');
  expect(stdout).toContain('ISOLATION BROKEN  serializable');
  expect(code).toBe(0);
});
