import type { Link, NodeId } from '../../contracts/names.ts';
import { AGENT_UID, PROBE_PORT } from './agent-protocol.ts';
import { CLIENT_PORT, PEER_PORT } from './pod.ts';

/** The packet-level faults on a link between two pods. */
export interface LinkPacketState extends Link {
  readonly isCut: boolean;
  /** The probability that a packet is dropped. */
  readonly loss: number;
}

export interface PodAddress {
  readonly node: NodeId;
  readonly address: string;
}

/** Returns the port of the proxy for the link to the pod with this index. */
export function proxyPort(pod: number): number {
  return 7_300 + pod;
}

/** The destination ports of all connections that a pod opens to another pod. */
const INTER_POD_PORTS = `${PEER_PORT},${CLIENT_PORT},${PROBE_PORT}`;

/**
 * Returns a pod's initial `iptables-restore --noflush` input. The rules redirect connections to
 * peer ports to the agent's proxies, and create chains that count dropped packets.
 */
export function buildProxyRedirectRules(node: NodeId, pods: readonly PodAddress[]): string {
  const others = pods.filter((pod) => pod.node !== node);
  const redirects = pods.flatMap((pod, i) =>
    pod.node === node
      ? []
      : [
          `-A OUTPUT -d ${pod.address} -p tcp --dport ${PEER_PORT} ` +
            `-m owner ! --uid-owner ${AGENT_UID} -j REDIRECT --to-ports ${proxyPort(i)}`,
        ],
  );
  const counters = others.flatMap((pod) => [
    inboundChainName(pod.node),
    outboundChainName(pod.node),
  ]);
  return joinLines(
    '*nat',
    ':OUTPUT ACCEPT [0:0]',
    ...redirects,
    'COMMIT',
    '*filter',
    ':GONG - [0:0]',
    ...counters.map((chain) => `:${chain} - [0:0]`),
    '-A INPUT -j GONG',
    ...counters.map((chain) => `-A ${chain} -j DROP`),
    'COMMIT',
  );
}

/**
 * Returns the complete filter for packets that arrive at `node`, to be applied atomically. Packets
 * are dropped at the receiver, because dropping at the sender would return an error to it.
 */
export function packetFilterRules(
  node: NodeId,
  pods: readonly PodAddress[],
  wires: readonly LinkPacketState[],
): string {
  const state = (from: NodeId, to: NodeId): LinkPacketState | undefined =>
    wires.find((wire) => wire.from === from && wire.to === to);
  const rules = pods
    .filter((pod) => pod.node !== node)
    .flatMap(({ node: other, address }) => {
      const [inward, outward] = [state(other, node), state(node, other)];
      const from = `-A GONG -s ${address}`;
      // A two-way cut drops all ports and protocols.
      if (inward?.isCut === true && outward?.isCut === true) return [`${from} -j DROP`];
      const lose = (loss: number): string => `-m statistic --mode random --probability ${loss}`;
      const tcp: string[] = [];
      if (inward?.isCut === true) tcp.push(`-m multiport --dports ${INTER_POD_PORTS} -j DROP`);
      if (outward?.isCut === true) tcp.push(`-m multiport --sports ${INTER_POD_PORTS} -j DROP`);
      if (inward !== undefined && inward.loss > 0) {
        tcp.push(`--dport ${PEER_PORT} ${lose(inward.loss)} -j ${inboundChainName(other)}`);
      }
      if (outward !== undefined && outward.loss > 0) {
        tcp.push(`--sport ${PEER_PORT} ${lose(outward.loss)} -j ${outboundChainName(other)}`);
      }
      return tcp.map((rule) => `${from} -p tcp ${rule}`);
    });
  return joinLines('*filter', ':GONG - [0:0]', ...rules, 'COMMIT');
}

/**
 * Parses a link's dropped-packet count from the output of `iptables-save -c`.
 *
 * @param end - the end of the link whose pod produced the output
 */
export function parseDroppedPacketCount(
  saved: string,
  { from, to }: Link,
  end: 'to' | 'from',
): number {
  const chain = end === 'to' ? inboundChainName(from) : outboundChainName(to);
  const match = new RegExp(`^\\[(\\d+):\\d+\\] -A ${chain} -j DROP$`, 'm').exec(saved);
  return Number(match?.[1] ?? 0);
}

/** The chain that counts drops on connections that `other` opened to this node. */
function inboundChainName(other: NodeId): string {
  return `GONG-${other}-DIALS`;
}

/** The chain that counts drops on connections that this node opened to `other`. */
function outboundChainName(other: NodeId): string {
  return `GONG-${other}-ANSWERS`;
}

function joinLines(...all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join('');
}
