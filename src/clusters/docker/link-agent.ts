/**
 * The agent that runs in its own container in a pod's network namespace. It proxies the node's
 * outgoing connections, so that they can be held, delayed and reset. It exits when the harness
 * closes its stdin. Its argument is the pod's address.
 */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { errorMessage } from '../../lib/text.ts';
import { LinkProxyManager } from '../local/link-table.ts';
import {
  type AgentResult,
  type AgentResponseMessage,
  PROBE_PORT,
  type ReachabilityRequest,
  type AgentRequestMessage,
} from './agent-protocol.ts';

/** Timeout for one connection attempt. The kernel would retransmit only after a second. */
const CONNECT_TIMEOUT_MS = 250;

const links = new LinkProxyManager();

function sendToHarness(message: AgentResponseMessage): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

async function handleRequest({ id, request }: AgentRequestMessage): Promise<void> {
  try {
    const result: AgentResult =
      request.type === 'reach'
        ? await findReachableHosts(request)
        : await links.handleRequest(request);
    sendToHarness({ id, result });
  } catch (error) {
    sendToHarness({ id, failure: errorMessage(error) });
  }
}

async function findReachableHosts({
  hosts,
  limitMs,
}: ReachabilityRequest): Promise<readonly string[]> {
  const deadline = performance.now() + limitMs;
  const reached = await Promise.all(
    hosts.map(async (host) => {
      for (let leftMs = limitMs; leftMs > 0; leftMs = deadline - performance.now()) {
        if (await canConnect(host, Math.min(leftMs, CONNECT_TIMEOUT_MS))) return true;
      }
      return false;
    }),
  );
  return hosts.filter((_, i) => reached[i]);
}

function canConnect(host: string, limitMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port: PROBE_PORT });
    const end = (isConnected: boolean): void => {
      clearTimeout(timer);
      // Resetting a socket that is still connecting would wait until it has connected.
      if (isConnected) socket.resetAndDestroy();
      else socket.destroy();
      resolve(isConnected);
    };
    // Poll the sockets once more first, because a busy machine may have delayed this process.
    const timer = setTimeout(() => setImmediate(() => end(false)), limitMs);
    socket.on('connect', () => end(true));
    socket.on('error', () => end(false));
  });
}

const probes = createServer((socket) => {
  socket.on('error', () => {});
  socket.resume();
});
// The agent is started with `node --eval`, so no script name precedes its argument.
probes.listen(PROBE_PORT, process.argv[1]);
await once(probes, 'listening');
const input = createInterface({ input: process.stdin });
input.on('line', (line) => {
  // The sender is the same version of Gong, so its messages need no validation.
  void handleRequest(JSON.parse(line) as AgentRequestMessage);
});
input.on('close', () => process.exit(0));
sendToHarness({ id: 0, result: null });
