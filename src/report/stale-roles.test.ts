import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readRunRecord } from './record.ts';
import { createSampleRunDirectory, SAMPLE_OUTCOME } from './testing/sample-run.ts';

test('a stale read between two probes has the same role in its diagnosis and in the measurement', async () => {
  using run = await createSampleRunDirectory({ isStale: true });
  const { read } = (await readRunRecord(run.paths.root)).verdict?.stale.worst ?? {};
  const probe = (role: string, time: number) => ({
    time,
    type: 'status',
    node: 'n1',
    role,
    term: 2,
  });
  const events = [
    probe('follower', (read?.invokeTime ?? 0) - 1),
    probe('candidate', (read?.returnTime ?? 0) + 1),
    { ...SAMPLE_OUTCOME, time: 9e9, type: 'outcome' },
  ];
  writeFileSync(run.paths.cluster, events.map((one) => `${JSON.stringify(one)}\n`).join(''));
  const { outcome, reads } = await readRunRecord(run.paths.root);
  expect(outcome?.diagnoses).toMatchObject([{ name: 'candidate-read' }]);
  expect([...((await reads.staleness())?.stale ?? [])]).toMatchObject([
    { node: 'n1', role: 'candidate' },
  ]);
});
