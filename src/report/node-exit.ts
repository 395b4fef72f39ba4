import { formatTimeSinceStart } from '../lib/duration.ts';
import { NODE_CRASHED, type TimestampedNodeExit } from '../results/cluster-log.ts';

/** Only this many crashes show their log lines, because a crash loop would fill the screen. */
const CRASHES_WITH_LOGS_MAX = 5;
/** The maximum number of crashes that are listed at all. */
const LISTED_CRASHES_MAX = 20;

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
  return `node ${node} exited unexpectedly at ${at}: ${how}${during}${logged}`;
}

/** The description of a node crash and the node's last log lines. */
export interface CrashDescription {
  readonly node: string;
  readonly description: string;
  /** Undefined if too many nodes crashed, or if the node only logged a fatal error. */
  readonly lastLines: readonly string[] | undefined;
}

export function summarizeCrashes(exits: readonly TimestampedNodeExit[]): {
  readonly listed: readonly CrashDescription[];
  readonly more: number;
} {
  const crashed = exits.filter(hasCrashed);
  const listed = crashed.slice(0, LISTED_CRASHES_MAX).map((exit, i): CrashDescription => {
    const hint =
      exit.signal === 'SIGKILL' ? ' (not sent by Gong; the system may be out of memory)' : '';
    const { node, lastLines = [] } = exit;
    const description = `${describeNodeExit(exit)}${hint}`;
    const isDetailed = i < CRASHES_WITH_LOGS_MAX && exit.isLoggedOnly !== true;
    return { node, description, lastLines: isDetailed ? lastLines : undefined };
  });
  return { listed, more: crashed.length - listed.length };
}
