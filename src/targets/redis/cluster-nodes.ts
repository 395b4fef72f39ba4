import { SLOT_COUNT, type SlotRange } from './slots.ts';

/** One line of the reply to `CLUSTER NODES`. */
export interface ClusterNode {
  readonly id: string;
  /** The lower-case `HOST:PORT` by which a redirect may name the node: with its host name, and with its IP address. */
  readonly addresses: readonly string[];
  /** Whether this node sent the reply. */
  readonly isMyself: boolean;
  /** Whether most primaries agree that the node is down. */
  readonly hasFailed: boolean;
  readonly isReplica: boolean;
  readonly primaryId: string | undefined;
  /** A migrating slot belongs to its source until the migration ends. */
  readonly slots: readonly SlotRange[];
}

/** `IP:PORT@BUS_PORT,HOSTNAME,FIELDS`. An IPv6 address has no brackets, and old servers end after the port. */
const ADDRESS_PATTERN = /^\[?([\w.:-]*)\]?:(\d+)(?:@\d+)?(?:,([\w.-]*))?(?:,|$)/;

/** Omits the nodes that have not joined yet. A node whose address is unknown has no `addresses`. */
export function parseClusterNodes(text: string): readonly ClusterNode[] {
  return text.split(/\r?\n/).flatMap((line) => {
    const [id = '', address = '', flagList, primaryId, ...rest] = line.split(' ');
    const flags = flagList?.split(',');
    if (flags === undefined || flags.includes('handshake')) return [];
    const [, ip = '', port = '0', hostname = ''] = ADDRESS_PATTERN.exec(address) ?? [];
    const hosts = flags.includes('noaddr') || port === '0' ? [] : [hostname, ip];
    return {
      id,
      addresses: hosts
        .map((host) => formatAddress(host, port))
        .filter((one) => URL.canParse(`redis://${one}`)),
      isMyself: flags.includes('myself'),
      hasFailed: flags.includes('fail'),
      isReplica: flags.includes('slave') || flags.includes('replica'),
      primaryId: primaryId === '-' ? undefined : primaryId,
      slots: rest.slice(4).flatMap(parseSlotRange),
    };
  });
}

export function formatAddress(host: string, port: string | number): string {
  return `${/^[^[].*:|^:/.test(host) ? `[${host}]` : host}:${port}`.toLowerCase();
}

function parseSlotRange(text: string): readonly SlotRange[] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  const range = [Number(first), Number(last)] as const;
  return range[0] <= range[1] && range[1] < SLOT_COUNT ? [range] : [];
}
