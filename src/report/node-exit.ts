import { formatTimeSinceStart } from '../lib/duration.ts';
import { NODE_CRASHED, type TimestampedNodeExit } from '../results/cluster-log.ts';

/** Returns true if a node exited after it was ready and no fault explains the exit. */
export function hasCrashed({ finding }: TimestampedNodeExit): boolean {
  return finding === NODE_CRASHED;
}

export function describeNodeExit(exit: TimestampedNodeExit): string {
  const { node, atNs, signal, code, explainedBy, fatalLine, isLoggedOnly } = exit;
  const at = formatTimeSinceStart(atNs);
  if (isLoggedOnly === true) return `node ${node} logged a fatal error at ${at}: ${fatalLine}`;
  const how = signal ?? (code === null ? 'exit status unknown' : `exit ${code}`);
  const during = explainedBy === undefined ? '' : `, while ${explainedBy} was active`;
  const logged = fatalLine === undefined ? '' : `; it logged: ${fatalLine}`;
  const what = exit.hasFailedToRestart === true ? 'failed to restart' : 'exited unexpectedly';
  return `node ${node} ${what} at ${at}: ${how}${during}${logged}`;
}
