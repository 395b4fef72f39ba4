/** Compaction and defragmentation, which operators and Kubernetes run while a cluster serves. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultContext, FaultNode, NemesisDefinition } from '../../contracts/custom-nemesis.ts';
import { SECOND } from '../../lib/duration.ts';
import type { JsonObject } from '../responses.ts';
import { toStoreError } from '../store-error.ts';
import type { EtcdCredentials } from './access.ts';
import { asNumber, type GatewayResult, toBase64 } from './gateway.ts';
import { connectAlone } from './grpc.ts';
import { headerOf } from './members.ts';

const REQUEST_TIMEOUT_NS = 2 * SECOND;
const DEFRAGMENT_TIMEOUT_NS = 20 * SECOND;
/** Watchers need some time to learn the compacted revision, and to resume from it. */
const COMPACTION_INTERVAL_MS = 250;
/** A key in the prefix that Gong's user may read. */
const PROBED_KEY = toBase64('gong-compaction');

interface Compactions {
  readonly node: FaultNode;
  /** The revision of the first compaction. */
  readonly revision: number;
  stop(): Promise<void>;
}

export function makeMaintenanceFaults(
  getAccess: () => EtcdCredentials,
): Readonly<Record<string, NemesisDefinition>> {
  const send = async (
    { url }: FaultNode,
    path: string,
    body: object,
    timeoutNs: number = REQUEST_TIMEOUT_NS,
  ): Promise<GatewayResult> => {
    await using gateway = connectAlone(url, getAccess());
    return await gateway.send(path, body, timeoutNs);
  };
  const request = async (...args: Parameters<typeof send>): Promise<JsonObject> => {
    const result = await send(...args);
    if (result.type !== 'answer') throw new Error(result.error);
    return result.response;
  };
  const compactOnce = async (node: FaultNode): Promise<number> => {
    const read = await request(node, '/v3/kv/range', { key: PROBED_KEY });
    const revision = asNumber(headerOf(read)['revision']);
    await request(node, '/v3/kv/compaction', { revision });
    return revision;
  };
  const compact: NemesisDefinition<Compactions> = {
    effects: ['discards-history'],
    async inject(context) {
      const node = context.leader ?? pickNode(context);
      const revision = await compactOnce(node);
      const stopped = new AbortController();
      const repeat = async (): Promise<never> => {
        for (;;) {
          await sleep(COMPACTION_INTERVAL_MS, undefined, { signal: stopped.signal });
          // Other faults make single compactions fail, as does a revision that has not changed.
          await compactOnce(node).catch(() => {});
        }
      };
      const repeating = repeat().catch(() => {});
      return { node, revision, stop: () => (stopped.abort(), repeating) };
    },
    async evidence(_, { node, revision }) {
      const old = { key: PROBED_KEY, revision: revision - 1, serializable: true };
      const result = await send(node, '/v3/kv/range', old);
      return result.type !== 'answer' && toStoreError(result.error).missing === 'revision';
    },
    heal: (_, compactions) => compactions?.stop(),
  };
  const defragment: NemesisDefinition = {
    // The member responds when it has replaced its database file.
    inject: (context) =>
      request(pickNode(context), '/v3/maintenance/defragment', {}, DEFRAGMENT_TIMEOUT_NS),
  };
  return { compact, defragment };
}

function pickNode({ nodes, random }: FaultContext): FaultNode {
  return random.pick(nodes);
}
