// Preload this module (--import) to slow a node down: `slower.ts?share=0.1` uses 10 % more CPU
// while the node handles requests and peer messages.
import diagnostics from 'node:diagnostics_channel';
import http from 'node:http';
import type { Socket } from 'node:net';

const share = Number(new URL(import.meta.url).searchParams.get('share'));

/** Returns the CPU time of all threads since the process started. */
function readCpuMicroseconds(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

let seen = readCpuMicroseconds();

/** Spins for the configured share of the CPU time used since the previous call. */
function burnExtraCpu(): void {
  const until = readCpuMicroseconds();
  const end = until + share * (until - seen);
  let now = until;
  while (now < end) now = readCpuMicroseconds();
  seen = now;
}

diagnostics.subscribe('http.server.request.start', burnExtraCpu);
// Only peer sockets get a listener, because a `data` listener slows an HTTP connection down.
diagnostics.subscribe('net.server.socket', (message) => {
  const { socket } = message as { readonly socket: Socket & { readonly server?: unknown } };
  if (!(socket.server instanceof http.Server)) socket.on('data', burnExtraCpu);
});
