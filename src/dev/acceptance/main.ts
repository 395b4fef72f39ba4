// Runs scenarios on Vitest: npm run acceptance -- NAME…|all|nightly-only [--short] [-- VITEST_FLAG…]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { ROOT } from './gong.ts';
import { assertNoProcessLeft, createTaggedEnv } from './processes.ts';

const CLEANUP_MS_MAX = 90_000;

const args = process.argv.slice(2);
const vitestFlags = args.includes('--') ? args.splice(args.indexOf('--')).slice(1) : [];
const id = `acceptance-${process.pid}`;
const command = 'node_modules/vitest/vitest.mjs run --project=acceptance --reporter=verbose';
const vitest = spawn(process.execPath, [...command.split(' '), ...vitestFlags], {
  cwd: ROOT,
  env: { ...createTaggedEnv(id), GONG_SCENARIOS: args.join(' ') },
  stdio: 'inherit',
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    process.exitCode = 128 + constants.signals[signal];
    vitest.kill(signal);
  });
}
await once(vitest, 'exit');
// An interrupted Vitest exits at once, while the reaper is still cleaning up.
await assertNoProcessLeft(id, CLEANUP_MS_MAX);
process.exitCode ??= vitest.exitCode ?? 1;
