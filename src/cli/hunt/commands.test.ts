import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../../dev/testing/captured.ts';

test('a hunt warns of a known violation that would also excuse lost writes', async () => {
  using directory = mkdtempDisposableSync(path.join(tmpdir(), 'gong-hunt-'));
  const file = path.join(directory.path, 'known.json');
  const entry = { target: 'raft', workload: 'register', check: 'linearizable' };
  writeFileSync(file, JSON.stringify([{ ...entry, reason: 'known', expires: '2099-01-01' }]));
  const { stderr } = await runWithCapturedOutput(['hunt', '--expect', file, '--dry-run'], () =>
    Promise.reject(new Error('a dry run starts nothing')),
  );
  expect(stderr).toContain('has no "kinds"');
}, 120_000);
