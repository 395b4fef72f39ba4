import { hasOwnNodes, type UnexpectedExit } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import { formatDuration } from '../../lib/duration.ts';
import { lastLines } from '../../lib/log-tail.ts';
import { RUN_OPTIONS } from '../../lib/options/table.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { UserError } from '../../lib/user-error.ts';
import type { TimestampedNodeExit } from '../../results/cluster-log.ts';
import { nodeLogPath, type RunPaths } from '../../results/paths.ts';
import type { InspectedCluster, SetupMistake } from './mistakes.ts';
import { rejectedOptionError } from './rejected-option.ts';

export interface FailedStart extends InspectedCluster {
  readonly paths: RunPaths;
  readonly settings: Readonly<Record<string, string>>;
  /** See `HarnessOptions.checksSetup`. */
  readonly checksSetup: boolean;
}

/** Builds the error GONG-E037 for a mistake in the setup of a user's store. */
export function setupMistakeError(
  { node, what, why, fix }: SetupMistake,
  { cluster, paths }: Pick<FailedStart, 'cluster' | 'paths'>,
): UserError {
  // Gong has logs only of nodes that it started.
  const hasLog = node !== undefined && hasOwnNodes(cluster);
  return new UserError({
    kind: 'usage',
    code: 'GONG-E037',
    what: `the store is set up incorrectly: ${what}`,
    why: hasLog ? why + formatLogTail(paths, node) : why,
    fix,
    log: hasLog ? nodeLogPath(paths, node) : undefined,
  });
}

/** Builds the error GONG-E033 for nodes that exited before the cluster settled. */
export function exitedAtStartError(
  start: FailedStart,
  first: UnexpectedExit & TimestampedNodeExit,
  exits: readonly UnexpectedExit[],
): UserError {
  const { paths, target, checksSetup } = start;
  const log = nodeLogPath(paths, first.node);
  const ends = exits.map(
    ({ node, code, signal }) =>
      `${node} (${signal === null ? `exit ${code}` : `signal ${signal}`})`,
  );
  // A node that a signal ended, or that had already served, was started correctly.
  const hasFailed = first.code !== null && first.finding === undefined;
  const server = target.servers?.list.find(({ nodes }) => nodes.includes(first.node));
  const isOfUser = checksSetup && (server === undefined || isModulePath(server.target));
  const mayRejectOption = hasFailed && !isOfUser && !isPortInUse(log);
  const rejected = mayRejectOption && rejectedOptionError(first.node, log, start.settings);
  if (rejected) return rejected;
  const isMistake = isOfUser && hasFailed;
  const reasons = isMistake ? [explainExit(first, log)] : describeStatuses(start);
  return new UserError({
    kind: isMistake ? 'usage' : 'infrastructure',
    code: 'GONG-E033',
    what: `nodes exited during startup: ${ends.join(', ')}`,
    why:
      [...reasons, ...(target.launchNotes?.() ?? [])].join('; ') + formatLogTail(paths, first.node),
    fix: isMistake
      ? 'correct the command that starts the node; its log shows the cause'
      : "check the node's log for the cause, and run again",
    log,
  });
}

export function isPortInUse(log: string): boolean {
  return lastLines(log).some((line) => /EADDRINUSE|address already in use/i.test(line));
}

function explainExit({ node, code }: UnexpectedExit, log: string): string {
  if (isPortInUse(log))
    return `a port of ${node} is in use, so the command may ignore the ports that Gong assigns`;
  return code === 0
    ? `the command of ${node} ended without an error, but a node must stay in the foreground`
    : `the command of ${node} failed`;
}

/** Builds the error GONG-E033 for a cluster that did not settle in time. */
export function notSettledError(start: FailedStart, waitedNs: number): UserError {
  const { cluster, observer, paths, target, checksSetup } = start;
  const silent = cluster.nodes.filter((node) => observer.status(node) === undefined);
  const why = [...describeStatuses(start), ...(target.launchNotes?.() ?? [])].join('; ');
  const suspect = hasOwnNodes(cluster) ? (silent[0] ?? cluster.nodes[0]) : undefined;
  const mayNeedAddresses = checksSetup && cluster.hasLinkProxies === true && silent.length === 0;
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E033',
    what:
      silent.length > 0
        ? `${silent.join(', ')} did not respond within ${formatDuration(waitedNs)}`
        : `the nodes did not agree on a leader within ${formatDuration(waitedNs)}`,
    why: suspect === undefined ? why : why + formatLogTail(paths, suspect),
    fix:
      suspect === undefined
        ? `check that the node is running and reachable, and ${describeTargetCheck(target)}`
        : mayNeedAddresses
          ? "check the node's log; if the store identifies its peers by their addresses, use --cluster netns"
          : "check the node's log, and run again when the machine is less busy",
    log: suspect && nodeLogPath(paths, suspect),
  });
}

function describeTargetCheck({ name }: FailedStart['target']): string {
  return name === RUN_OPTIONS.target.default
    ? `that it is Gong's own ${name} store, the default target; for any other store, pass --target`
    : "that the target's probe sends the right request";
}

/** Names the nodes that do not respond, with the last error of a probe; undefined if all respond. */
export function describeSilentNodes(
  { nodes }: FailedStart['cluster'],
  observer: FailedStart['observer'],
): string | undefined {
  const silent = nodes.filter((node) => observer.status(node) === undefined);
  if (silent.length === 0) return undefined;
  const [error] = silent.flatMap((node) => observer.lastProbeFailure(node)?.failure ?? []);
  return `no response from ${silent.join(', ')}${error === undefined ? '' : ` (${error})`}`;
}

/** Lists the responding nodes, and the reason why each other node did not respond. */
function describeStatuses({ cluster: { nodes }, observer }: FailedStart): readonly string[] {
  const responses = nodes.flatMap((node) => {
    const status = observer.status(node);
    if (status === undefined) return [];
    const { role, term } = status;
    return [role === undefined ? node : `${node} ${role} in term ${term}`];
  });
  const failures = nodes.flatMap((node) => {
    const failure = observer.lastProbeFailure(node)?.failure;
    return failure === undefined ? [] : [`${node}: ${failure}`];
  });
  const summary =
    responses.length === 0 ? 'no node responded' : `responding nodes: ${responses.join(', ')}`;
  return [summary, ...failures];
}

/** Formats the last lines of a node's log, indented to fit below the error's reason. */
function formatLogTail(paths: RunPaths, node: NodeId): string {
  const lines = lastLines(nodeLogPath(paths, node));
  if (lines.length === 0) return `; the log of ${node} is empty`;
  return [`; last log lines of ${node}:`, ...lines.map((line) => `        | ${line}`)].join('\n');
}
