import type { Completion } from '../../contracts/client.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { type LastResponse, lastResponse } from './request-context.ts';

/**
 * Performs an operation of a target file, whose code does not see that its `HttpClient` followed a
 * redirect. The server is named by its address unless it is a node of the cluster.
 */
export async function invokeNotingRedirect(
  invoke: () => Promise<Completion>,
  cluster: Pick<Cluster, 'nodes' | 'url'> | undefined,
): Promise<Completion> {
  const redirect: LastResponse = {};
  const completion = await lastResponse.run(redirect, invoke);
  if (redirect.origin === undefined || completion.type !== 'ok') return completion;
  const { origin, host } = new URL(redirect.origin);
  const node = cluster?.nodes.find((one) => URL.parse(cluster.url(one))?.origin === origin);
  return { servedBy: node ?? host, ...completion, isRedirected: true };
}
