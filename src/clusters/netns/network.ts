import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, open } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import type { NodeId } from '../../contracts/names.ts';
import { assert } from '../../lib/assert.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import type { FilteredNode } from '../packets/packet-filter.ts';
import { NODE_DEVICE } from '../packets/traffic-shaper.ts';
import { isInsideNamespaces } from './enter.ts';
import { runScript } from './tools.ts';

export interface NodeNamespace extends FilteredNode {
  /** The path with which `nsenter` enters the namespace. */
  readonly path: string;
}

export interface NodeNetwork extends AsyncDisposable {
  readonly nodes: readonly NodeNamespace[];
}

/** Kernel settings of each node. A kernel that lacks one uses its own behaviour. */
const NODE_SYSCTLS = {
  // The rules filter only IPv4.
  [`ipv6/conf/${NODE_DEVICE}/disable_ipv6`]: 1,
  // TCP doubles its timeout throughout a partition, which would outlast the heal by as long again.
  'ipv4/tcp_rto_max_ms': 1_000,
  // With that timeout, this maximum lets a connection survive a partition of four minutes.
  'ipv4/tcp_retries2': 255,
  // These two are for connections that are forwarded to 127.0.0.1.
  [`ipv4/conf/${NODE_DEVICE}/route_localnet`]: 1,
  'netfilter/nf_conntrack_tcp_be_liberal': 1,
};

let networkCount = 0;

/**
 * Creates a bridge, and a network namespace for each node on it. The bridge has the address `.254`
 * and no route leads elsewhere. The namespaces exist only as open files of this process, so the
 * kernel removes them when this process and the nodes have ended.
 */
export async function createNodeNetwork(names: readonly NodeId[]): Promise<NodeNetwork> {
  // SAFETY: a new namespace has no devices but Gong's own.
  const isOwn = Object.keys(networkInterfaces()).every((name) => /^(lo|gong\d+)$/.test(name));
  assert(isInsideNamespaces() && isOwn, "the machine's own network must not be changed");
  const id = networkCount++ % 256;
  const [bridge, subnet] = [`gong${id}`, `10.77.${id}`];
  await using stack = new AsyncDisposableStack();
  const queue = new KeyedSerialQueue();
  const nodes = await awaitAllSettled(
    names.map(async (node, i): Promise<NodeNamespace> => {
      const path = `/proc/${process.pid}/fd/${stack.use(await openNewNamespace()).fd}`;
      const run = (script: string) => queue.run(node, () => runScript(script, path));
      return { node, address: `${subnet}.${i + 1}`, path, run };
    }),
  );
  stack.defer(async () => void (await runScript(`ip link delete ${bridge} || true`)));
  await runScript(
    batch([
      'link set lo up',
      `link add ${bridge} up type bridge`,
      `address add ${subnet}.254/24 dev ${bridge}`,
      ...nodes.map(
        ({ node, path }) =>
          `link add ${bridge}${node} up master ${bridge} type veth peer name ${NODE_DEVICE} netns ${path}`,
      ),
    ]),
  );
  const sysctls = Object.entries(NODE_SYSCTLS).map(
    ([name, value]) => `{ echo ${value} >/proc/sys/net/${name}; } 2>/dev/null || true\n`,
  );
  await awaitAllSettled(
    nodes.map(({ address, run }) =>
      run(
        sysctls.join('') +
          batch([
            'link set lo up',
            `address add ${address}/24 broadcast + dev ${NODE_DEVICE}`,
            `link set ${NODE_DEVICE} up`,
            // Some stores need a default route to choose their address, or to send multicasts.
            `route add default via ${subnet}.254`,
          ]),
      ),
    ),
  );
  const resources = stack.move();
  return { nodes, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

function batch(commands: readonly string[]): string {
  return `ip -batch - <<'COMMANDS'\n${commands.join('\n')}\nCOMMANDS`;
}

async function openNewNamespace(): Promise<FileHandle> {
  // The shell prints a line from inside the namespace, and holds it until its input closes.
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; read -r _'], {
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  try {
    const [first] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
    if (!Buffer.isBuffer(first)) throw new Error('unshare could not create a network namespace');
    return await open(`/proc/${holder.pid}/ns/net`);
  } finally {
    holder.stdin.destroy();
  }
}
