/**
 * Clients must reach the nodes at their real addresses, to follow redirects for example. A command
 * therefore runs itself again in new namespaces, and the first process stays outside.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { constants } from 'node:os';
import { serveHelperRequests } from './outside-helper.ts';
import { requireNamespaceSupport } from './tools.ts';

/** Holds the network namespace of the outer process. */
const OUTER_NETNS_ENV_VAR = 'GONG_OUTER_NETNS';

const readOwnNetns = (): string => readlinkSync('/proc/self/ns/net');

/** Returns whether `rerunInNamespaces` started this process. */
export function isInsideNamespaces(): boolean {
  const outer = process.env[OUTER_NETNS_ENV_VAR];
  return outer !== undefined && process.send !== undefined && outer !== readOwnNetns();
}

/**
 * Runs Node with these arguments in new namespaces, and returns its exit code.
 *
 * @throws UserError (`infrastructure`, GONG-E217)
 */
export async function rerunInNamespaces(
  args: readonly string[],
  onSpawn?: (child: ChildProcess) => void,
): Promise<number> {
  const { unshareFlags } = requireNamespaceSupport();
  const command = [process.execPath, ...process.execArgv, ...args];
  const child = spawn('unshare', [...unshareFlags, ...command], {
    // The IPC channel closes when this process is killed, and the child then exits.
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, [OUTER_NETNS_ENV_VAR]: readOwnNetns() },
  });
  onSpawn?.(child);
  // Any other message is an error report for the parent of this process.
  serveHelperRequests(child, (message) => process.send?.(message, undefined, undefined, () => {}));
  const [code, signal] = (await once(child, 'close')) as [number, NodeJS.Signals | null];
  return signal === null ? code : 128 + constants.signals[signal];
}
