/**
 * The reaper runs in a container with the Docker socket and removes a run's resources when the
 * owner disconnects. It replaces testcontainers' Ryuk where that image is unavailable, and uses its
 * protocol: a line `label=NAME=VALUE` registers a filter and is acknowledged with `ACK`.
 */
import { type IncomingMessage, request } from 'node:http';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const REAPER_PORT = 8080;
/** Exit if the owner was killed before it could connect. */
const FIRST_CONNECTION_MS_MAX = 60_000;
/** The owner may lose the connection and reconnect. */
const RECONNECTION_MS_MAX = 5_000;
/** A loaded engine may need several rounds to remove everything. */
const REMOVAL_MS_MAX = 300_000;
const REMOVAL_INTERVAL_MS = 1_000;

const labels = new Set<string>();
const connections = new Set<Socket>();
let exitTimer = setTimeout(() => process.exit(0), FIRST_CONNECTION_MS_MAX);

const server = createServer((socket) => {
  clearTimeout(exitTimer);
  connections.add(socket);
  // A `close` event follows every error.
  socket.on('error', () => {});
  socket.on('close', () => {
    connections.delete(socket);
    if (connections.size === 0)
      exitTimer = setTimeout(() => void removeAllResources(), RECONNECTION_MS_MAX);
  });
  createInterface({ input: socket }).on('line', (line) => {
    const label = new URLSearchParams(line).get('label');
    if (label !== null) labels.add(label);
    socket.write('ACK\n');
  });
});
server.listen(REAPER_PORT);
// PID 1 in a container has no default signal handlers.
process.on('SIGTERM', () => process.exit(0));

/** Exits after two empty rounds, because resources under creation may appear late. */
async function removeAllResources(): Promise<void> {
  server.close();
  const deadline = performance.now() + REMOVAL_MS_MAX;
  for (let quiet = 0; quiet < 2 && performance.now() < deadline; await sleep(REMOVAL_INTERVAL_MS)) {
    let found = 0;
    for (const label of labels) found += await removeResourcesOnce(label).catch(() => 1);
    quiet = found === 0 ? quiet + 1 : 0;
  }
  process.exit(0);
}

/** Removes containers first, as they hold networks and volumes. Returns the number found. */
async function removeResourcesOnce(label: string): Promise<number> {
  const filters = encodeURIComponent(JSON.stringify({ label: [label] }));
  const containers = await listDockerResources(`/containers/json?all=1&filters=${filters}`);
  await deleteResources(containers, ({ Id }) => `/containers/${Id}?force=1&v=1`);
  const networks = await listDockerResources(`/networks?filters=${filters}`);
  for (const { Id } of networks) await disconnectContainers(Id ?? '');
  await deleteResources(networks, ({ Id }) => `/networks/${Id}`);
  const volumes = await listDockerResources(`/volumes?filters=${filters}`);
  await deleteResources(
    volumes,
    ({ Name }) => `/volumes/${encodeURIComponent(Name ?? '')}?force=1`,
  );
  return containers.length + networks.length + volumes.length;
}

/** Disconnects all containers, such as the owner's, because a network in use cannot be removed. */
async function disconnectContainers(network: string): Promise<void> {
  const { Containers: guests } = JSON.parse(await callDockerApi('GET', `/networks/${network}`)) as {
    readonly Containers?: Readonly<Record<string, unknown>> | null;
  };
  for (const Container of Object.keys(guests ?? {})) {
    await callDockerApi('POST', `/networks/${network}/disconnect`, { Container, Force: true });
  }
}

interface Resource {
  readonly Id?: string;
  readonly Name?: string;
}

async function listDockerResources(path: string): Promise<readonly Resource[]> {
  const found = JSON.parse(await callDockerApi('GET', path)) as
    | readonly Resource[]
    | { Volumes: Resource[] | null };
  return 'Volumes' in found ? (found.Volumes ?? []) : found;
}

async function deleteResources(
  all: readonly Resource[],
  path: (one: Resource) => string,
): Promise<void> {
  await Promise.allSettled(all.map((one) => callDockerApi('DELETE', path(one))));
}

/** The engine's API version, cached after the first ping. */
let version: string | undefined;

async function callDockerApi(method: string, path: string, body?: object): Promise<string> {
  // Only the ping may be sent without an API version.
  version ??= (await sendHttpRequest('GET', '/_ping')).version;
  return (await sendHttpRequest(method, `/v${version}${path}`, body)).body;
}

async function sendHttpRequest(
  method: string,
  path: string,
  body?: object,
): Promise<{ readonly body: string; readonly version: string }> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  const socketPath = '/var/run/docker.sock';
  const headers = { 'Content-Type': 'application/json' };
  request({ socketPath, method, path, headers, timeout: 30_000 }, resolve)
    .on('timeout', () => reject(new Error('Docker did not respond')))
    .on('error', reject)
    .end(body === undefined ? '' : JSON.stringify(body));
  const response = await promise;
  return { body: await text(response), version: String(response.headers['api-version']) };
}
