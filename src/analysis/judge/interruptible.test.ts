import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const specifier = (file: string) => JSON.stringify(new URL(file, import.meta.url).href);

/** Runs the statements in a process that handles SIGINT, and returns the reason of their abort. */
function findAbortReason(statements: string) {
  const program = `
    import { readFile } from 'node:fs/promises';
    import { AnalysisBudget } from ${specifier('analysis-budget.ts')};
    import { runInterruptibly } from ${specifier('interruptible.ts')};
    const controller = new AbortController();
    process.on('SIGINT', () => controller.abort());
    const budget = new AnalysisBudget({ signal: controller.signal });
    const run = (work) => runInterruptibly(work, budget);
    const interrupt = () => process.kill(process.pid, 'SIGINT');
    try {
      ${statements}
    } catch (error) {
      process.stdout.write(error.reason);
    }`;
  return execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    encoding: 'utf8',
  });
}

test.each([
  ['before the work', 'interrupt(); await run(() => 1);'],
  ['after a file read', 'await readFile("/dev/null"); interrupt(); await run(() => 1);'],
  ['between two pieces of work', 'await run(() => 1); interrupt(); await run(() => 2);'],
  ['during the work', 'await run(() => { interrupt(); for (;;); });'],
])('SIGINT %s aborts it', (_, statements) => {
  expect(findAbortReason(statements)).toBe('interrupted');
});
