import { chmod, mkdir, mkdtemp, rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { extract, type Extract, type Header } from 'tar-stream';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { requireLocalDockerEngine, hasEngine } from '../../../dev/testing/local-engine.ts';
import { runInContainer } from '../testing/run-in-container.ts';
import { bundleProgram } from './bundle.ts';
import type { ImageInputs } from './build-context.ts';
import { buildFromOfficial, applyHubMirror, ensureImage, parseImageName } from './index.ts';
import { buildFromPackages } from './from-packages.ts';
import { packLayer } from './image-archive.ts';
import { type ImageName, recipeFor, RECIPES } from './recipes.ts';
import { walkDirectory, createTarStream } from './tar.ts';

/** Builds download packages, possibly on a busy machine. */
const BUILD_MS_MAX = 240_000;

const scratch = await mkdtemp(path.join(tmpdir(), 'gong-images-test-'));
afterAll(() => rm(scratch, { recursive: true }));

test("a layer's digest does not depend on file times, umask or creation order", async () => {
  const write = async (
    directory: string,
    names: readonly string[],
    mode: number,
  ): Promise<void> => {
    await mkdir(directory);
    for (const name of names) {
      await writeFile(path.join(directory, name), name);
      await chmod(path.join(directory, name), mode);
      await utimes(path.join(directory, name), mode, mode);
    }
  };
  await write(`${scratch}/one`, ['a', 'b'], 0o600);
  await write(`${scratch}/two`, ['b', 'a'], 0o664);
  await write(`${scratch}/other`, ['a', 'c'], 0o600);
  const [one, two, other] = await Promise.all(
    ['one', 'two', 'other'].map((name) =>
      packLayer(`${scratch}/${name}`, `${scratch}/${name}.tar`),
    ),
  );
  expect(one?.diffId).toBe(two?.diffId);
  expect(one?.diffId).not.toBe(other?.diffId);
});

test('a tar archive preserves files, executables, symlinks and long names, without extra attributes', async () => {
  const directory = `${scratch}/packed`;
  const long = `${'long/'.repeat(30)}${'name'.repeat(30)}`;
  await mkdir(path.join(directory, path.dirname(long)), { recursive: true });
  await writeFile(path.join(directory, long), 'x'.repeat(100_000));
  await writeFile(path.join(directory, 'program'), '', { mode: 0o700 });
  await symlink('program', path.join(directory, 'link'));
  const found = new Map<string, Partial<Header>>();
  for await (const entry of createTarStream(walkDirectory(directory)).pipe(
    extract() as never,
  ) as Extract) {
    found.set(entry.header.name, entry.header);
    entry.resume();
  }
  const own = { uid: 0, gid: 0, mtime: new Date(0) };
  expect(found.get(long)).toMatchObject({ ...own, type: 'file', mode: 0o644, size: 100_000 });
  expect(found.get('program')).toMatchObject({ ...own, type: 'file', mode: 0o755, size: 0 });
  expect(found.get('link')).toMatchObject({ ...own, type: 'symlink', linkname: 'program' });
  expect(found.get('long/')).toMatchObject({ ...own, type: 'directory', mode: 0o755 });
  const attributes = Array.from(found.values(), ({ pax }) => Object.keys(pax ?? {}));
  expect(new Set(attributes.flat())).toEqual(new Set(['path']));
});

test('a bundle is identical regardless of the install directory', async () => {
  const texts: string[] = [];
  // In the second layout, `node_modules` is in an ancestor directory.
  for (const [folder, packages] of [
    ['folder/gong', 'folder/gong'],
    ['other/place/gong', 'other'],
  ] as const) {
    const write = async (file: string, text: string): Promise<void> => {
      await mkdir(path.join(scratch, path.dirname(file)), { recursive: true });
      await writeFile(path.join(scratch, file), text);
    };
    await write(`${packages}/node_modules/old/index.js`, 'exports.one = 1;');
    await write(`${folder}/package.json`, '{}');
    await write(`${folder}/lib/two.ts`, 'export const two: number = 2;');
    const imports = "import { one } from 'old';\nimport { two } from '../lib/two.ts';";
    await write(`${folder}/src/main.ts`, `${imports}\nconsole.log(one + two);`);
    texts.push(await bundleProgram(pathToFileURL(path.join(scratch, folder, 'src/main.ts'))));
  }
  expect(texts[0]).toContain('one + two');
  expect(texts[0]).toBe(texts[1]);
});

test('etcd 3.4 uses a separate arm64 image and sets ETCD_UNSUPPORTED_ARCH', () => {
  const official = (name: ImageName, architecture: string): string =>
    recipeFor(name, architecture).official.join('\n');
  expect(official('etcd:3.4', 'amd64')).toContain('quay.io/coreos/etcd:v3.4.23 ');
  expect(official('etcd:3.4', 'amd64')).not.toContain('ETCD_UNSUPPORTED_ARCH');
  expect(official('etcd:3.4', 'arm64')).toContain('quay.io/coreos/etcd:v3.4.23-arm64 ');
  expect(official('etcd:3.4', 'arm64')).toContain('ENV ETCD_UNSUPPORTED_ARCH=arm64');
  expect(recipeFor('etcd:3.4', 'arm64').env).toEqual({ ETCD_UNSUPPORTED_ARCH: 'arm64' });
  expect(official('etcd:3.5', 'arm64')).toBe(official('etcd:3.5', 'amd64'));
});

test('the Docker Hub mirror prefix applies only to Docker Hub images', () => {
  vi.stubEnv('TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX', 'registry.example/hub');
  try {
    expect(applyHubMirror('node:26')).toBe('registry.example/hub/node:26');
    expect(applyHubMirror('testcontainers/ryuk:1')).toBe(
      'registry.example/hub/testcontainers/ryuk:1',
    );
    expect(applyHubMirror('quay.io/coreos/etcd:v3')).toBe('quay.io/coreos/etcd:v3');
  } finally {
    vi.unstubAllEnvs();
  }
});

test('an unknown image name causes an error that lists the known images', async () => {
  await expect(ensureImage({} as never, 'rfat')).rejects.toMatchObject({
    code: 'GONG-E206',
    kind: 'usage',
    why: expect.stringContaining('raft, tools, etcd') as string,
  });
});

describe.skipIf(!hasEngine)('with a Docker engine', () => {
  test(
    'two clean builds from the same inputs give the same image id',
    { timeout: BUILD_MS_MAX },
    async () => {
      const engine = requireLocalDockerEngine();
      const inputs = (tag: string, text: string): ImageInputs => ({
        name: 'raft',
        tag: `gong-test/same:${tag}`,
        recipe: {
          about: '',
          packages: { names: ['busybox-static', 'libatomic1'] },
          files: ['usr/bin/busybox', 'usr/lib/*/libatomic.so.1'],
          hasNode: false,
          programs: {},
          official: [],
        },
        programs: new Map([['gong/x.mjs', text]]),
      });
      const ids: string[] = [];
      try {
        for (const [tag, text] of [
          ['a', '1'],
          ['b', '1'],
          ['c', '2'],
        ] as const) {
          const own = path.join(scratch, tag);
          await mkdir(own);
          // The second build starts with an empty cache, and the third reuses the second's cache.
          const cache = path.join(scratch, tag === 'a' ? 'cache-a' : 'cache-b');
          vi.stubEnv('XDG_CACHE_HOME', cache);
          await buildFromPackages(engine, inputs(tag, text), { scratch: own });
          ids.push((await engine.docker.getImage(`gong-test/same:${tag}`).inspect()).Id);
        }
      } finally {
        vi.unstubAllEnvs();
        for (const tag of ['a', 'b', 'c']) {
          await engine.docker
            .getImage(`gong-test/same:${tag}`)
            .remove()
            .catch(() => {});
        }
      }
      expect(ids[0]).toBe(ids[1]);
      expect(ids[0]).not.toBe(ids[2]);
    },
  );

  test(
    "every recipe's Dockerfile builds on a stub base image",
    { timeout: BUILD_MS_MAX },
    async () => {
      const engine = requireLocalDockerEngine();
      const base = await ensureImage(engine, 'raft');
      const tags: string[] = [];
      const build = async (
        name: ImageName,
        official: readonly string[],
        mirror: (image: string) => string,
      ): Promise<string> => {
        const own = await mkdtemp(path.join(scratch, 'official-'));
        const tag = `gong-test/official:${name.replace(':', '-')}-${tags.length}`;
        tags.push(tag);
        const programs = new Map([['gong/x.mjs', 'from the context\n']]);
        const inputs = { name, tag, programs, recipe: { ...RECIPES[name], official } };
        expect(await buildFromOfficial(engine, inputs, { scratch: own }, mirror)).toBeUndefined();
        return tag;
      };
      try {
        const planted = await build(
          'raft',
          [
            'FROM ours',
            `RUN printf '#!/bin/sh\\necho "$@" >>/asked\\n' >/usr/bin/apt-get && chmod +x /usr/bin/apt-get`,
            // Empty files replace the programs, so that copying them is fast.
            'RUN cd /usr/local/bin && rm node && touch node etcd etcdctl /bin/consul',
          ],
          () => base.tag,
        );
        const requested: string[] = [];
        const mirror = (image: string): string => {
          requested.push(image);
          return planted;
        };
        // Dockerfiles with the same first step are built sequentially, to share the build cache.
        const alike = Map.groupBy(
          Object.keys(RECIPES).map(parseImageName),
          (name) => RECIPES[name].official[1],
        );
        const built = new Map<ImageName, string>();
        await Promise.all(
          alike.values().map(async (names) => {
            for (const name of names)
              built.set(name, await build(name, RECIPES[name].official, mirror));
          }),
        );
        const printed = await runInContainer(
          engine,
          built.get('raft') ?? '',
          'cat /gong/x.mjs /asked',
        );
        expect(printed).toMatch(/^from the context\nupdate\ninstall .* libfaketime\n$/);
        expect(requested).toContain(`node:${process.versions.node}-bookworm-slim`);
        expect(requested).toContain('quay.io/coreos/etcd:v3.5.16');
      } finally {
        for (const tag of tags.toReversed()) {
          await engine.docker
            .getImage(tag)
            .remove()
            .catch(() => {});
        }
      }
    },
  );

  test(
    'a build from official images reports an unreachable registry as the reason for its failure',
    { timeout: BUILD_MS_MAX },
    async () => {
      const inputs = {
        name: 'reaper',
        tag: 'gong-test/none:1',
        programs: new Map<string, string>(),
      } as const;
      const why = await buildFromOfficial(
        requireLocalDockerEngine(),
        { ...inputs, recipe: RECIPES.reaper },
        { scratch },
        (image) => `127.0.0.1:1/${image}`,
      );
      expect(why).toMatch(/connection refused/);
    },
  );

  test(
    'the raft image contains this Node version, the reference node and libfaketime',
    { timeout: BUILD_MS_MAX },
    async () => {
      const engine = requireLocalDockerEngine();
      const [image, same] = await Promise.all([
        ensureImage(engine, 'raft'),
        ensureImage(engine, 'raft'),
      ]);
      expect(same).toBe(image);
      const printed = await runInContainer(
        engine,
        image.tag,
        `node --version; node /gong/raft.mjs --help | head -n 1
      LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME='@2001-01-01 00:00:00' \\
        node --print 'String(new Date().getFullYear())'`,
      );
      expect(printed).toBe(`${process.version}\ngong raft node\n2001\n`);
    },
  );

  test(
    'the tools image contains working iptables, ip, tc and file system tools',
    { timeout: BUILD_MS_MAX },
    async () => {
      const engine = requireLocalDockerEngine();
      const { tag } = await ensureImage(engine, 'tools');
      const printed = await runInContainer(
        engine,
        tag,
        `set -e
      for variant in nft legacy; do
        iptables-$variant -A INPUT -s 10.1.1.1 -p tcp -m multiport --dports 1,2 -j DROP && echo $variant && break
      done
      /sbin/ip -brief address show lo; /sbin/tc qdisc show dev lo
      truncate -s 8M /disk; mkfs.ext4 -q /disk; e2fsck -n /disk >/dev/null; echo ext4
      xfs_io -c 'pwrite 0 4096' /disk | head -n 1; /bin/mount --version; ss --version`,
        { CapAdd: ['NET_ADMIN', 'NET_RAW'] },
      );
      expect(printed).toMatch(/^(nft|legacy)$/m);
      expect(printed).toMatch(/^lo .*127\.0\.0\.1\/8/m);
      expect(printed).toMatch(/^qdisc noqueue/m);
      expect(printed).toMatch(/^ext4$/m);
      expect(printed).toMatch(/^wrote 4096\/4096 bytes/m);
      expect(printed).toMatch(/^mount from util-linux/m);
      expect(printed).toMatch(/^ss utility/m);
    },
  );
});
