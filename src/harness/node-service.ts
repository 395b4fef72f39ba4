import type { NodeId } from '../contracts/names.ts';
import { getOrCreate } from '../lib/get-or-create.ts';
import type { FinishedOperation } from './recorder.ts';
import { PLAIN_WRITES } from './unwritten-keys.ts';

/** A node serves beside the others once it has taken this many turns with them in one period. */
const TURNS_MIN = 3;
/** Consecutive failures must be this unlikely at the node's earlier rate of failures, such as conflicts. */
const CHANCE_MAX = 1e-4;

interface Service {
  /** The operations up to the last success, and the role that the node then reported. */
  readonly before: { ok: number; failed: number; role: string | undefined };
  turns: number;
  /** The number of all successes minus that of all failures. */
  balance: number;
  refusal: Refusal | undefined;
}

/** The failures of one node since its last success. */
export interface Refusal {
  readonly node: NodeId;
  readonly sinceNs: number;
  readonly untilNs: number;
  readonly count: number;
  readonly error: string;
  readonly isBeyondChance: boolean;
  /** Whether a write without a condition has failed. */
  readonly hasPlainWrite: boolean;
  /** The balance of each node at the first failure. */
  readonly balances: ReadonlyMap<Service, number>;
}

/**
 * Finds the nodes of a store without a leader that have ceased to serve one class of operations.
 *
 * A store may have a leader although its target declares none, and a former leader rightly refuses
 * operations. So only a node counts that has served most of its operations, side by side with other nodes.
 */
export class NodeServiceTracker {
  readonly #services = new Map<NodeId, Service>();
  readonly #roleOf: (node: NodeId) => string | undefined;
  #lastServer: NodeId | undefined;

  constructor(roleOf: (node: NodeId) => string | undefined) {
    this.#roleOf = roleOf;
  }

  /** Takes the operations of the periods in which all nodes are healthy and no fault is active. */
  record({ node, invocation, completion, invokedNs, completedNs }: FinishedOperation): void {
    const service = getOrCreate(this.#services, node, (): Service => ({
      before: { ok: 0, failed: 0, role: undefined },
      turns: 0,
      balance: 0,
      refusal: undefined,
    }));
    const { before, refusal } = service;
    // A node that cannot write may still refuse a comparison.
    if (completion.type === 'ok' && completion.applied === false && refusal?.hasPlainWrite) return;
    service.balance += completion.type === 'ok' ? 1 : -1;
    if (completion.type !== 'ok') {
      const { sinceNs = invokedNs, count = 0 } = refusal ?? {};
      const rate = (before.failed + 1) / (before.ok + before.failed + 1);
      const isBeyondChance = count > 0 && rate ** (count + 1) <= CHANCE_MAX;
      const { error } = completion;
      service.refusal = {
        node,
        sinceNs,
        untilNs: completedNs,
        count: count + 1,
        error,
        isBeyondChance,
        hasPlainWrite: refusal?.hasPlainWrite === true || PLAIN_WRITES.has(invocation.f),
        balances:
          refusal?.balances ?? new Map(this.#services.values().map((one) => [one, one.balance])),
      };
      return;
    }
    // An outage says nothing about the usual rate.
    if (refusal?.isBeyondChance === false) before.failed += refusal.count;
    before.ok++;
    before.role = this.#roleOf(node) ?? before.role;
    service.refusal = undefined;
    if (this.#lastServer !== node) service.turns++;
    this.#lastServer = node;
  }

  /** Takes a delay of Gong itself out of the refusals. */
  discount(lateNs: number): void {
    for (const service of this.#services.values())
      service.refusal &&= { ...service.refusal, sinceNs: service.refusal.sinceNs + lateNs };
  }

  beginPeriod(): void {
    for (const service of this.#services.values()) {
      service.refusal = undefined;
      if (service.turns < TURNS_MIN) service.turns = 0;
    }
  }

  /** Lists the nodes whose refusals no change of a role would explain. */
  listServingNodes(): readonly NodeId[] {
    return [...this.#services].flatMap(([node, { before, turns }]) =>
      turns >= TURNS_MIN && before.ok > before.failed && before.role === this.#roleOf(node)
        ? node
        : [],
    );
  }

  /** An overloaded store fails on all nodes, so another node must have served most of its operations meanwhile. */
  listRefusals(): readonly Refusal[] {
    return this.listServingNodes()
      .flatMap((node) => this.#services.get(node)?.refusal ?? [])
      .filter(({ balances }) => balances.entries().some(([other, then]) => other.balance > then));
  }
}
