import type { Cluster, UnexpectedExit } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import { formatDuration } from '../lib/duration.ts';
import { UserError } from '../lib/user-error.ts';
import { lastLines } from '../lib/log-tail.ts';
import { nodeLogPath, type RunPaths } from '../results/paths.ts';
import type { ClusterStatusPoller } from './observer.ts';

/**
 * Builds the error GONG-E033 for a cluster that does not settle. It lists the responding nodes and
 * the last log lines of an unresponsive one.
 */
export function notSettledError(options: {
  readonly cluster: Cluster;
  readonly observer: ClusterStatusPoller;
  readonly paths: RunPaths;
  readonly waitedNs: number;
  readonly exits: readonly UnexpectedExit[];
  /** The target's notes on how it started the nodes. */
  readonly notes: readonly string[];
}): UserError {
  const { cluster, observer, paths, waitedNs, exits, notes } = options;
  const { nodes } = cluster;
  const silent = nodes.filter((node) => observer.status(node) === undefined);
  const responses = nodes.flatMap((node) => {
    const status = observer.status(node);
    if (status === undefined) return [];
    const { role, term } = status;
    return [role === undefined ? node : `${node} ${role} in term ${term}`];
  });
  const failures = silent.flatMap((node) => {
    const failure = observer.lastProbeFailure(node);
    return failure === undefined ? [] : [`${node}: ${failure}`];
  });
  const summary =
    responses.length === 0 ? 'no node responded' : `responding nodes: ${responses.join(', ')}`;
  const why = [summary, ...failures, ...notes].join('; ');
  const [firstExit] = exits;
  if (firstExit !== undefined) {
    const ends = exits.map(
      ({ node, code, signal }) =>
        `${node} (${signal === null ? `exit ${code}` : `signal ${signal}`})`,
    );
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E033',
      what: `nodes exited during startup: ${ends.join(', ')}`,
      why: why + formatLogTail(paths, firstExit.node),
      fix: "check the node's log for the cause, and run again",
      log: nodeLogPath(paths, firstExit.node),
    });
  }
  const suspect = silent[0] ?? nodes[0];
  const log = suspect === undefined ? undefined : nodeLogPath(paths, suspect);
  // Gong has logs only of nodes that it started.
  const hasLog = cluster.processes !== undefined;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E033',
    what:
      silent.length > 0
        ? `${silent.join(', ')} did not respond within ${formatDuration(waitedNs)}`
        : `the nodes did not agree on a leader within ${formatDuration(waitedNs)}`,
    why: hasLog && suspect !== undefined ? why + formatLogTail(paths, suspect) : why,
    fix: hasLog
      ? "check the node's log, and run again when the machine is less busy"
      : "check that the node is running and reachable, and that the target's probe sends the right request",
    log: hasLog ? log : undefined,
  });
}

/** Formats the last lines of a node's log, indented to fit below the error's reason. */
function formatLogTail(paths: RunPaths, node: NodeId): string {
  const lines = lastLines(nodeLogPath(paths, node));
  if (lines.length === 0) return `; the log of ${node} is empty`;
  return [`; last log lines of ${node}:`, ...lines.map((line) => `        | ${line}`)].join('\n');
}
