import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { ClusterView, ResolvedFault } from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { ClusterStatusPoller } from '../observer.ts';
import type { PlannedFaultWithNemesis, VictimsAndPriorState } from './injection.ts';
import type { SharedProcessControl } from './overlap.ts';
import { excludeServers } from '../../lib/roles.ts';

const VICTIM_CHOICE_TIMEOUT_NS = 10 * SECOND;
const VICTIM_CHOICE_RETRY_NS = 20 * MILLISECOND;
/** Links count as idle if they carry nothing for this long while the clients run. */
const IDLE_LINK_NS = SECOND;
/** The default of `PlannedFault.waitNs`. */
const OVERLAPPING_FAULT_WAIT_NS = 5 * SECOND;
/** A shape that chooses one of n nodes finds the wanted node in n draws on average. */
const AIMED_DRAWS_MAX = 500;

interface VictimChoiceContext {
  readonly clock: Clock;
  readonly observer: ClusterStatusPoller;
  readonly processes: SharedProcessControl;
  readonly cluster: Pick<Cluster, 'links' | 'hasLinkProxies'>;
  /** See `ClusterView.isolated`. */
  readonly listIsolated: () => readonly NodeId[];
  /** See `FaultAim.wanted`. */
  readonly wanted?: NodeId | undefined;
}

/** Tries to choose victims until it succeeds or times out. */
export async function chooseVictims(
  step: PlannedFaultWithNemesis,
  context: VictimChoiceContext,
  signal: AbortSignal,
): Promise<VictimsAndPriorState | undefined> {
  const { clock, observer } = context;
  const isOverlapping =
    step.planned.lane !== undefined && !step.effects.includes('needs-healthy-cluster');
  const deadlineNs =
    clock.now() + (step.planned.lane === undefined ? VICTIM_CHOICE_TIMEOUT_NS : waitLimitNs(step));
  using _probing = isOverlapping ? observer.probeFaster() : undefined;
  for (let attempt = 0; ; attempt++) {
    // A leader can be replaced within a second. An overlapping fault cannot wait for paused nodes.
    if (!isOverlapping) await observer.probeAllNodes();
    if (signal.aborted) return undefined;
    const resolved = isOverlapping
      ? resolveAmongOtherFaults(step, context, attempt)
      : resolveShape(step, observer.view(), step.planned.seed, context.wanted);
    if (resolved !== undefined) {
      const used = await avoidIdleLinks(step, resolved, context, signal);
      return { resolved: used, termBefore: observer.termMax };
    }
    const leftNs = deadlineNs - clock.now();
    if (leftNs <= 0) return undefined;
    await clock.sleep(Math.min(VICTIM_CHOICE_RETRY_NS, leftNs), signal);
  }
}

/** See `NemesisShape.replaceIfIdle`. Keeps the fault unless the other links are more likely to be used. */
async function avoidIdleLinks(
  { shape, nemesis }: PlannedFaultWithNemesis,
  resolved: ResolvedFault,
  { cluster: { links, hasLinkProxies = false }, clock, observer }: VictimChoiceContext,
  signal: AbortSignal,
): Promise<ResolvedFault> {
  const view = observer.view();
  // A proxy carries only the connections of one dialer. Other cuts are chosen to meet a known leader.
  const mayBeIdle = hasLinkProxies || view.hasLeader === false;
  const other = mayBeIdle ? shape.replaceIfIdle?.(resolved, view) : undefined;
  if (other === undefined || links === undefined) return resolved;
  const countBytes = async (fault: ResolvedFault): Promise<number> => {
    const all = await Promise.all(nemesis.links?.(fault).map((one) => links.traffic(one)) ?? []);
    return all.reduce((sum, { forwardedBytes }) => sum + forwardedBytes, 0);
  };
  const [before, otherBefore] = [await countBytes(resolved), await countBytes(other)];
  for (const endNs = clock.now() + IDLE_LINK_NS; clock.now() < endNs && !signal.aborted;) {
    await clock.sleep(VICTIM_CHOICE_RETRY_NS, signal);
    if ((await countBytes(resolved)) > before) return resolved;
  }
  // Clients that still wait after an earlier fault send nothing, so links that were never used
  // also give way to links that were used earlier.
  return (await countBytes(other)) > (before === 0 ? 0 : otherBefore) ? other : resolved;
}

/**
 * Chooses victims relative to the leader, so that a replay hits nodes in the same roles. Returns
 * undefined for a kill or pause that would change nothing; the next attempt draws again.
 */
function resolveAmongOtherFaults(
  step: PlannedFaultWithNemesis,
  { observer, processes, wanted, listIsolated }: VictimChoiceContext,
  attempt: number,
): ResolvedFault | undefined {
  const { planned, nemesis, effects } = step;
  const view = observer.view();
  const leader = observer.apparentLeader();
  const at = Math.max(
    0,
    view.voters.findIndex((node) => node === leader),
  );
  const voters = [...view.voters.slice(at), ...view.voters.slice(0, at)];
  const seed = nemesis.requires === 'processes' ? `${planned.seed}/${attempt}` : planned.seed;
  const resolved = resolveShape(
    step,
    { ...view, voters, leader, isolated: listIsolated() },
    seed,
    wanted,
  );
  const isStopped = (node: NodeId): boolean =>
    processes.isKilled(node) || (effects.includes('may-pause-node') && processes.isPaused(node));
  const isFutile = nemesis.requires === 'processes' && resolved?.victims.every(isStopped);
  return isFutile === true ? undefined : resolved;
}

function resolveShape(
  { planned, shape }: PlannedFaultWithNemesis,
  view: ClusterView,
  seed: string,
  wanted: NodeId | undefined,
): ResolvedFault | undefined {
  // There are fewer voters than at the beginning if a membership change was not undone.
  if (view.voters.length < shape.nodesMin) return undefined;
  const random = makeRandom(seed);
  const own = { ...view, voters: excludeServers(view.voters, view.roles) };
  let resolved = shape.resolve(own, random, planned.assigned);
  if (wanted === undefined) return resolved;
  for (let draws = 1; draws < AIMED_DRAWS_MAX; draws++) {
    if (resolved === undefined || resolved.victims.includes(wanted)) break;
    resolved = shape.resolve(own, random, planned.assigned);
  }
  return resolved;
}

export function waitLimitNs({ planned }: PlannedFaultWithNemesis): number {
  return planned.waitNs ?? OVERLAPPING_FAULT_WAIT_NS;
}
