import type { Evidence, FaultContext, InjectedFault } from '../src/contracts/evidence.ts';
import { formatDuration } from '../src/lib/duration.ts';
import { haveNoClients, isHiddenFromClients, notFelt } from './evidence.ts';

/** Of a cut that lasts so many election timeouts both sides have tried to cross it. */
const ELECTION_TIMEOUTS_HELD = 2;

/** Of a cut both sides must have been asked, or nobody knows what they would have said. */
const bothSides: Evidence = {
  name: 'both-sides',
  missing: (fault) => unaskedSide(fault)?.sentence,
};

/**
 * An operation sent to a victim failed, timed out, or was held until the heal; none was served by a node on the
 * other side, nothing crossed the cut links, and something waited at them. An answer from elsewhere is no
 * evidence: a healthy follower forwards to its leader.
 */
export const cutOffSide: Evidence = {
  name: 'cut-off-side',
  service: 'gone',
  isOfCut: true,
  implies: [bothSides],
  missing(fault, context) {
    // Nobody asked the victims: that is said of both sides, and nothing can have been felt there.
    if (unaskedSide(fault)?.isOfVictims === true) return missingHold(fault, context, true);
    const { fail, info, leaked = 0, delayed = 0 } = fault.victimOperations;
    if (leaked > 0) {
      return (
        `no operation to cross the cut, but the cut leaked: ${leaked} that were sent there were ` +
        'answered by nodes on the other side before the heal: see links in cluster.jsonl, and whether ' +
        'nodes reach each other by another way than their links'
      );
    }
    const missing = missingHold(fault, context, true);
    if (missing !== undefined) return missing;
    return fail + info + delayed > 0 || (isHiddenFromClients(fault) && fault.links !== undefined)
      ? undefined
      : notFelt('fail, time out or wait until the heal', fault);
  },
  seen: seenOfLinks,
};

/**
 * Nothing crossed the cut links, and something waited at them: for shapes that leave every node a way to a
 * quorum, so that clients need not feel it.
 */
export const linksCut: Evidence = {
  name: 'links-cut',
  isOfCut: true,
  implies: [bothSides],
  missing: (fault, context) => missingHold(fault, context, false),
  seen: seenOfLinks,
};

/**
 * What the links themselves counted.
 *
 * @param isBothWays - nodes of both sides try to reach each other
 */
function missingHold(
  { links, startedNs, healedNs }: InjectedFault,
  { isScheduled, electionTimeoutNsMax }: FaultContext,
  isBothWays: boolean,
): string | undefined {
  if (links === undefined) return undefined;
  if (links.forwardedBytes > 0) {
    return (
      `nothing to cross the cut links, but the cut leaked: ${links.forwardedBytes} bytes crossed ` +
      `${links.leaked.join(', ')}: the cluster does not cut what it says it cuts`
    );
  }
  const { heldFromVictimsBytes: from, heldToVictimsBytes: to, heldBytes = from + to } = links;
  const otherWay = 'nodes reach each other by another way, or are not alive: see their logs';
  // Of links that a schedule names: with another leader nobody may have anything to send there.
  if (heldBytes === 0 && !isScheduled) {
    return `something to wait at the cut links, but they held nothing: ${otherWay}`;
  }
  if (healedNs - startedNs < ELECTION_TIMEOUTS_HELD * electionTimeoutNsMax) return undefined;
  if (!isBothWays || (from > 0 && to > 0)) return undefined;
  return (
    `nodes of both sides to try to reach the other, but the links held ${from} bytes from the ` +
    `victims and ${to} to them: ${otherWay}`
  );
}

function unaskedSide(
  fault: InjectedFault,
): { readonly isOfVictims: boolean; readonly sentence: string } | undefined {
  const { victims, victimOperations, otherOperations } = fault;
  const change =
    'use more clients (--concurrency) than nodes, a higher --rate, or leave more time ' +
    '(--nemesis-interval)';
  const sentence = (side: string): string =>
    `operations under way on both sides of the cut, but none was sent to ${side}: ${change}`;
  const partly = partialSides(fault);
  if (partly !== undefined) {
    const unasked = partly.find(
      (side) => !haveNoClients(fault, side) && !side.some((node) => fault.asked?.includes(node)),
    );
    if (unasked === undefined) return undefined;
    return { isOfVictims: false, sentence: sentence(unasked.join(', ')) };
  }
  const { ok, fail, info, delayed = 0 } = victimOperations;
  const isOfVictims =
    victims.length > 0 && ok + fail + info + delayed === 0 && !haveNoClients(fault);
  const others = (fault.voters ?? []).filter((node) => !victims.includes(node));
  if (!isOfVictims && (otherOperations !== 0 || haveNoClients(fault, others))) return undefined;
  return { isOfVictims, sentence: sentence(isOfVictims ? victims.join(', ') : 'the other nodes') };
}

/**
 * The sides of a cut whose victims stand on all of them, as those of a bridge; undefined where the
 * victims are one side, or it is not known who was asked.
 */
function partialSides({ required, value, asked }: InjectedFault): readonly string[][] | undefined {
  if (!required.includes(linksCut.name) || asked === undefined) return undefined;
  if (typeof value !== 'object' || value === null || !('groups' in value)) return undefined;
  const { groups } = value;
  return Array.isArray(groups) ? groups.map((group) => [group].flat().map(String)) : undefined;
}

function seenOfLinks({ links, injectionNs }: InjectedFault): readonly string[] {
  if (links === undefined) return [];
  const within = injectionNs === undefined ? '' : ` within ${formatDuration(injectionNs)}`;
  return [`${links.links} links cut${within}, ${links.forwardedBytes} bytes through`];
}
