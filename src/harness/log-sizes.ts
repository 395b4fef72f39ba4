import { statSync } from 'node:fs';
import type { ClusterEvent } from '../results/cluster-log.ts';
import { nodeLogPath, type RunPaths } from '../results/paths.ts';

/**
 * Returns a function that adds the size of a node's log to the event of a probe. The sizes let the
 * report place log lines without a timestamp on its time axis.
 */
export function makeLogSizeAnnotator(paths: RunPaths): (event: ClusterEvent) => ClusterEvent {
  const sizes = new Map<string, number>();
  return (event) => {
    if (event.type !== 'status' && event.type !== 'unreachable') return event;
    const logBytes = readFileSize(nodeLogPath(paths, event.node));
    if (logBytes <= (sizes.get(event.node) ?? 0)) return event;
    sizes.set(event.node, logBytes);
    return { ...event, logBytes };
  };
}

function readFileSize(path: string): number {
  try {
    return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  } catch {
    // An unreadable log must not end the run.
    return 0;
  }
}
