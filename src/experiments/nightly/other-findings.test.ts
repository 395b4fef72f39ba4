import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import type { RunJson } from '../../report/json.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { readRunLogFields } from './run-facts.ts';
import { startOrResumeNightly } from './run-nightly.ts';
import { recordEvents } from '../../dev/testing/events.ts';

test('a violation in the repeats of a crash is a finding of its own, and decides the exit code', async () => {
  using project = new ScratchProject();
  using crashed = await createSampleRunDirectory({ outcome: { exit: 6 } });
  using stale = await createSampleRunDirectory({ isStale: true });
  const combinations = [{ id: 'a', target: 'store', options: { workload: 'kv', duration: '1s' } }];
  const { folder, result } = await startOrResumeNightly(
    {
      suite: { name: 's', file: undefined, budgetNs: 400e9, combinations, skipped: [] },
      shard: { index: 1, count: 1 },
      resultsDir: project.root,
      seed: undefined,
      retentionMs: Infinity,
      versionOf: () => 'v',
      runJob: async (job) => {
        const [exit, { paths }] = job.purpose === 'search' ? [6, crashed] : [1, stale];
        const run = { exit, result: { directory: paths.root } as RunJson, errors: [], seconds: 10 };
        return { facts: await readRunLogFields(job, run), seconds: 10 };
      },
    },
    recordEvents(),
  );
  const name = 'store: not linearizable (kv, stale-or-lost)';
  expect(result).toMatchObject({
    exit: 1,
    findings: [
      { name: 'store: a node crashed', again: { runs: 0, failed: 0, otherFindings: 8 } },
      { name, again: { runs: 3, failed: 3, how: 'without faults' } },
    ],
  });
  expect(result.findings[1]?.runs[0]?.directory).toBe(stale.paths.root);
  const read = (file: string): string => readFileSync(path.join(folder, file), 'utf8');
  for (const file of ['summary.md', 'junit.xml', 'index.html']) expect(read(file)).toContain(name);
  expect(read('summary.md')).toContain('is undecided, because 8 runs had another finding');
});
