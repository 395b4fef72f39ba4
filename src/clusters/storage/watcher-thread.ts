/** The thread that responds to the filtered system calls of all nodes of a cluster. */
import { closeSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { StorageUsage } from '../../contracts/storage.ts';
import { defined } from '../../lib/assert.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { errorMessage } from '../../lib/text.ts';
import { createSocketPair, poll, preferSameCore, receiveCall, receiveDescriptor } from './linux.ts';
import type { WatcherMessage, WatcherRequest, WatcherResponse, WatcherSetup } from './protocol.ts';
import { SiteCatalog } from './sites.ts';
import { SharedTrap, WatchedNode } from './watched-node.ts';

/** The thread can be terminated only between two polls. */
const POLL_TIMEOUT_MS = 50;

const port = defined(parentPort ?? undefined, 'the watcher must run as a thread');
const { dataDir, model, firstStart } = workerData as WatcherSetup;
const [inbox, socket] = createSocketPair();
const catalog = new SiteCatalog();
const nodes = new Map<NodeId, WatchedNode>();
const owners = new Map<number, WatchedNode>();

const send = (message: WatcherMessage): void => port.postMessage(message);

function getNode(node: NodeId): WatchedNode {
  const create = () =>
    new WatchedNode(node, realpathSync(path.join(dataDir, node)), catalog, model);
  return getOrCreate(nodes, node, create);
}

function readUsage(): StorageUsage {
  const all = [...nodes.values()];
  return {
    sites: catalog.sites,
    activeNodes: all.filter(({ isActive }) => isActive).map(({ node }) => node),
    unobservedFiles: [...new Set(all.flatMap(({ unobservedFiles }) => [...unobservedFiles]))],
  };
}

function execute({ nodes: names, command }: WatcherRequest): WatcherResponse {
  if (command.type === 'read-usage') return { states: [], usage: readUsage() };
  const chosen = names.map(getNode);
  const trap = command.type === 'arm' && command.trap ? new SharedTrap(command.trap) : undefined;
  for (const node of chosen) node.execute(command, trap);
  return { states: chosen.map(({ state }) => state) };
}

/** A datagram has the listener of a starting node, or announces a request. Returns false at the end. */
function readInbox(): boolean {
  const { text, fd } = receiveDescriptor(inbox);
  if (fd >= 0) {
    const node = getNode(nodeId(text));
    preferSameCore(fd);
    node.addListener(fd);
    owners.set(fd, node);
    return true;
  }
  const request = receiveMessageOnPort(port)?.message as WatcherRequest | undefined;
  if (request === undefined) return false;
  try {
    send({ response: execute(request) });
  } catch (error) {
    send({ error: errorMessage(error) });
  }
  return true;
}

function serveListener(listener: number, node: WatchedNode, state: string | undefined): void {
  const call = state === 'ready' ? receiveCall(listener) : undefined;
  if (call !== undefined) node.handleCall(call);
  if (state !== 'closed') return;
  node.removeListener(listener);
  owners.delete(listener);
  closeSync(listener);
}

if (firstStart !== undefined) getNode(firstStart.node).trap = new SharedTrap(firstStart.trap);
send({ socket });
try {
  for (let isOpen = true; isOpen;) {
    const nowMs = performance.now();
    const dueMs = Math.min(...nodes.values().map((node) => node.releaseDelayedCalls(nowMs)));
    const listeners = [...owners];
    const fds = [inbox, ...owners.keys()];
    const [ofInbox, ...states] = poll(fds, Math.min(POLL_TIMEOUT_MS, dueMs - nowMs));
    for (const [i, [listener, node]] of listeners.entries())
      serveListener(listener, node, states[i]);
    if (ofInbox === 'ready') isOpen = readInbox();
  }
} finally {
  for (const node of nodes.values()) node.execute({ type: 'sync-all' });
  for (const fd of [inbox, ...owners.keys()]) closeSync(fd);
}
