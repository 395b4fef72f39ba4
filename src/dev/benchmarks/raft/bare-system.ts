import { startCeiling } from '../../../experiments/bench/load/ceiling.ts';
import type { Operation, PreparedRequest, System } from './system.ts';

/** What the machine and node:http allow at most: our requests, and our answers as they were. */
export async function startBareSystem(options: {
  readonly directory: string;
  readonly port: number;
  readonly requestsFor: (operation: Operation) => readonly PreparedRequest[];
  /** A node's own answers. */
  readonly answers: { readonly write: string; readonly read: string };
}): Promise<System> {
  const { directory, port, answers, requestsFor } = options;
  const server = await startCeiling({
    directory,
    port,
    answers: { GET: answers.read, PUT: answers.write },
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
