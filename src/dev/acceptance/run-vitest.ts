import { spawn } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { Attempt } from './attempts.ts';
import { createTempDirectory, ROOT } from './gong.ts';
import { assertNoProcessLeft, createTaggedEnv } from './processes.ts';
import type { Measure } from './scenario.ts';
import { readAttempts } from './vitest-report.ts';

const CLEANUP_MS_MAX = 90_000;
const COMMAND = 'node_modules/vitest/vitest.mjs run --project=acceptance --reporter=verbose';

interface VitestRequest {
  readonly names: readonly string[];
  readonly isShort: boolean;
  readonly enforces?: Measure | undefined;
  readonly vitestFlags?: readonly string[];
}

/**
 * Runs scenarios on Vitest, and returns their attempts, or none after an interruption.
 *
 * @param interruption - its reason is the name of the signal to pass on
 */
export async function runVitest(
  { names, isShort, enforces, vitestFlags = [] }: VitestRequest,
  interruption: AbortSignal,
): Promise<readonly Attempt[]> {
  if (interruption.aborted) return [];
  await using directory = await createTempDirectory();
  const file = path.join(directory.path, 'report.json');
  const flags = [...vitestFlags, '--reporter=json', `--outputFile.json=${file}`];
  const args = [...names, ...(isShort ? ['--short'] : []), ...(enforces ? [`--${enforces}`] : [])];
  const id = `acceptance-${process.pid}`;
  const vitest = spawn(process.execPath, [...COMMAND.split(' '), ...flags], {
    cwd: ROOT,
    env: { ...createTaggedEnv(id), GONG_SCENARIOS: args.join(' ') },
    stdio: 'inherit',
  });
  using _listener = addAbortListener(interruption, () => vitest.kill(interruption.reason));
  await once(vitest, 'exit');
  // An interrupted Vitest exits at once, while the reaper is still cleaning up.
  await assertNoProcessLeft(id, CLEANUP_MS_MAX);
  const report = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  return interruption.aborted ? [] : readAttempts({ names, isShort }, vitest.exitCode ?? 1, report);
}
