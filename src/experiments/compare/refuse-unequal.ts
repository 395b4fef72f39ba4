import { unequalIn } from './comparable.ts';
import { onOneLine } from '../../lib/one-line.ts';
import type { Manifest } from '../../results/manifest.ts';
import { usageError } from '../../lib/failure-message.ts';

/** Rejects runs of different machines, versions or loads (GONG-E350). `--force` only warns. */
export function refuseUnequal(runs: readonly Manifest[], isForced: boolean): void {
  const unequal = unequalIn(runs);
  if (unequal.length === 0) return;
  const named = unequal.map(({ name, values }) => `${name}: ${values.map(onOneLine).join(' / ')}`);
  if (isForced) {
    process.stderr.write(`warning: comparing runs that differ in\n  ${named.join('\n  ')}\n`);
    return;
  }
  throw usageError({
    code: 'GONG-E350',
    what: 'these runs are not comparable',
    why: `they differ in ${named.join('; ')}`,
    fix: 'repeat both with the same load on the same machine, or pass --force to compare them anyway',
  });
}
