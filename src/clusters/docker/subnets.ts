import { readFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';

/** An IPv4 subnet, such as `198.18.7.0/24`. */
export interface Subnet {
  /** The network address as a 32-bit number. */
  readonly first: number;
  readonly prefix: number;
}

/** RFC 2544 reserves this range for benchmarks, so it conflicts with no real network. */
const POD_SUBNET_POOL: Subnet = { first: 0xc6_12_00_00, prefix: 15 };
/** A /24 subnet has room for about 250 pods. */
const SUBNET_PREFIX_LENGTH = 24;
const SUBNET_COUNT = 2 ** (SUBNET_PREFIX_LENGTH - POD_SUBNET_POOL.prefix);

/** Returns undefined unless the text is an IPv4 subnet in CIDR notation. */
export function parseSubnet(text: string): Subnet | undefined {
  const match = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(text);
  if (match === null) return undefined;
  const [a = 0, b = 0, c = 0, d = 0, prefix = 0] = match.slice(1).map(Number);
  if (prefix > 32 || [a, b, c, d].some((byte) => byte > 255)) return undefined;
  return { first: networkAddress(((a * 256 + b) * 256 + c) * 256 + d, prefix), prefix };
}

export function formatSubnet(subnet: Subnet): string {
  return `${subnetAddressAt(subnet, 0)}/${subnet.prefix}`;
}

/** Returns the subnet's address at `index`: 0 is the network address and 1 is the gateway. */
export function subnetAddressAt({ first }: Subnet, index: number): string {
  const address = first + index;
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join('.');
}

export function subnetsOverlap(one: Subnet, other: Subnet): boolean {
  const prefix = Math.min(one.prefix, other.prefix);
  return networkAddress(one.first, prefix) === networkAddress(other.first, prefix);
}

/**
 * Lists the subnets that overlap none in `taken`. The list is rotated by `start`, so that clusters
 * that start concurrently rarely choose the same subnet.
 */
export function listFreeSubnets(taken: readonly Subnet[], start: number): readonly Subnet[] {
  return Array.from({ length: SUBNET_COUNT }, (_, i) => ({
    first: POD_SUBNET_POOL.first + ((start + i) % SUBNET_COUNT) * 2 ** (32 - SUBNET_PREFIX_LENGTH),
    prefix: SUBNET_PREFIX_LENGTH,
  })).filter((subnet) => !taken.some((other) => subnetsOverlap(subnet, other)));
}

/** Returns the subnets of this machine's interfaces and routes, without the default route. */
export async function readHostRoutes(): Promise<readonly Subnet[]> {
  const interfaces = Object.values(networkInterfaces())
    .flat()
    .flatMap((one) => [parseSubnet(one?.cidr ?? '')]);
  // Only Linux has this file. Elsewhere the engine runs in a VM and detects conflicts itself.
  const table = await readFile('/proc/net/route', 'utf8').catch(() => '');
  return [...interfaces, ...parseRoutes(table)].flatMap((one) => (one === undefined ? [] : [one]));
}

/** Parses /proc/net/route (proc_pid_net(5)), whose addresses are little-endian hexadecimal. */
export function parseRoutes(table: string): readonly Subnet[] {
  return table
    .split('\n')
    .slice(1)
    .flatMap((row) => {
      const fields = row.trim().split(/\s+/);
      const [destination, mask] = [fields[1], fields[7]].map(fromLittleEndian);
      if (destination === undefined || mask === undefined || mask === 0) return [];
      const prefix = 32 - Math.round(Math.log2(2 ** 32 - mask));
      return [{ first: networkAddress(destination, prefix), prefix }];
    });
}

function fromLittleEndian(hex: string | undefined): number | undefined {
  if (hex === undefined || !/^[\dA-F]{8}$/i.test(hex)) return undefined;
  return Buffer.from(hex, 'hex').readUInt32LE();
}

function networkAddress(address: number, prefix: number): number {
  const size = 2 ** (32 - prefix);
  return Math.floor(address / size) * size;
}
