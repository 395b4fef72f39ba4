import type { Evidence, InjectedFault } from '../src/contracts/evidence.ts';
import type { Moment, NodeLook } from '../src/contracts/machine.ts';
import { withClients } from '../src/lib/roles.ts';

/** What to change where too little happened for a fault to be felt. */
export const MORE_REQUESTS = 'use a higher --rate or more clients (--concurrency)';
export const MORE_TIME = 'leave more time (--nemesis-interval)';

/** Another node leads a higher term, and is no victim. */
export const election: Evidence = {
  name: 'election',
  isElection: true,
  missing: (fault) =>
    fault.election === null
      ? 'another node to lead a higher term before the heal, saw none: see in cluster.jsonl what ' +
        'the nodes said, and leave more time (--nemesis-interval)'
      : undefined,
  isShown: () => true,
};

/** True when all of these nodes, by default the victims, have roles that clients do not talk to. */
export function haveNoClients(
  { roles, victims }: InjectedFault,
  nodes: readonly string[] = victims,
): boolean {
  return roles !== undefined && withClients(nodes, roles).length === 0;
}

/** True when clients need not notice what happens to the links of the victims. */
export function isHiddenFromClients(fault: InjectedFault): boolean {
  return fault.answersAlone === true || haveNoClients(fault);
}

/** Some requests that were sent to the victims failed or were never answered, if they have clients. */
export function wereRefused(fault: InjectedFault): boolean {
  const { fail, info } = fault.victimOperations;
  return fail + info > 0 || haveNoClients(fault);
}

/** Clients of a victim must have felt it. An answer from elsewhere is what a healthy follower gives. */
export function notFelt(what: string, { victimOperations, victims }: InjectedFault): string {
  const { ok } = victimOperations;
  const expected = `an operation sent there to ${what}`;
  return ok === 0
    ? `${expected}, but none was sent: use more clients (--concurrency) than nodes`
    : `${expected}, but all ${ok} were answered while ${victims.join(', ')} should have been unable ` +
        'to: the fault was not felt, see the logs of the nodes';
}

/** Somebody must have had reason to wait for the links of the victims. */
export function unasked(fault: InjectedFault): string | undefined {
  const { ok, fail, info, delayed = 0 } = fault.victimOperations;
  return ok + fail + info + delayed > 0 || haveNoClients(fault)
    ? undefined
    : 'an operation to be under way there, but none was: use more clients (--concurrency) than nodes';
}

/**
 * What the first victim lacks.
 *
 * @param see - where to look for the reason
 */
export function ofEveryVictim(
  { victims }: InjectedFault,
  missing: (node: string) => string | undefined,
  see: string = 'see seen in cluster.jsonl, and the logs of the nodes',
): string | undefined {
  const first = victims.map(missing).find((sentence) => sentence !== undefined);
  return first === undefined ? undefined : `${first}: ${see}`;
}

type Look<T extends NodeLook['type']> = Extract<NodeLook, { readonly type: T }>;

/** The last look of this type at a victim. */
export function lookAt<T extends NodeLook['type']>(
  { seen = [] }: InjectedFault,
  type: T,
  node: string,
  moment?: Moment,
): Look<T> | undefined {
  return seen.findLast(
    (look): look is Look<T> =>
      look.type === type &&
      look.node === node &&
      (moment === undefined || ('moment' in look && look.moment === moment)),
  );
}
