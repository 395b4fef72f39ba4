import { test } from 'vitest';
import { isDependencyRequired, type TestDependency, whyDependencyMissing } from './needs.ts';

/**
 * Returns whether a dependency of a test file is available:
 *
 * ```ts
 * const hasDocker = await isTestDependencyAvailable('docker');
 * describe.runIf(hasDocker)('a cluster in containers', () => { … });
 * ```
 *
 * If it is missing, an extra test reports the reason: skipped, or failed under `GONG_REQUIRE`.
 */
export async function isTestDependencyAvailable(need: TestDependency): Promise<boolean> {
  const why = await whyDependencyMissing(need);
  if (why === undefined) return true;
  // Only a test that skips itself can give a reason.
  test(`the tests of this file need ${need}`, ({ skip }) => {
    if (isDependencyRequired(need)) throw new Error(`${why}, and GONG_REQUIRE names ${need}`);
    // The reporter counts skipped tests but does not print their reasons.
    process.stderr.write(`SKIPPED the tests that need ${need}: ${why}\n`);
    skip(why);
  });
  return false;
}
