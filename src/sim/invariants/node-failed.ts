import type { Life, Stop } from '../observer.ts';
import { DiskError } from '../disk/disk.ts';
import type { Report } from './report.ts';

/**
 * Checks that a node exits only on a disk error and refuses to start only on a damaged disk. Any
 * other stop is a bug. ENOENT does not count as a disk error.
 */
export function nodeFailed(
  report: Report,
  { node, number }: Life,
  stop: Stop,
  disk: { readonly isDamaged: boolean },
): void {
  if (stop.type === 'killed' || stop.type === 'power-failure') return;
  const { error } = stop;
  const said = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  if (stop.type === 'refused') {
    if (disk.isDamaged) return;
    const sentence = `${node} refused to start although no fault damaged its disk (incarnation ${number}): ${said}`;
    report('node-failed', [node], sentence);
  } else if (!(error instanceof DiskError) || error.code === 'ENOENT') {
    report('node-failed', [node], `${node} exited unexpectedly in incarnation ${number}: ${said}`);
  }
}
