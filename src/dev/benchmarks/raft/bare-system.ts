import { startCeiling } from '../../../experiments/bench/load/ceiling.ts';
import type { Operation, System } from './system.ts';
import type { HttpRequest } from '../../../contracts/target.ts';

/**
 * Starts a bare node:http server that returns a node's responses, as the upper bound for this
 * machine.
 */
export async function startBareSystem(options: {
  readonly directory: string;
  readonly port: number;
  readonly requestsFor: (operation: Operation) => readonly HttpRequest[];
  /** The response bodies of a real node. */
  readonly responses: { readonly write: string; readonly read: string };
}): Promise<System> {
  const { directory, port, responses, requestsFor } = options;
  const server = await startCeiling({
    directory,
    port,
    answers: { GET: responses.read, PUT: responses.write },
  });
  return {
    name: 'bare node:http',
    leaderUrl: async () => server.url,
    requestsFor,
    pids: [server.pid],
    syncs: async () => undefined,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
