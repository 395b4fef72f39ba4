import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { writeAtomically } from '../../results/atomic-file.ts';
import { type Attempt, runWithSecondAttempts } from './attempts.ts';
import { ROOT } from './gong.ts';
import { listPending, summarizeResults } from './release-results.ts';
import { runVitest } from './run-vitest.ts';
import { must } from './scenario.ts';
import { importPerformanceLimits, selectScenarios } from './selection.ts';

/**
 * Runs the named scenarios one at a time, or else all scenarios and performance limits. The record
 * keeps every attempt at this commit, and `listPending` decides what a resumed check runs.
 *
 * @returns the exit code of `summarizeResults`
 */
export async function runReleaseCheck(
  args: readonly string[],
  interruption: AbortSignal,
): Promise<number> {
  for (const name of ['GONG_TARGETS', 'GONG_RUNS'])
    must(!process.env[name], `${name} changes what the scenarios check; unset it`);
  for (const flag of ['--short', '--limits', '--rates', '--record'])
    must(!args.includes(flag), `a release check chooses its forms and its record; remove ${flag}`);
  const limits = await importPerformanceLimits();
  const scenarios = [
    ...(await selectScenarios(args)).scenarios,
    ...(args.length > 0 ? [] : limits),
  ];
  const file = path.join(ROOT, 'results/release-check', `${identifySources()}.json`);
  mkdirSync(path.dirname(file), { recursive: true });
  const readResults = (): readonly Attempt[] =>
    existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];
  const pending = listPending(scenarios, readResults(), limits);
  for (const [i, { name, isLengthy: isShort = false }] of pending.entries()) {
    if (interruption.aborted) break;
    process.stdout.write(`release check ${i + 1} of ${pending.length}: ${name}\n`);
    await runWithSecondAttempts([name], async (names) => {
      const attempts = await runVitest({ names, isShort }, interruption);
      await writeAtomically(file, JSON.stringify([...readResults(), ...attempts], null, 2));
      return attempts;
    });
  }
  const { text, exit } = summarizeResults(
    scenarios.map(({ name }) => name),
    readResults(),
  );
  process.stdout.write(`\n${text}The results are in ${file}; delete that file to start again.\n`);
  return exit;
}

/** Returns the commit, followed by a hash of the changes to tracked files if there are any. */
function identifySources(): string {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: Infinity }).trim();
  const changes = git('diff', 'HEAD');
  return git('rev-parse', 'HEAD') + (changes && `-${hash('sha256', changes).slice(0, 12)}`);
}
