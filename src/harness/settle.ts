import type { Cluster, UnexpectedExit } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import { formatDuration } from '../lib/duration.ts';
import { UserError } from '../lib/user-error.ts';
import { lastLines } from '../lib/log-tail.ts';
import { nodeLogPath, type RunPaths } from '../results/paths.ts';
import type { Observer } from './observer.ts';

/**
 * Builds the error `GONG-E033` for a cluster that does not settle: which nodes answered, what a
 * silent node logged last, and where to look.
 */
export function notSettled(parts: {
  readonly cluster: Cluster;
  readonly observer: Observer;
  readonly paths: RunPaths;
  readonly waitedNs: number;
  /** Nodes that have exited on their own. */
  readonly exits: readonly UnexpectedExit[];
  /** Notes of the target on how it started the nodes. */
  readonly notes: readonly string[];
}): UserError {
  const { cluster, observer, paths, waitedNs, exits, notes } = parts;
  const { nodes } = cluster;
  const silent = nodes.filter((node) => observer.status(node) === undefined);
  const answers = nodes.flatMap((node) => {
    const status = observer.status(node);
    if (status === undefined) return [];
    const { role, term } = status;
    return [role === undefined ? node : `${node} ${role} in term ${term}`];
  });
  const failures = silent.flatMap((node) => {
    const failure = observer.failure(node);
    return failure === undefined ? [] : [`${node}: ${failure}`];
  });
  const said = answers.length === 0 ? 'no node answered' : `these answered: ${answers.join(', ')}`;
  const why = [said, ...failures, ...notes].join('; ');
  const [firstExit] = exits;
  if (firstExit !== undefined) {
    const ends = exits.map(
      ({ node, code, signal }) => `${node} (${signal === null ? `exit ${code}` : `by ${signal}`})`,
    );
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E033',
      what: `ended before the cluster was up: ${ends.join(', ')}`,
      why: why + lastWords(paths, firstExit.node),
      fix: 'see in its log why it ended, and run again',
      log: nodeLogPath(paths, firstExit.node),
    });
  }
  const suspect = silent[0] ?? nodes[0];
  const log = suspect === undefined ? undefined : nodeLogPath(paths, suspect);
  // There are no logs of nodes that somebody else started.
  const hasLog = cluster.processes !== undefined;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E033',
    what:
      silent.length > 0
        ? `${silent.join(', ')} did not answer within ${formatDuration(waitedNs)}`
        : `the nodes did not agree on a leader within ${formatDuration(waitedNs)}`,
    why: hasLog && suspect !== undefined ? why + lastWords(paths, suspect) : why,
    fix: hasLog
      ? 'look into the log of the node, and run again when the machine is less busy'
      : 'see that it runs and can be reached from here, and that its probe asks it the right thing',
    log: hasLog ? log : undefined,
  });
}

/** The last lines of a node's log, indented as the screen shows them below the reason. */
function lastWords(paths: RunPaths, node: NodeId): string {
  const lines = lastLines(nodeLogPath(paths, node));
  if (lines.length === 0) return `; ${node} wrote nothing`;
  return [`; ${node} wrote last:`, ...lines.map((line) => `        | ${line}`)].join('\n');
}
