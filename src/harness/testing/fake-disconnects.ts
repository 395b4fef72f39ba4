import type { Completion } from '../../contracts/client.ts';
import type { ClientControl } from '../../contracts/machine.ts';
import type { NodeId } from '../../contracts/names.ts';
import { makeRandom } from '../../lib/prng.ts';

type Fate = 'truncated' | 'delivered' | undefined;

/** Abandons requests to a fake store, which performs only those that it has received whole. */
export class FakeDisconnects implements ClientControl {
  readonly #draws = new Map<NodeId, () => Fate>();

  readonly abandonRequests: ClientControl['abandonRequests'] = (nodes, { probability, seed }) => {
    const random = makeRandom(seed);
    const seen = nodes.map((node) => {
      const counts = { type: 'disconnects' as const, node, truncated: 0, delivered: 0 };
      this.#draws.set(node, () => {
        if (random.float() >= probability) return undefined;
        const fate = random.pick(['truncated', 'delivered'] as const);
        counts[fate]++;
        return fate;
      });
      return counts;
    });
    const heal = async (): Promise<void> => nodes.forEach((node) => this.#draws.delete(node));
    return { seen, [Symbol.asyncDispose]: heal };
  };

  healAll(): void {
    this.#draws.clear();
  }

  /** @param drop - takes the time of a request that the node never performs */
  send(
    node: NodeId,
    serve: () => Promise<Completion>,
    drop: () => Promise<unknown>,
  ): Promise<Completion> {
    const fate = this.#draws.get(node)?.();
    if (fate === undefined) return serve();
    const ended = fate === 'delivered' ? serve() : drop();
    return ended.then(() => ({ type: 'info', error: 'ECONNRESET' }));
  }
}
