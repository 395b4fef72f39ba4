// Runs scenarios on Vitest:
//   npm run acceptance -- NAME…|all|nightly-only [--short] [--record FILE] [-- VITEST_FLAG…]
// With --release, it runs them one at a time and can resume: npm run release-check [-- NAME…]
import { writeFileSync } from 'node:fs';
import { constants } from 'node:os';
import {
  describeAttempts,
  isFailure,
  listLastAttempts,
  runWithSecondAttempts,
} from './attempts.ts';
import { runReleaseCheck } from './release-check.ts';
import { runVitest } from './run-vitest.ts';
import { must } from './scenario.ts';
import { selectScenarios } from './selection.ts';

const args = process.argv.slice(2);
const vitestFlags = args.includes('--') ? args.splice(args.indexOf('--')).slice(1) : [];
const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    process.exitCode = 128 + constants.signals[signal];
    interruption.abort(signal);
  });
}
const exit =
  args[0] === '--release'
    ? await runReleaseCheck(args.slice(1), interruption.signal)
    : await runSelection();
process.exitCode ??= exit;

async function runSelection(): Promise<number> {
  must(
    !vitestFlags.some((flag) => flag.startsWith('--outputFile')),
    'a report of Vitest lacks the second attempts; use --record FILE instead of --outputFile',
  );
  const { scenarios, recordFile, ...form } = await selectScenarios(args);
  const attempts = await runWithSecondAttempts(
    scenarios.map(({ name }) => name),
    (names) => runVitest({ ...form, names, vitestFlags }, interruption.signal),
  );
  for (const line of describeAttempts(attempts)) process.stdout.write(`${line}\n`);
  if (recordFile !== undefined) writeFileSync(recordFile, JSON.stringify(attempts, null, 2));
  return listLastAttempts(attempts).some(isFailure) ? 1 : 0;
}
