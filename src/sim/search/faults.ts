import type { Json } from '../../../checker/index.ts';
import type { ResolvedFault } from '../../contracts/nemesis.ts';
import { nodeId } from '../../raft/core/types.ts';
import { assertNever, defined } from '../../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { UserError } from '../../lib/user-error.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type { SimCluster } from '../cluster.ts';
import { injectFault } from '../faults/faults.ts';
import type { VictimSelector } from '../faults/victims.ts';
import type { SimObserver } from '../observer.ts';
import type { Simulation } from '../simulation.ts';
import type { NemesisOrSimFault, PinnedVictimsAndValue, ScheduledFault } from './scenario.ts';

interface FaultRunOptions {
  readonly ended: AbortSignal;
  readonly observer: Required<SimObserver>;
  /** Called when a nemesis fault starts, with its resolved victims. */
  readonly onInjected: (fault: ScheduledFault, resolved: ResolvedFault) => void;
}

/**
 * Injects a fault at its scheduled time and heals it at its end, when `ended` is aborted, or on an
 * exception.
 *
 * A fault whose victims cannot be resolved, for example without a leader, is skipped rather than
 * delayed, so that one fault never shifts another.
 */
export async function injectAndHealFault(
  sim: Simulation,
  cluster: SimCluster,
  fault: ScheduledFault,
  { ended, observer, onInjected }: FaultRunOptions,
): Promise<void> {
  await sim.sleep(fault.atNs, ended);
  if (ended.aborted) return;
  await using inForce = new AsyncDisposableStack();
  const reportStart = (resolved?: ResolvedFault): void => {
    const detail = describeFault(fault.what, resolved);
    observer.onEnvironmentEvent({ kind: 'fault-began', detail });
    inForce.defer(() => observer.onEnvironmentEvent({ kind: 'fault-ended', detail }));
  };
  if (fault.what.type !== 'nemesis') reportStart();
  const onResolved = (resolved: ResolvedFault): void => {
    reportStart(resolved);
    onInjected(fault, resolved);
  };
  const random = makeRandom(fault.seed);
  const injected = await injectScheduledFault({ sim, cluster, random, onResolved }, fault.what);
  inForce.use(injected);
  await sim.sleep(fault.durationNs, ended);
}

/** Describes a fault for traces, for example as `disk slow, leader`. */
export function describeFault(what: NemesisOrSimFault, resolved?: ResolvedFault): string {
  if (what.type === 'nemesis') {
    const how = resolved === undefined ? '' : ` ${formatFaultValue(resolved.value)}`;
    return `${what.kind}:${what.shape}${how}`;
  }
  const { fault } = what;
  switch (fault.type) {
    case 'network': {
      const { links, trouble } = fault;
      const which =
        'of' in links ? `${links.direction} by ${formatVictims(links.of)}` : `${links.count} links`;
      return `network ${trouble.type}, ${which}`;
    }
    case 'clock':
      return `clock ${fault.change.type}, ${formatVictims(fault.victims)}`;
    case 'crash':
      return `crash ${fault.moment} ${fault.call} (${fault.how}), ${formatVictims(fault.victims)}`;
    case 'membership': {
      const { aim } = fault;
      if (aim.type === 'set') return `members ${aim.voters.join(' ')}`;
      const of = aim.type === 'add' ? '' : ` (${aim.of})`;
      return `members: ${aim.type} ${aim.count}${of}${fault.isUndone ? ', and back' : ''}`;
    }
    case 'young-leader':
      return `new leaders crash ${fault.moment} ${fault.call} (${fault.how})`;
    case 'young-voter':
      return `voters crash ${fault.moment} ${fault.call} (${fault.how})`;
    case 'snapshot-sender':
      return `snapshot senders crash ${fault.moment} ${fault.call} (${fault.how})`;
    case 'mute-leader':
      return `mute ${fault.once === 'changing-members' ? 'leaders that change members' : 'new leaders'}`;
    case 'power-failure':
      return `power failure, ${formatVictims(fault.victims)}`;
    case 'transfer':
      return `transfer to ${fault.to === undefined ? 'another node' : formatVictims(fault.to)}`;
    case 'absurd-term':
      return `absurd term, ${formatVictims(fault.victims)}`;
    case 'copied-directory':
      return `copied directory, ${formatVictims(fault.victims)}`;
    case 'forged-values':
      return 'clients write values that contain forged WAL batches';
    case 'lost-directory':
      return `lost directory, ${formatVictims(fault.victims)}`;
    case 'disk':
      return `disk ${fault.trouble.type}, ${formatVictims(fault.victims)}`;
    default:
      return assertNever(fault);
  }
}

