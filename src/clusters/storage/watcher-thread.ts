/** The thread that responds to the filtered system calls of all nodes of a cluster. */
import { closeSync, existsSync, realpathSync } from 'node:fs';
import path from 'node:path';
import {
  type MessagePort,
  parentPort,
  receiveMessageOnPort,
  workerData,
} from 'node:worker_threads';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { errorMessage } from '../../lib/text.ts';
import { findDataOwner } from '../data-layout.ts';
import {
  buildStorageFilter,
  createSocketPair,
  poll,
  preferSameCore,
  receiveCall,
  receiveDescriptor,
} from './linux.ts';
import { locateMemoryDisk } from './memory-disk.ts';
import type { NodePlace } from './name-journal.ts';
import type {
  ExitDoubt,
  WatcherMessage,
  WatcherRequest,
  WatcherResponse,
  WatcherSetup,
  WatcherUsage,
} from './protocol.ts';
import { SiteCatalog } from './sites.ts';
import { WatchedDirectory } from './watched-directory.ts';
import { SharedTrap, WatchedNode } from './watched-node.ts';

/** The thread can be terminated only between two polls. */
const POLL_TIMEOUT_MS = 50;

const port = defined(parentPort ?? undefined, 'the watcher must run as a thread');
const setup = workerData as WatcherSetup & { readonly doubts: MessagePort };
const { dataDir, model, firstStart, doubts } = setup;
const [inbox, socket] = createSocketPair();
const catalog = new SiteCatalog();
const nodes = new Map<NodeId, WatchedNode>();
const directories = new Map<NodeId, WatchedDirectory>();
const owners = new Map<number, WatchedNode>();

const send = (message: WatcherMessage): void => port.postMessage(message);
const onDoubt = (doubt: ExitDoubt): void => doubts.postMessage(doubt, []);

function getNode(node: NodeId): WatchedNode {
  return getOrCreate(nodes, node, () => {
    const owner = findDataOwner(setup, node);
    const create = () => new WatchedDirectory(findPlace(owner), model);
    return new WatchedNode(node, getOrCreate(directories, owner, create), { catalog, onDoubt });
  });
}

function findPlace(node: NodeId): NodePlace {
  const root = realpathSync(path.join(dataDir, node));
  const { disk, data } = locateMemoryDisk(dataDir, node);
  return existsSync(data)
    ? { root, rootBesideTrash: data, trash: path.join(disk, 'removed') }
    : { root, rootBesideTrash: root, trash: `${root}.removed` };
}

function readUsage(): WatcherUsage {
  const all = [...nodes.values()];
  return {
    sites: catalog.sites,
    activeNodes: all.filter(({ isActive }) => isActive).map(({ node }) => node),
    hasOnlyGrown: !all.some(({ hasReclaimedSpace }) => hasReclaimedSpace),
    nodes: all.map(({ usage }) => usage),
  };
}

function execute({ nodes: names, command }: WatcherRequest): WatcherResponse {
  if (command.type === 'read-usage') return { states: [], usage: readUsage() };
  const chosen = names.map(getNode);
  const trap =
    command.type === 'arm' && command.trap ? new SharedTrap(command.trap, chosen) : undefined;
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
send({ socket, filter: buildStorageFilter() });
try {
  for (let isOpen = true; isOpen;) {
    for (const directory of directories.values()) directory.writeBackOldChanges();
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
  for (const { log } of directories.values()) log?.close();
  for (const fd of [inbox, ...owners.keys()]) closeSync(fd);
}
