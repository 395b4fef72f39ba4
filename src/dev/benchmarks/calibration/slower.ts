// Loaded into a node before its program (--import), which it makes slower by the share in its address:
// `slower.ts?share=0.1` uses 10 % more CPU, and uses it where the node handles requests and messages.
import diagnostics from 'node:diagnostics_channel';
import http from 'node:http';
import type { Socket } from 'node:net';

const share = Number(new URL(import.meta.url).searchParams.get('share'));

/** Of all threads, since the node began. */
function cpuMicroseconds(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

let seen = cpuMicroseconds();

/** Uses that share of what was used since the last time. */
function burn(): void {
  const until = cpuMicroseconds();
  const end = until + share * (until - seen);
  let now = until;
  while (now < end) now = cpuMicroseconds();
  seen = now;
}

diagnostics.subscribe('http.server.request.start', burn);
// What other nodes send. (Those who listen to the data of a client's connection slow it down.)
diagnostics.subscribe('net.server.socket', (message) => {
  const { socket } = message as { readonly socket: Socket & { readonly server?: unknown } };
  if (!(socket.server instanceof http.Server)) socket.on('data', burn);
});
