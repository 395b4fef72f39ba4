import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { connectEngine, chooseApiVersion } from './engine.ts';
import { formatAddress, describeLocation, listEngineLocations } from './engine-locations.ts';
import { startFakeEngine } from './testing/fake-engine.ts';

const home = mkdtempSync(path.join(tmpdir(), 'gong-places-'));
afterAll(() => rmSync(home, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

/** Switches to an empty home directory and unsets the Docker environment variables. */
function useEmptyHome(name: string, env: NodeJS.ProcessEnv = {}): string {
  const directory = path.join(home, name);
  mkdirSync(directory);
  const unset = ['DOCKER_HOST', 'DOCKER_CONTEXT', 'DOCKER_CONFIG', 'TESTCONTAINERS_HOST_OVERRIDE'];
  for (const one of unset) vi.stubEnv(one, undefined);
  for (const [one, value] of Object.entries({ HOME: directory, ...env })) vi.stubEnv(one, value);
  return directory;
}

/** Writes the same file as `docker context create NAME --docker host=HOST`. */
function writeContext(config: string, name: string, host: string): void {
  const id = createHash('sha256').update(name).digest('hex');
  const directory = path.join(config, 'contexts/meta', id);
  mkdirSync(directory, { recursive: true });
  const Endpoints = { docker: { Host: host, SkipTLSVerify: false } };
  const meta = { Name: name, Metadata: { Description: name }, Endpoints };
  writeFileSync(path.join(directory, 'meta.json'), JSON.stringify(meta));
}

test.each([
  ['tcp://localhost', 'localhost:2375'],
  ['tcp://127.0.0.1:2376', '127.0.0.1:2376'],
  ['tcp://[::1]:2375', '[::1]:2375'],
  ['http://localhost:80', 'localhost:80'],
  ['localhost:2375', 'localhost:2375'],
  ['unix:///a place/docker.sock', '/a place/docker.sock'],
])('DOCKER_HOST=%s selects only the engine at %s', async (DOCKER_HOST, address) => {
  expect((await listEngineLocations({ DOCKER_HOST })).map(formatAddress)).toEqual([address]);
});

test.each(['ssh://somewhere', 'npipe:////./pipe/docker_engine', 'unix://', 'tcp://'])(
  'DOCKER_HOST=%s is rejected as unsupported',
  async (DOCKER_HOST) => {
    await expect(listEngineLocations({ DOCKER_HOST })).rejects.toMatchObject({ code: 'GONG-E204' });
  },
);

test('port 2376 uses TLS with the certificates in DOCKER_CERT_PATH, and port 2375 does not', async () => {
  const env = { DOCKER_HOST: 'tcp://localhost:2376', DOCKER_CERT_PATH: '/certificates' };
  expect(await listEngineLocations(env)).toMatchObject([
    { port: 2376, certificates: '/certificates' },
  ]);
  expect(
    (await listEngineLocations({ DOCKER_HOST: 'tcp://localhost:2375' }))[0],
  ).not.toHaveProperty('certificates');
});

test('the engine of the current Docker context is tried before the default sockets', async () => {
  const config = path.join(useEmptyHome('context'), '.docker');
  writeContext(config, 'colima', 'unix:///colima/docker.sock');
  writeContext(config, 'orbstack', 'unix:///orbstack/docker.sock');
  writeFileSync(path.join(config, 'config.json'), '{"currentContext":"colima"}');
  const first = async (env: NodeJS.ProcessEnv): Promise<string> => {
    const [location] = await listEngineLocations(env);
    return location === undefined ? '' : describeLocation(location);
  };
  expect(await first({})).toBe('/colima/docker.sock (context colima)');
  const orbstack = { DOCKER_CONTEXT: 'orbstack' };
  expect(await first(orbstack)).toBe('/orbstack/docker.sock (context orbstack)');
  expect(await first({ DOCKER_CONTEXT: 'default' })).toBe('/var/run/docker.sock');
  expect(await first({ DOCKER_CONTEXT: 'gone' })).toBe('/var/run/docker.sock');
  expect(await first({ ...orbstack, DOCKER_HOST: 'unix:///named' })).toBe('/named');
  expect(await first({ ...orbstack, DOCKER_CONFIG: '/elsewhere' })).toBe('/var/run/docker.sock');
});

test('a Docker context for a remote machine is ignored', async () => {
  const config = path.join(useEmptyHome('remote'), '.docker');
  // This address is reserved for documentation (RFC 5737) and is not contacted.
  writeContext(config, 'remote', 'tcp://192.0.2.1:2375');
  writeContext(config, 'ssh', 'ssh://somebody@192.0.2.1');
  for (const DOCKER_CONTEXT of ['remote', 'ssh']) {
    const names = (await listEngineLocations({ DOCKER_CONTEXT })).map(describeLocation);
    expect(names[0]).toBe('/var/run/docker.sock');
    expect(names.join()).not.toContain('192.0.2.1');
  }
});

test('engines in .testcontainers.properties are tried first, and Java escapes are decoded', async () => {
  const file = path.join(useEmptyHome('properties'), '.testcontainers.properties');
  writeFileSync(
    file,
    '# a remark\ntc.host = tcp\\://127.0.0.1\\:4000\ndocker.host=unix:///mine.sock\n',
  );
  expect((await listEngineLocations({})).map(describeLocation).slice(0, 3)).toEqual([
    `127.0.0.1:4000 (tc.host in ${file})`,
    `/mine.sock (docker.host in ${file})`,
    '/var/run/docker.sock',
  ]);
});

test.runIf(process.platform === 'linux')(
  'the engine locations include rootless Docker and Podman, without duplicates',
  async () => {
    useEmptyHome('rootless');
    const found = (await listEngineLocations({ XDG_RUNTIME_DIR: '/run/user/7' })).map(
      formatAddress,
    );
    expect(found).toContain('/run/user/7/docker.sock');
    expect(found).toContain('/run/user/7/podman/podman.sock');
    expect(new Set(found).size).toBe(found.length);
  },
);

test.each([
  ['1.41', undefined, '1.41'],
  ['1.47', '1.24', '1.47'],
  ['1.55', '1.44', '1.52'],
  ['1.70', '1.60', '1.60'],
])(
  'an engine with maximum API version %s and minimum %s is called with version %s',
  (newest, oldest, spoken) => {
    expect(chooseApiVersion({ newest, ...(oldest === undefined ? {} : { oldest }) })).toBe(spoken);
  },
);

// These fake engines test only discovery and version negotiation.
test.each([
  ['tcp://localhost:PORT', {}],
  ['tcp://127.0.0.1:PORT', {}],
  ['http://localhost:PORT', {}],
  ['tcp://[::1]:PORT', {}],
  ['unix://SOCKET', {}],
  ['unix://SOCKET', { TESTCONTAINERS_HOST_OVERRIDE: 'localhost' }],
])(
  'an engine at %s publishes ports on 127.0.0.1 and receives versioned requests',
  async (host, env) => {
    const socket = path.join(home, 'made-up.sock');
    const at = host.includes('[::1]')
      ? ({ host: '::1' } as const)
      : host.startsWith('unix:')
        ? { path: socket }
        : ({ host: '127.0.0.1' } as const);
    await using engine = await startFakeEngine(at);
    const DOCKER_HOST = host.replace('PORT', String(engine.port)).replace('SOCKET', socket);
    const variables = { DOCKER_HOST, TESTCONTAINERS_HOST_OVERRIDE: undefined, ...env };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    const found = await connectEngine();
    expect(found).toMatchObject({ host: '127.0.0.1', version: '30.0.1', apiVersion: '1.55' });
    await found.docker.listContainers().catch(() => {});
    const ours = engine.requests.filter((call) => call !== 'GET /info');
    expect(ours).toEqual(['GET /_ping', 'GET /v1.55/version', 'GET /v1.52/containers/json']);
  },
);

test('an engine that only a Docker context names is found', async () => {
  const config = path.join(useEmptyHome('found'), '.docker');
  const socket = path.join(home, 'context.sock');
  await using _engine = await startFakeEngine({ path: socket });
  writeContext(config, 'mine', `unix://${socket}`);
  vi.stubEnv('DOCKER_CONTEXT', 'mine');
  expect(await connectEngine()).toMatchObject({ address: socket, socketPath: socket });
});
