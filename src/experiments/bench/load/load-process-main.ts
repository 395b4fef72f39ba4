// The entry point of the child process that `LoadProcess` starts.
import { defined } from '../../../lib/assert.ts';
import { loadByHttp } from './http-load.ts';
import type { FromLoadProcess, LoadRequest, LoadProcessCommand } from './load-process.ts';

let stopped = new AbortController();
let go = Promise.withResolvers<void>();

const send = (message: FromLoadProcess): void => void process.send?.(message);

async function notifyAndWait(type: 'begin' | 'end'): Promise<void> {
  go = Promise.withResolvers();
  send({ type });
  await go.promise;
}

async function runRequestedLoad({ url, requests, ...time }: LoadRequest): Promise<void> {
  stopped = new AbortController();
  const { latency, ...seen } = await loadByHttp({
    url,
    connections: requests.length,
    requestsOf: (connection) => defined(requests[connection], 'the requests of the connection'),
    ...time,
    signal: stopped.signal,
    begin: () => notifyAndWait('begin'),
    end: () => notifyAndWait('end'),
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
