import type { DataLocation, DiskObservation } from '../src/contracts/cluster.ts';
import type { EvidenceRequirement, InjectedFault } from '../src/contracts/evidence.ts';
import type { ObservationFaultPhase, NodeObservation } from '../src/contracts/machine.ts';
import { selectServingNodes } from '../src/lib/roles.ts';

/** The hint for a fault that had no effect because the load was too low. */
export const INCREASE_LOAD_HINT = 'use a higher --rate or more clients (--concurrency)';
export const LONGER_INTERVAL_HINT = 'use a longer --nemesis-interval';

/** Evidence that a node other than the victims became leader in a higher term. */
export const election: EvidenceRequirement = {
  name: 'election',
  isElection: true,
  describeMissing: (fault) =>
    fault.election === null
      ? 'expected another node to be elected in a higher term before the heal, but none was: see ' +
        'the node statuses in cluster.jsonl, and use a longer --nemesis-interval or --failover-timeout'
      : undefined,
  isObservedBeforeHeal: () => true,
};

/** Returns whether all given nodes (by default the victims) have roles that serve no clients. */
export function areAllNonServingNodes(
  { roles, victims }: InjectedFault,
  nodes: readonly string[] = victims,
): boolean {
  return roles !== undefined && selectServingNodes(nodes, roles).length === 0;
}

export const UNUSED_LINKS_NOTE = 'the nodes serve clients without messages to each other';

/** Returns whether a fault on the victims' links may be invisible to clients. */
export function mayGoUnnoticedByClients(fault: InjectedFault): boolean {
  // A lease or a weak read mode lets an isolated node serve reads.
  return fault.answersAlone === true || fault.onlyReads === true || areAllNonServingNodes(fault);
}

/**
 * Returns a message unless the victims of a kill or pause, which serve no clients, stopped responding
 * to probes, or the operations on other nodes showed their absence.
 */
export function checkAbsenceWasNoticed({
  responding = [],
  otherAffected = 0,
}: InjectedFault): string | undefined {
  if (responding.length === 0 || otherAffected > 0) return undefined;
  return (
    `expected ${responding.join(', ')} to stop responding to probes, or an operation on another node to ` +
    'fail or wait, but neither happened: make the probe contact the node, and start its server as a child of the launch command'
  );
}

/**
 * Returns a message unless a request to the killed victims failed or timed out. A client that resends
 * its request, as in a session, only waits.
 */
export function checkVictimsWereDown(fault: InjectedFault): string | undefined {
  if (areAllNonServingNodes(fault)) return checkAbsenceWasNoticed(fault);
  const { victims, responding = [], victimOperations } = fault;
  const { fail, info, delayed = 0, answered = 0, servedElsewhere } = victimOperations;
  // A store may fail some operations at any time. A client may turn to another node by itself.
  if (answered > servedElsewhere && responding.length === victims.length) {
    return (
      `expected no response from the victims before the heal, but they responded to probes and to ${answered} ` +
      'operations: the killed processes are not the ones that serve requests, see pid in cluster.jsonl'
    );
  }
  const hasFailed = fail + info > 0 || (delayed > 0 && answered === 0);
  return hasFailed ? undefined : describeNoEffect('fail or time out', fault);
}

const UNNOTICED_CUT_HINT =
  '; send all traffic between nodes to the addresses in peers, or, if the nodes redirect clients or respond without their peers, declare answersAlone in the target';

/** Returns the message for a fault that affected none of the operations sent to its victims. */
export function describeNoEffect(
  what: string,
  { victimOperations, victims, effects }: InjectedFault,
): string {
  const { ok } = victimOperations;
  const expected = `expected an operation on the victims to ${what}`;
  return ok === 0
    ? `${expected}, but none was sent: use more clients (--concurrency) than nodes`
    : `${expected}, but all ${ok} succeeded although ${victims.join(', ')} should have been ` +
        'unavailable: the fault had no effect, see the node logs' +
        (effects.includes('cuts-links') ? UNNOTICED_CUT_HINT : '');
}

/** Returns a message if the victims serve clients but had no operation during the fault. */
export function checkVictimsHadLoad(fault: InjectedFault): string | undefined {
  const { ok, fail, info, delayed = 0 } = fault.victimOperations;
  return ok + fail + info + delayed > 0 || areAllNonServingNodes(fault)
    ? undefined
    : 'expected an operation in flight on the victims, but there was none: use more clients (--concurrency) than nodes';
}

/**
 * Returns the message for the first victim that lacks evidence.
 *
 * @param see - a hint on where to find the cause
 */
export function findMissingVictimEvidence(
  { victims }: InjectedFault,
  missing: (node: string) => string | undefined,
  see: string = 'see "seen" in cluster.jsonl and the node logs',
): string | undefined {
  const first = victims.map(missing).find((message) => message !== undefined);
  return first === undefined ? undefined : `${first}: ${see}`;
}

type VariantByTypeTag<Union, T> = Extract<Union, { readonly type: T }>;

export function lastObservation<T extends NodeObservation['type']>(
  { seen = [] }: InjectedFault,
  type: T,
  node: string,
  moment?: ObservationFaultPhase,
): VariantByTypeTag<NodeObservation, T> | undefined {
  return seen.findLast(
    (observation): observation is VariantByTypeTag<NodeObservation, T> =>
      observation.type === type &&
      observation.node === node &&
      (moment === undefined || ('moment' in observation && observation.moment === moment)),
  );
}

export const SEE_DISK_LOGS_HINT = 'see disks in cluster.jsonl and the node logs';

/** Returns undefined unless a fault on the node's disk may have missed its data. */
export function describeMissedData(node: string, { isUnused }: DataLocation): string | undefined {
  const expected = `expected ${node} to keep its data on the disk`;
  return isUnused === true
    ? `${expected}, but the disk held no file with data of this run (diagnostic logs do not count); the store may use another directory`
    : undefined;
}

/** Returns the disk observations of one type, optionally for one node only. */
export function diskObservations<T extends DiskObservation['type']>(
  { disks = [] }: InjectedFault,
  type: T,
  node?: string,
): readonly VariantByTypeTag<DiskObservation, T>[] {
  return disks.filter(
    (observation): observation is VariantByTypeTag<DiskObservation, T> =>
      observation.type === type && (node === undefined || observation.node === node),
  );
}

/** Describes the disk observations of one type. Nodes with the same description share a line. */
export function describeDiskObservations<T extends DiskObservation['type']>(
  fault: InjectedFault,
  type: T,
  describe: (observation: VariantByTypeTag<DiskObservation, T>) => string | undefined,
): readonly string[] {
  return [...Map.groupBy(diskObservations(fault, type), describe)].flatMap(([text, observations]) =>
    text === undefined ? [] : [`${observations.map(({ node }) => node).join(', ')} ${text}`],
  );
}
