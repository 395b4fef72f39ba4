import type { ListeningSocket } from '../contracts/cluster.ts';

const TCP_LISTEN_STATE = '0A';
/** No other column has two digits with a leading zero. */
const TIME_WAIT_COLUMN = ' 06 ';
const WILDCARD_HOSTS = ['0.0.0.0', '[::]'];

/** A row of `/proc/net/tcp` or `tcp6`; see proc_pid_net(5). */
export interface TcpSocket {
  /** The local address. An IPv6 address is in brackets. */
  readonly host: string;
  readonly port: number;
  readonly isListening: boolean;
  readonly uid: number;
  readonly inode: string;
}

/** Parses the contents of one or several socket tables, without the closed connections. */
export function parseSocketTables(text: string): readonly TcpSocket[] {
  return text.split('\n').flatMap((row) => {
    // Clients that time out leave many thousands of these rows.
    if (row.includes(TIME_WAIT_COLUMN)) return [];
    const [, local = '', , state, , , , uid, , inode = ''] = row.trim().split(/\s+/);
    const [, hex, port = ''] = /^([\dA-F]{8}|[\dA-F]{32}):([\dA-F]{4})$/.exec(local) ?? [];
    if (hex === undefined) return [];
    const isListening = state === TCP_LISTEN_STATE;
    return [
      {
        host: parseAddress(hex),
        port: Number.parseInt(port, 16),
        isListening,
        uid: Number(uid),
        inode,
      },
    ];
  });
}

/** An address consists of hexadecimal words in the byte order of the machine. */
function parseAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32();
  const text = bytes.toString('hex');
  if (bytes.length === 4 || text.startsWith(`${'0'.repeat(20)}ffff`))
    return bytes.subarray(-4).join('.');
  return new URL(`http://[${text.replaceAll(/(.{4})(?!$)/g, '$1:')}]`).hostname;
}

/** Returns whether a connection to one of these IPv4 addresses reaches the socket. */
export function acceptsAt({ host }: TcpSocket, addresses: readonly string[]): boolean {
  return WILDCARD_HOSTS.includes(host) || addresses.includes(host);
}

/** @param addresses - the addresses at which Gong reaches the node */
export function listListeners(
  sockets: readonly TcpSocket[],
  addresses: readonly string[],
): readonly ListeningSocket[] {
  return sockets
    .filter(({ isListening }) => isListening)
    .map((one) => ({ host: one.host, port: one.port, isReachable: acceptsAt(one, addresses) }));
}
