import type { Incarnation, StopReason } from '../observer.ts';
import { DiskError } from '../disk/disk.ts';
import type { ReportViolation } from './report.ts';

/**
 * Checks that a node exits only on a disk error and refuses to start only on a damaged disk. Any
 * other stop is a bug. ENOENT does not count as a disk error.
 */
export function checkNodeStop(
  report: ReportViolation,
  { node, number }: Incarnation,
  stop: StopReason,
  disk: { readonly isDamaged: boolean },
): void {
  if (stop.type === 'killed' || stop.type === 'power-failure') return;
  const { error } = stop;
  const cause = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  if (stop.type === 'refused') {
    if (disk.isDamaged) return;
    const explanation = `${node} refused to start although no fault damaged its disk (incarnation ${number}): ${cause}`;
    report('node-failed', [node], explanation);
  } else if (!(error instanceof DiskError) || error.code === 'ENOENT') {
    report('node-failed', [node], `${node} exited unexpectedly in incarnation ${number}: ${cause}`);
  }
}
