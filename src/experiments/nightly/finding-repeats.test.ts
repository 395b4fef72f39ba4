import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { LoggedRun } from './log.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { ReproductionPlanner } from './finding-repeats.ts';

const FINDING = 'raft: not linearizable';

test('a violation that needs its fault is reproduced by a schedule that targets whichever node leads', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const folder = mkdtempSync(path.join(tmpdir(), 'gong-repeats-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const base = { type: 'run', night: 'n', cell: 'c', seed: '7', at: '', seconds: 1 } as const;
  const search = { ...base, purpose: 'search', exit: 1, version: 'v', finding: FINDING } as const;
  const runs: LoggedRun[] = [{ ...search, directory: run.paths.root }];
  const options = { target: 'raft', nemesis: 'partition:leader-minority', duration: '10m' };
  const repeats = new ReproductionPlanner({
    combinations: [{ id: 'c', target: 'raft', options }],
    folder,
    runs: () => runs,
  });
  /** Returns a line as earlier versions logged it. */
  const again = (attempt: string, exit: number): LoggedRun => {
    return { ...search, purpose: 'repeat', attempt, exit };
  };

  const simple = await repeats.nextReproduction(FINDING, true);
  // The violation came within seconds, so the attempt without faults is short.
  const duration = expect.stringMatching(/^\d\ds$/);
  expect(simple?.options).toEqual({ target: 'raft', seed: '7', nemesis: 'none', duration });
  for (let i = 0; i < 8; i++) runs.push(again('without faults', 0));
  const whole = await repeats.nextReproduction(FINDING, true);
  expect(whole).toMatchObject({ marks: { faultSubset: [1] }, options: { duration: '10m' } });
  const file = whole?.options.schedule ?? '';
  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
    schema: 1,
    faults: [{ kind: 'partition', shape: 'leader-minority', atNs: 1e9, durationNs: 6e9 }],
  });
  runs.push(again('with fault 1 of its 1', 6));
  for (let i = 0; i < 3; i++) runs.push(again('with all of its faults', 1));
  expect(await repeats.nextReproduction(FINDING, true)).toBeUndefined();
  expect(await repeats.bestReproduction(FINDING)).toMatchObject({
    runs: 3,
    failed: 3,
    otherFindings: 1,
  });
});

test('a finding whose run directory was deleted cannot be reproduced', async () => {
  const base = { night: 'n', cell: 'c', seed: '7', at: '', seconds: 1, exit: 1, version: 'v' };
  const directory = path.join(tmpdir(), 'gong-no-such-run');
  const run: LoggedRun = { ...base, type: 'run', purpose: 'search', finding: FINDING, directory };
  const combinations = [{ id: 'c', target: 'raft', options: { target: 'raft' } }];
  const repeats = new ReproductionPlanner({ combinations, folder: tmpdir(), runs: () => [run] });
  expect(await repeats.nextReproduction(FINDING, true)).toBeUndefined();
  expect(await repeats.bestReproduction(FINDING)).toBeUndefined();
});
