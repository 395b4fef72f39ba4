import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, test } from 'vitest';
import { ensureImage } from '../clusters/docker/images/index.ts';
import { RECIPES } from '../clusters/docker/images/recipes.ts';
import { requireLocalDockerEngine, hasEngine } from '../dev/testing/local-engine.ts';
import { formatImages, type ImagesJson } from './image.ts';

const ENTRY_POINT = path.join(import.meta.dirname, 'gong.mjs');

function gong(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [ENTRY_POINT, 'image', ...args], {
    encoding: 'utf8',
    timeout: 60_000,
    env: { ...process.env, ...env },
  });
  return { status, stdout, stderr };
}

const NO_ENGINE = { DOCKER_HOST: 'unix:///nowhere/docker.sock' };

test('an unknown image name is rejected before Gong connects to Docker', () => {
  const { status, stderr } = gong(['build', 'rfat'], NO_ENGINE);
  expect(status).toBe(64);
  expect(stderr).toMatch(/^GONG-E206 .*rfat\n.*raft, tools, etcd:3\.4, etcd:3\.5, .*reaper\n/);
  expect(gong(['build', '--from', 'air'], NO_ENGINE)).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('official, packages'),
  });
});

test('image commands exit with 75 and suggest a fix when Docker is unavailable', () => {
  for (const args of [['ls'], ['build', 'raft']]) {
    const { status, stdout, stderr } = gong(args, NO_ENGINE);
    expect([status, stdout]).toEqual([75, '']);
    expect(stderr).toMatch(/^GONG-E20\d .*\n +why .*\n +fix /);
  }
});

test('the help of gong image build lists every image', () => {
  const { stdout } = gong(['build', '--help']);
  for (const name of Object.keys(RECIPES)) expect(stdout).toContain(name);
});

test('the image table shows the tag, id, size and contents of each image', () => {
  const tools = { name: 'tools', about: 'fault tools', isNew: false };
  const lines = formatImages({
    schema: 1,
    images: [
      {
        ...tools,
        tag: 'gong/tools:5d41402abc4b',
        id: `sha256:${'ab'.repeat(32)}`,
        sizeBytes: 12e6,
      },
      { ...tools, name: 'raft', tag: null, id: null, sizeBytes: null },
    ],
  }).split('\n');
  expect(lines[1]).toMatch(/^tools +gong\/tools:5d41402abc4b +abababababab +11 MiB +fault tools$/);
  expect(lines[2]).toMatch(/^raft +not built +fault tools$/);
});

describe.runIf(hasEngine)('with Docker', () => {
  test('an existing image is listed with its tag and digest and is not rebuilt', async () => {
    const { tag, id } = await ensureImage(requireLocalDockerEngine(), 'tools');
    const built = gong(['build', 'tools', '--json']);
    expect(built.status).toBe(0);
    const about = RECIPES.tools.about;
    const json: ImagesJson = JSON.parse(built.stdout);
    expect(json.images).toEqual([
      { name: 'tools', about, tag, id, isNew: false, sizeBytes: expect.any(Number) },
    ]);
    const listed: ImagesJson = JSON.parse(gong(['ls', '--json']).stdout);
    expect(listed.images.map(({ name }) => name)).toEqual(Object.keys(RECIPES));
    expect(listed.images).toContainEqual(json.images[0]);
  });

  test('Ctrl-C aborts an image build and leaves no temporary files', async () => {
    // The package proxy never responds, so the build is still downloading when the signal arrives.
    const waiting: Socket[] = [];
    const silent = createServer((socket) => void waiting.push(socket.on('error', () => {})));
    await once(silent.listen(0, '127.0.0.1'), 'listening');
    const proxy = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const directory = await mkdtemp(path.join(tmpdir(), 'gong-image-test-'));
    const directories = { TMPDIR: directory, XDG_CACHE_HOME: directory };
    const env = { ...process.env, ...directories, http_proxy: proxy, https_proxy: proxy };
    const args = [ENTRY_POINT, 'image', 'build', 'tools', '--from', 'packages'];
    const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    try {
      const ended = once(child, 'close');
      for await (const line of createInterface({ input: child.stderr })) {
        if (/^tools: .*Debian/.test(line)) child.kill('SIGINT');
      }
      expect((await ended)[0]).toBe(130);
      expect(await readdir(directory)).toEqual([]);
    } finally {
      child.kill('SIGKILL');
      silent.close();
      for (const socket of waiting) socket.destroy();
      await rm(directory, { recursive: true });
    }
  });
});
