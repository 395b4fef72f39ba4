import { unequalIn } from './comparable.ts';
import { onOneLine } from '../../lib/one-line.ts';
import type { Manifest } from '../../results/manifest.ts';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Runs of different machines, versions or loads are compared only by those who insist, and they are told.
 *
 * @throws UserError (`usage`, GONG-E350)
 */
export function refuseUnequal(runs: readonly Manifest[], isForced: boolean): void {
  const unequal = unequalIn(runs);
  if (unequal.length === 0) return;
  const named = unequal.map(({ name, values }) => `${name}: ${values.map(onOneLine).join(' / ')}`);
  if (isForced) {
    process.stderr.write(`compared all the same, though they differ in\n  ${named.join('\n  ')}\n`);
    return;
  }
  throw usageError({
    code: 'GONG-E350',
    what: 'these runs are not comparable',
    why: `they differ in ${named.join('; ')}`,
    fix: 'run both in the same way on one machine, or pass --force to compare them all the same',
  });
}
