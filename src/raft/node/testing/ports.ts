import { once } from 'node:events';
import net from 'node:net';
import { isBlockedByFetch } from '../../../lib/blocked-ports.ts';

/** Test ports lie below 10,000, where the ports of real clusters start. */
const LOWEST_TEST_PORT = 2000;
/** Each process has its own port range, so that two processes never pick the same free port. */
const PORTS_PER_RANGE = 100;
const PORT_RANGE_COUNT = 80;

let range: Promise<number> | undefined;
let given = 0;

/**
 * Returns a free port that `fetch` does not block and that this process will not hand out again
 * soon.
 */
export async function freePort(): Promise<number> {
  const first = await (range ??= claimPortRange());
  for (;;) {
    const port = first + 1 + (given++ % (PORTS_PER_RANGE - 1));
    if (isBlockedByFetch(port)) continue;
    const server = await tryListenOnPort(port);
    if (server === undefined) continue;
    server.close();
    await once(server, 'close');
    return port;
  }
}

/** Claims a range by listening on its first port for the lifetime of the process. */
async function claimPortRange(): Promise<number> {
  for (let at = process.pid; ; at++) {
    const first = LOWEST_TEST_PORT + (at % PORT_RANGE_COUNT) * PORTS_PER_RANGE;
    const server = await tryListenOnPort(first);
    if (server === undefined) continue;
    server.unref();
    return first;
  }
}

async function tryListenOnPort(port: number): Promise<net.Server | undefined> {
  const server = net.createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => undefined,
  );
}
