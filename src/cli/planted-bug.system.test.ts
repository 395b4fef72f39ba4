import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 180_000 });

const ENTRY_POINT = path.resolve(import.meta.dirname, 'gong.mjs');
const NAME = 'forwarded-twice';
const MARK = /planted[ _-]bug|plantedBug/i;

function gong(...args: readonly string[]) {
  return spawnSync(process.execPath, [ENTRY_POINT, ...args], { encoding: 'utf8' });
}

/** Returns the contents of all files in a directory, by relative path. */
function filesIn(directory: string): ReadonlyMap<string, string> {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return new Map(
    files.map(({ parentPath, name }) => {
      const file = path.join(parentPath, name);
      return [path.relative(directory, file), readFileSync(file, 'utf8')];
    }),
  );
}

test('every file of a planted-bug run is marked, and report, check and ls accept the run', () => {
  const results = mkdtempSync(path.join(tmpdir(), 'gong-planted-'));
  onTestFinished(() => rmSync(results, { recursive: true, force: true }));
  const run = gong('run', '--defect', NAME, '--results-dir', results);
  expect(run.stderr).toMatch(/^\*+\n\*\*\* PLANTED BUG forwarded-twice/);
  expect(run.stdout).toMatch(/^PLANTED BUG forwarded-twice.*[^]*NOT LINEARIZABLE/);
  expect(run.status, run.stderr).toBe(1);

  const latest = path.join(results, 'latest');
  const unmarked = (): readonly string[] =>
    [...filesIn(latest)].flatMap(([file, text]) =>
      MARK.test(text) && text.includes(NAME) ? [] : [file],
    );
  expect(unmarked()).toEqual([]);
  const files = [...filesIn(latest).keys()];
  expect(files).toEqual(
    expect.arrayContaining(['history.jsonl', 'verdict.json', 'logs/n1.log', 'failure/explain.md']),
  );

  const report = gong('report', latest);
  expect(report).toMatchObject({ status: 0, stdout: expect.stringMatching(/^PLANTED BUG/) });
  expect(unmarked()).toEqual([]);
  const check = gong('check', latest);
  expect(check).toMatchObject({ status: 1, stderr: expect.stringContaining('PLANTED BUG') });
  const part = files.filter((file) => /^failure\/.*\.jsonl$/.test(file));
  for (const file of part) expect(gong('check', path.join(latest, file)).status, file).toBe(1);
  expect(gong('ls', '--results-dir', results).stdout).toMatch(/planted bug.*\nforwarded-twice/);
});
