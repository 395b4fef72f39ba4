import { assertNever } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SimCluster } from '../cluster.ts';
import {
  type AbsurdTermFault,
  injectAbsurdTermFault,
  injectNetworkFault,
  type NetworkFault,
} from './network.ts';
import {
  type WrongDataDirectoryFault,
  injectCopiedDirectoryFault,
  type DiskFault,
  injectDiskFault,
  injectLostDirectoryFault,
  type LostDirectoryFault,
} from './disk.ts';
import { type CrashFault, injectCrashFault } from './crash.ts';
import { type WalLookalikeValuesFault, writeWalLookalikeValues } from './forged-values.ts';
import { injectMembershipFault, type MembershipFault } from './membership.ts';
import { injectMuteLeaderFault, type MuteLeaderFault } from './mute-leader.ts';
import { type VictimSelector, chooseVictims, toFaultHandle } from './victims.ts';
import { injectTriggeredCrash, type TriggeredCrashFault } from './triggered-crash.ts';

/**
 * A fault that only the simulator can inject, in addition to those of `nemesis/`. It is plain JSON
 * with times in simulated nanoseconds. Unspecified details are drawn at injection.
 */
export type SimFault =
  | NetworkFault
  | ClockFault
  | CrashFault
  | PowerFailureFault
  | DiskFault
  | LostDirectoryFault
  | WalLookalikeValuesFault
  | AbsurdTermFault
  | WrongDataDirectoryFault
  | TriggeredCrashFault
  | MuteLeaderFault
  | LeaderTransferFault
  | MembershipFault;

/** Makes node clocks drift or jump. The clocks stay monotonic. */
export interface ClockFault {
  readonly type: 'clock';
  readonly victims: VictimSelector;
  readonly change:
    /** The clock runs fast by `partsPerMillion` until the fault ends. Drifts add up. */
    | { readonly type: 'drift'; readonly partsPerMillion: number }
    /** The clock jumps ahead once, permanently. */
    | { readonly type: 'jump'; readonly aheadNs: number };
}

/** Cuts the power of all victims at once. They lose unsynced data and restart at the heal. */
export interface PowerFailureFault {
  readonly type: 'power-failure';
  readonly victims: VictimSelector;
}

/**
 * Injects a simulator fault.
 *
 * @param random - draws the unspecified details, starting with the victims
 * @returns a handle whose disposal ends the fault; one-time effects are not undone
 */
export async function injectFault(
  cluster: SimCluster,
  fault: SimFault,
  random: SeededRandomGenerator,
): Promise<AsyncDisposable> {
  switch (fault.type) {
    case 'network':
      return injectNetworkFault(cluster, fault, random);
    case 'crash':
      return injectCrashFault(cluster, fault, random);
    case 'clock':
      return injectClockFault(cluster, fault, random);
    case 'power-failure':
      return injectPowerFailure(cluster, fault, random);
    case 'disk':
      return injectDiskFault(cluster, fault, random);
    case 'copied-directory':
      return injectCopiedDirectoryFault(cluster, fault, random);
    case 'forged-values':
      return writeWalLookalikeValues(cluster, fault, random);
    case 'lost-directory':
      return injectLostDirectoryFault(cluster, fault, random);
    case 'membership':
      return injectMembershipFault(cluster, fault, random);
    case 'young-leader':
    case 'young-voter':
    case 'snapshot-sender':
      return injectTriggeredCrash(cluster, fault, random);
    case 'mute-leader':
      return injectMuteLeaderFault(cluster, fault, random);
    case 'absurd-term':
      injectAbsurdTermFault(cluster, fault, random);
      return toFaultHandle([]);
    case 'transfer':
      injectLeaderTransfer(cluster, fault, random);
      return toFaultHandle([]);
    default:
      return assertNever(fault);
  }
}

function injectClockFault(
  cluster: SimCluster,
  { victims, change }: ClockFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const nodes = chooseVictims(cluster, victims, random).map((victim) => cluster.node(victim));
  if (change.type === 'drift')
    return toFaultHandle(nodes.map((node) => node.driftClock(change.partsPerMillion)));
  for (const node of nodes) node.jumpClock(change.aheadNs);
  return toFaultHandle([]);
}

function injectPowerFailure(
  cluster: SimCluster,
  { victims }: PowerFailureFault,
  random: SeededRandomGenerator,
): AsyncDisposable {
  const nodes = chooseVictims(cluster, victims, random).map((victim) => cluster.node(victim));
  for (const node of nodes) node.stop({ type: 'power-failure' });
  return toFaultHandle(nodes.map((node) => () => node.start()));
}

/** Sends a leadership transfer request to a random node (thesis §3.10). */
export interface LeaderTransferFault {
  readonly type: 'transfer';
  /** The first of these nodes is the target. If omitted, the leader chooses. */
  readonly to?: VictimSelector;
}

function injectLeaderTransfer(
  cluster: SimCluster,
  { to }: LeaderTransferFault,
  random: SeededRandomGenerator,
): void {
  const [target] = to === undefined ? [] : chooseVictims(cluster, to, random);
  cluster
    .node(random.pick(cluster.nodes))
    .submitRequest({ type: 'transfer', to: target }, () => {});
}
