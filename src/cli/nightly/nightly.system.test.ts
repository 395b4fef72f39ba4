import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { selectShard } from '../../experiments/nightly/combinations.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { findFirstNightlyRun } from '../../experiments/nightly/merge-shards.ts';
import type { NightlyResult } from '../../experiments/nightly/result.ts';
import { runNightlyCommand } from '../../experiments/nightly/nightly.ts';
import { readSuite } from '../../experiments/nightly/suite.ts';
import { recordEvents } from '../../dev/testing/events.ts';

test('a shard without combinations passes, because other shards run them all', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-nightly-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const config = path.join(folder, 'gong.config.json');
  const nightly = { targets: ['raft'], nemeses: ['none'], simulated: false };
  writeFileSync(config, JSON.stringify({ suites: { nightly } }));
  const flags = { config, shard: '2/2', resultsDir: path.join(folder, 'results') };
  expect((await runNightlyCommand(undefined, flags, recordEvents())).exit).toBe(EXIT.pass);
  expect(findFirstNightlyRun(flags.resultsDir), 'gong merge requires every shard').toBeDefined();
});

test("each of the four shards of this repository's nightly suite covers every fault", async () => {
  const config = path.resolve(import.meta.dirname, '../../../.github/nights.json');
  const { combinations, skipped } = await readSuite(undefined, { config });
  expect(skipped).toEqual([]);
  const faultsOf = (some: typeof combinations) =>
    new Set(some.map(({ options }) => options['nemesis']));
  for (const index of [1, 2, 3, 4]) {
    expect(faultsOf(selectShard(combinations, { index, count: 4 }))).toEqual(
      faultsOf(combinations),
    );
  }
});

/**
 * Returns the problems of a nightly run whose only target cannot start and prints a Gong error
 * code.
 */
function runBrokenTarget(
  exit: number,
  prepare: (folder: string) => void = () => {},
): readonly string[] {
  const cwd = mkdtempSync(path.join(tmpdir(), 'gong-nightly-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const target = `
    console.error('GONG-E041  printed by the target');
    export const target = {
      functions: ['read', 'write', 'cas'],
      promises: () => ({ consistency: 'linearizable', models: ['register', 'cas-register'] }),
      launch: () => ({ command: process.execPath, args: ['--eval', 'process.exit(3)'] }),
      probe: async () => undefined,
      connect: () => ({ invoke: async () => ({ type: 'fail', error: 'down' }) }),
    };`;
  writeFileSync(path.join(cwd, 'down.mjs'), target);
  const nightly = { targets: ['./down.mjs'], nemeses: ['none'], options: { nodes: 1 } };
  writeFileSync(path.join(cwd, 'gong.config.json'), JSON.stringify({ suites: { nightly } }));
  prepare(cwd);
  const args = [path.join(import.meta.dirname, '../gong.mjs'), 'nightly', '--json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect(status, stderr).toBe(exit);
  return (JSON.parse(stdout) as NightlyResult).problems;
}

test("an abandoned target is reported with the error of its run, not with the target's own output", () => {
  expect(runBrokenTarget(EXIT.usage)).toEqual([
    expect.stringMatching(/abandoned: GONG-E03\d {2}\S/),
  ]);
});

test('a nightly run stops when a run cannot create its directory', () => {
  const problems = runBrokenTarget(EXIT.infrastructure, (folder) => {
    mkdirSync(path.join(folder, 'results'));
    writeFileSync(path.join(folder, 'results/nightly'), 'a file in place of the directory');
  });
  expect(problems).toEqual([expect.stringMatching(/^the nightly run stopped early: .*results/)]);
});
