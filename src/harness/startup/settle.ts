import { hasOwnNodes } from '../../contracts/cluster.ts';
import type { Clock } from '../../contracts/clock.ts';
import { SECOND } from '../../lib/duration.ts';
import type { NodeExitTracker } from '../node-exits.ts';
import {
  exitedAtStartError,
  type FailedStart,
  notSettledError,
  setupMistakeError,
} from './errors.ts';
import {
  explainFailedStart,
  findBlockedHostPort,
  findEvidentMistake,
  MISTAKE_CONFIRMATION_NS,
  type SetupMistake,
  SLOW_START_HINT,
} from './mistakes.ts';

const RETRY_INTERVAL_NS = SECOND / 2;
const RESTARTS_MAX = 2;

export interface StartingCluster extends FailedStart {
  readonly clock: Clock;
  readonly exits: NodeExitTracker['all'];
  readonly limitNs: number;
  readonly signal: AbortSignal;
}

/**
 * Bootstraps a new cluster and waits until it has settled. Returns early if `signal` aborts. If a
 * probe reports `needsRestart`, all nodes restart, and the time limit starts again.
 *
 * @throws UserError: GONG-E037 for a mistake in the setup, otherwise GONG-E033
 */
export async function waitForStableCluster(start: StartingCluster, restarts = 0): Promise<void> {
  const { clock, cluster, observer, target, exits, limitNs, signal, checksSetup } = start;
  const beganNs = clock.now();
  const leftNs = (): number => beganNs + limitNs - clock.now();
  // Only a target file can set the time to start.
  const hint = target.probeFix === undefined ? `; ${SLOW_START_HINT}` : '';
  const fail = (mistake: SetupMistake): Error =>
    setupMistakeError({ ...mistake, fix: mistake.fix + hint }, start);
  const failure = await bootstrapCluster(start, leftNs);
  if (failure !== undefined) throw fail(failure);
  const needsRestart = (): boolean =>
    restarts < RESTARTS_MAX &&
    hasOwnNodes(cluster) &&
    cluster.nodes.some((node) => observer.lastProbeFailure(node)?.needsRestart === true);
  // A node that has exited will never respond.
  const isOver = (): boolean => observer.isSettled() || exits.length > 0 || needsRestart();
  // A target that declares its time to start gets all of that time.
  const endsEarly = checksSetup && target.startNsMax === undefined;
  const intervalNs = (): number => Math.min(endsEarly ? RETRY_INTERVAL_NS : Infinity, leftNs());
  let plausibleNs = clock.now();
  while (!(await observer.waitUntil(isOver, intervalNs(), signal))) {
    if (signal.aborted || leftNs() <= 0) break;
    const mistake = await findEvidentMistake(start);
    if (mistake === undefined) plausibleNs = clock.now();
    else if (clock.now() - plausibleNs > MISTAKE_CONFIRMATION_NS) throw fail(mistake);
  }
  // The run reports a crash itself. Any other exit means that a node did not start.
  const hasStarted = observer.isSettled() && exits.every(({ finding }) => finding !== undefined);
  if (hasStarted || signal.aborted) return;
  if (exits.length === 0 && needsRestart()) {
    for (const node of cluster.nodes) await cluster.processes?.kill(node);
    for (const node of cluster.nodes) await cluster.processes?.start(node);
    await observer.probeAllNodes();
    return waitForStableCluster(start, restarts + 1);
  }
  const blocked = await findBlockedHostPort(start);
  if (blocked !== undefined) throw setupMistakeError(blocked, start);
  if (exits[0] !== undefined) throw exitedAtStartError(start, exits[0], exits);
  const waitedNs = clock.now() - beganNs;
  const mistake = checksSetup ? await explainFailedStart(start) : undefined;
  throw mistake === undefined ? notSettledError(start, waitedNs) : fail(mistake);
}

/** Repeats the target's bootstrap step until it succeeds. Returns its last failure otherwise. */
async function bootstrapCluster(
  { target, cluster, clock, exits, signal }: StartingCluster,
  leftNs: () => number,
): Promise<SetupMistake | undefined> {
  if (target.bootstrap === undefined || !hasOwnNodes(cluster)) return undefined;
  const urls = new Map(cluster.nodes.map((node) => [node, cluster.url(node)]));
  while (!signal.aborted && exits.length === 0) {
    const result = await target.bootstrap(urls, Math.max(leftNs(), RETRY_INTERVAL_NS), signal);
    if (result === undefined || signal.aborted) break;
    if (result.isMistake === true || leftNs() <= RETRY_INTERVAL_NS) {
      const fix = 'correct bootstrap in the target file';
      return { what: 'the bootstrap step does not succeed', why: result.failure, fix };
    }
    await clock.sleep(RETRY_INTERVAL_NS, signal);
  }
  return undefined;
}
