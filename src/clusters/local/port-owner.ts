import { readdir, readFile, readlink } from 'node:fs/promises';

const TCP_LISTEN_STATE = '0A';
/** The local addresses that conflict with ours: 127.0.0.1 and the wildcard, in IPv4 and IPv6. */
const LOOPBACK_WILDCARD_HEX = [
  '0100007F',
  '00000000',
  '0000000000000000FFFF00000100007F',
  '00000000000000000000000000000000',
];

/**
 * Describes the process that uses a TCP port, such as `pid 4121 (node server.js)`. This works only
 * on Linux, and without root only for the same user's processes.
 */
export async function describePortOwner(port: number): Promise<string | undefined> {
  const all = await listSocketsOnPort(port);
  // Without a listening socket, a connection may have this local port.
  const inode = (all.find((socket) => socket.state === TCP_LISTEN_STATE) ?? all[0])?.inode;
  if (inode === undefined) return undefined;
  const pid = await pidWithSocket(inode);
  if (pid === undefined) return undefined;
  const command = await readOrEmpty(`/proc/${pid}/cmdline`);
  const commandLine = command.split('\0').join(' ').trim();
  return `pid ${pid} (${commandLine.length > 60 ? `${commandLine.slice(0, 59)}…` : commandLine})`;
}

/** Returns whether a socket listens on the port, without connecting. Always false outside Linux. */
export async function hasListener(port: number): Promise<boolean> {
  return (await listSocketsOnPort(port)).some((socket) => socket.state === TCP_LISTEN_STATE);
}

/** Returns the rows of /proc/net/tcp and tcp6 with this local port (see proc_pid_net(5)). */
async function listSocketsOnPort(port: number): Promise<{ state: string; inode: string }[]> {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const tables = await Promise.all(['/proc/net/tcp', '/proc/net/tcp6'].map(readOrEmpty));
  return tables
    .flatMap((table) => table.split('\n').slice(1))
    .map((row) => row.trim().split(/\s+/))
    .filter((fields) => LOOPBACK_WILDCARD_HEX.some((address) => fields[1] === address + suffix))
    .map((fields) => ({ state: fields[3] ?? '', inode: fields[9] ?? '' }));
}

async function pidWithSocket(inode: string): Promise<string | undefined> {
  const wanted = `socket:[${inode}]`;
  for (const pid of (await readdirOrEmpty('/proc')).filter((name) => /^\d+$/.test(name))) {
    for (const fd of await readdirOrEmpty(`/proc/${pid}/fd`)) {
      const target = await readlink(`/proc/${pid}/fd/${fd}`).catch(() => '');
      if (target === wanted) return pid;
    }
  }
  return undefined;
}

// Reading fails outside Linux, for another user's process, and for a process that just exited.
async function readOrEmpty(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}

async function readdirOrEmpty(path: string): Promise<string[]> {
  return readdir(path).catch(() => []);
}
