import { test } from 'vitest';
import { isRequired, type Need, whyMissing } from './needs.ts';

/**
 * Whether a test file has what it needs of the machine:
 *
 * ```ts
 * const hasDocker = await present('docker');
 * describe.runIf(hasDocker)('a cluster in containers', () => { … });
 * ```
 *
 * Where it is missing, a test of its own says why: skipped, or failed where `GONG_REQUIRE` names it.
 */
export async function present(need: Need): Promise<boolean> {
  const why = await whyMissing(need);
  if (why === undefined) return true;
  // A test that skips itself, instead of one that is left out: only so the reason is told.
  test(`needs ${need}`, ({ skip }) => {
    if (isRequired(need)) throw new Error(`${why}, and GONG_REQUIRE names ${need}`);
    // The reporter counts what is skipped and keeps the reason to itself.
    process.stderr.write(`SKIPPED what needs ${need}: ${why}\n`);
    skip(why);
  });
  return false;
}
