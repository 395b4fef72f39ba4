// The entry point of the child process that `LoadGeneratorProcess` starts.
import { defined } from '../../../lib/assert.ts';
import { generateHttpLoad } from './http-load.ts';
import type { LoadProcessMessage, HttpLoadJob, LoadProcessCommand } from './load-process.ts';

let stopped = new AbortController();
let go = Promise.withResolvers<void>();

const send = (message: LoadProcessMessage): void => void process.send?.(message);

async function notifyParentAndWait(type: 'begin' | 'end'): Promise<void> {
  go = Promise.withResolvers();
  send({ type });
  await go.promise;
}

async function runRequestedLoad({ requests, ...job }: HttpLoadJob): Promise<void> {
  stopped = new AbortController();
  const { latency, ...seen } = await generateHttpLoad({
    connections: requests.length,
    requestsOf: (connection) =>
      defined(requests[connection], 'a connection has no prepared requests'),
    ...job,
    signal: stopped.signal,
    begin: () => notifyParentAndWait('begin'),
    end: () => notifyParentAndWait('end'),
  });
  send({ type: 'seen', seen, histogram: latency.encode() });
}

process.on('message', (message: LoadProcessCommand) => {
  if (message.type === 'go') return go.resolve();
  if (message.type === 'stop') return stopped.abort();
  runRequestedLoad(message.request).catch((error: Error) => send({ type: 'failed', error }));
});
// The parent process has exited.
process.on('disconnect', () => process.exit());
// Ctrl-C reaches every process in the terminal, but the parent decides when to stop.
process.on('SIGINT', () => {});
send({ type: 'ready' });
