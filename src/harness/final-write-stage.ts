import type { NodeId } from '../contracts/names.ts';
import { defined } from '../lib/assert.ts';
import { awaitAllSettled } from '../lib/await-all-settled.ts';
import { formatDuration, SECOND } from '../lib/duration.ts';
import { selectServingNodes } from '../lib/roles.ts';
import { plural } from '../lib/text.ts';
import { LogicalClient } from './interpreter/logical-client.ts';
import type { ClientDependencies } from './interpreter/ports.ts';
import type { ClusterStatusPoller } from './observer.ts';
import type { UnwrittenKey } from './unwritten-keys.ts';

const WRITERS = { default: 4, costly: 1 };
const ATTEMPTS_PER_NODE_MIN = 2;
const ROUND_PAUSE_NS = SECOND / 10;

export interface FinalWriteOptions {
  /** Their recorder must not write to the history, whose keys the checker has already closed. */
  readonly ports: ClientDependencies;
  readonly observer: ClusterStatusPoller;
  readonly hasCostlyClients: boolean;
  readonly timeoutNs: number;
  readonly signal: AbortSignal;
}

/** The sentence of a stall, or the reason why keys were left untested. */
export type FinalWriteProblem = { readonly type: 'stall' | 'skipped'; readonly text: string };

/**
 * Writes the keys whose last write has failed. The workload replaces its keys, and the final reads
 * change none, so a key that never accepts a write again would go unnoticed.
 */
export async function performFinalWrites(
  keys: readonly UnwrittenKey[],
  options: FinalWriteOptions,
): Promise<FinalWriteProblem | undefined> {
  const { ports, observer, timeoutNs, signal } = options;
  const { clock } = ports;
  const nodes = selectServingNodes(observer.voters, observer.view().roles);
  const waiting = keys.filter(({ node }) => node === undefined || nodes.includes(node));
  const beganNs = clock.now();
  const blocked = new Map<UnwrittenKey, string>();
  const write = async (): Promise<void> => {
    // A writer stays with the node that has accepted its last write.
    let turn = Math.max(
      0,
      nodes.findIndex((node) => node === observer.leader()),
    );
    const chooseNode = (): NodeId => defined(nodes[turn % nodes.length], 'no node serves clients');
    await using client = new LogicalClient(ports, chooseNode, 0, 1);
    while (blocked.size === 0 && clock.now() < beganNs + timeoutNs && !signal.aborted) {
      const key = waiting.shift();
      if (key === undefined) return;
      const endNs = clock.now() + timeoutNs;
      for (let attempts = 1; !signal.aborted; attempts++, turn++) {
        if (key.node !== undefined) turn = nodes.indexOf(key.node);
        const isLate = clock.now() >= endNs;
        const completion = await client.perform(key.drawWrite());
        if (completion.type === 'ok' || completion.missing !== undefined) break;
        if (isLate && attempts >= ATTEMPTS_PER_NODE_MIN * nodes.length)
          return void blocked.set(key, completion.error);
        if (attempts % nodes.length === 0) await clock.sleep(ROUND_PAUSE_NS, signal);
      }
    }
  };
  const writers = WRITERS[options.hasCostlyClients ? 'costly' : 'default'];
  let obstacle = await findObstacle(options);
  if (obstacle === undefined) await awaitAllSettled(Array.from({ length: writers }, write));
  const [error] = blocked.values();
  if (error !== undefined)
    obstacle = error.startsWith('the driver ') ? error : await findObstacle(options);
  if (error !== undefined && obstacle === undefined) {
    const [{ node } = {}] = blocked.keys();
    const names = [...blocked.keys()]
      .flatMap((key) => (key.node === node ? key.name : []))
      .join(', ');
    const subject =
      node === undefined ? 'no node accepted a' : `after the audit, ${node} accepted no`;
    const text = `${subject} write to ${names} for ${formatDuration(timeoutNs)}, although all nodes were up and no fault was active: ${error}`;
    return { type: 'stall', text };
  }
  const left = waiting.length + blocked.size;
  if (left === 0 || signal.aborted) return undefined;
  const text = `the final writes skipped ${plural(left, 'key')}: ${obstacle ?? 'the other keys took the whole progress timeout'}`;
  return { type: 'skipped', text };
}

/** Returns why a correct store might refuse a key. Any node may be the only one that serves the key. */
async function findObstacle({ observer, signal }: FinalWriteOptions): Promise<string | undefined> {
  const damaged = observer.voters.find((node) => observer.isDamaged(node));
  if (damaged !== undefined) return `${damaged} may still have damaged files`;
  const findSilent = () => observer.voters.find((node) => observer.status(node) === undefined);
  // A busy node may miss a single probe.
  await observer.waitUntil(() => findSilent() === undefined, 2 * SECOND, signal);
  return findSilent() && `${findSilent()} does not respond`;
}
