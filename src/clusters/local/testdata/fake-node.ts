/**
 * A fake node for cluster tests. It reports its status over HTTP, counts its starts in its data
 * directory and exchanges text with peers. It exits when its stdin closes.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer, type Socket } from 'node:net';
import { join } from 'node:path';
import type { LaunchRequest } from '../../../contracts/target.ts';

/** The response to `GET /status`. */
export interface FakeStatus {
  readonly node: string;
  readonly pid: number;
  /** The number of starts with this data directory. */
  readonly starts: number;
  /** All text received from peers since this start, in order of arrival. */
  readonly received: string;
  /** The number of incoming peer connections that have closed since this start. */
  readonly ended: number;
  /** The peers to which this node has an outgoing connection. */
  readonly dialled: readonly string[];
  /** The uptime, measured with the monotonic clock. */
  readonly upMs: number;
}

const request = JSON.parse(process.argv[2] ?? '') as LaunchRequest;
const startsFile = join(request.dataDir, 'starts');
appendFileSync(startsFile, '.');
const starts = readFileSync(startsFile, 'utf8').length;
const outgoing = new Map<string, Socket>();
const grown: Buffer[] = [];
let received = '';
let ended = 0;

process.stdout.write(`${request.node} runs\n`);
process.stdin.resume().on('end', () => process.exit(0));
if (request.settings['crash'] === request.node) process.exit(3);
// Simulate a node that ignores SIGTERM.
if (request.settings['deaf'] === request.node) process.on('SIGTERM', () => {});

createTcpServer((socket) => {
  socket.on('data', (chunk) => (received += chunk.toString()));
  socket.on('error', () => {});
  socket.on('close', () => (ended += 1));
}).listen(request.peerPort, request.host);

// Disable the keep-alive timeout, which after a long pause would drop unread requests.
createServer({ keepAliveTimeout: 0 }, (http, response) => {
  const url = new URL(http.url ?? '/', 'http://fake');
  if (url.pathname === '/send') handleSendToPeer(url);
  if (url.pathname === '/exit') process.exit(3);
  if (url.pathname === '/work') burnCpu(Number(url.searchParams.get('ms')));
  if (url.pathname === '/grow') grown.push(Buffer.alloc(Number(url.searchParams.get('bytes')), 1));
  const status: FakeStatus = {
    node: request.node,
    pid: process.pid,
    starts,
    received,
    ended,
    dialled: [...outgoing.keys()],
    upMs: performance.now(),
  };
  response.end(JSON.stringify(status));
}).listen(request.clientPort, request.host);

/** Handles `/send?to=n2&text=…`, reusing one connection per peer. */
function handleSendToPeer(url: URL): void {
  const to = url.searchParams.get('to') ?? '';
  let socket = outgoing.get(to);
  if (socket === undefined) {
    const peer = request.peers.find(({ id }) => id === to);
    if (peer === undefined) return;
    socket = connect(peer.port, peer.host);
    socket.on('error', () => {});
    socket.on('close', () => outgoing.delete(to));
    socket.resume();
    outgoing.set(to, socket);
  }
  socket.write(url.searchParams.get('text') ?? '');
}

/** Handles `/work?ms=…` by consuming that much CPU time. */
function burnCpu(ms: number): void {
  const before = process.cpuUsage();
  const usedUs = (): number => {
    const { user, system } = process.cpuUsage(before);
    return user + system;
  };
  while (usedUs() < ms * 1000);
}