/** Formats a fault value for traces as an S-expression, such as `(groups ((n1) (n2 n3)))`. */
function formatFaultValue(json: Json): string {
  if (json === null || typeof json !== 'object') return String(json);
  if (Array.isArray(json)) return `(${json.map((item: Json) => formatFaultValue(item)).join(' ')})`;
  const fields = Object.entries(json).map(([name, value = null]: [string, Json | undefined]) => {
    return `${name} ${formatFaultValue(value)}`;
  });
  return `(${fields.join(' ')})`;
}

function formatVictims(victims: VictimSelector): string {
  return typeof victims === 'string' ? victims : victims.join(' ');
}

/** Heals all links, resumes all paused nodes and starts all stopped nodes. */
export async function healAllFaults(cluster: SimCluster): Promise<void> {
  await cluster.links.healAll();
  for (const node of cluster.nodes) await cluster.processes.resume(node);
  cluster.startAllNodes();
}

interface InjectionContext {
  readonly sim: Simulation;
  readonly cluster: SimCluster;
  readonly random: SeededRandomGenerator;
  readonly onResolved: (resolved: ResolvedFault) => void;
}

async function injectScheduledFault(
  { sim, cluster, random, onResolved }: InjectionContext,
  what: NemesisOrSimFault,
): Promise<AsyncDisposable | undefined> {
  if (what.type === 'sim') return injectFault(cluster, what.fault, random);
  const nemesis = defined(nemeses.get(what.kind), `there is no nemesis ${what.kind}`);
  const resolved =
    what.pinned === undefined
      ? resolveFaultVictims(cluster, what, random)
      : pinnedToResolvedFault(what.pinned);
  if (resolved === undefined || !namesOnlyExistingNodes(cluster.nodes, what.kind, resolved)) {
    return undefined;
  }
  onResolved(resolved);
  return nemesis.inject(cluster, resolved, what.shape, sim);
}

/**
 * Returns whether a fault's value is valid and names only existing nodes. Shrinking may have
 * removed a node, and faults on that node are then skipped.
 */
export function namesOnlyExistingNodes(
  nodes: readonly string[],
  kind: string,
  resolved: ResolvedFault,
): boolean {
  try {
    const named = nemeses.get(kind)?.referencedNodes?.(resolved) ?? [];
    return named.every((node) => nodes.includes(node));
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

/** Chooses the victims. Returns undefined without a needed leader or enough voters. */
function resolveFaultVictims(
  cluster: SimCluster,
  what: { readonly kind: string; readonly shape: string },
  random: SeededRandomGenerator,
): ResolvedFault | undefined {
  const { nodes, configuration, membership } = cluster;
  const voters = nodes.filter((node) => configuration.voters.includes(node));
  const found = nemeses.get(what.kind)?.shapes.find((one) => one.shape === what.shape);
  const shape = defined(found, `the nemesis ${what.kind} has no shape ${what.shape}`);
  const { nodesMin, sparesMin = 0 } = shape;
  const { first } = membership;
  if (voters.length < nodesMin || nodes.length - first.length < sparesMin) return undefined;
  return shape.resolve({ nodes, voters, first, leader: cluster.leader }, random);
}

/** Converts fixed victims into a resolved fault that is independent of the leader. */
export function pinnedToResolvedFault({ victims, value }: PinnedVictimsAndValue): ResolvedFault {
  return { victims: victims.map(nodeId), leader: undefined, value };
}
