import { createHash, randomUUID } from 'node:crypto';
import { existsSync, globSync } from 'node:fs';
import {
  appendFile,
  chmod,
  copyFile,
  mkdir,
  rename,
  rm,
  symlink,
  writeFile,
  lstat,
  open,
  readdir,
  readlink,
  realpath,
} from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import { assert } from '../../../lib/assert.ts';
import type { DockerEngineConnection } from '../engine.ts';
import { isPromiseFulfilled } from '../../../lib/await-all-settled.ts';
import { runCommand } from '../../../lib/processes/command.ts';
import { unpackPackages } from './debian-packages.ts';
import { type Layer, hashLayer, loadImage, packLayer } from './image-archive.ts';
import type { BuildContext, ImageInputs } from './build-context.ts';

/** Builds an image without a registry, from Debian packages, this Node and Gong's programs. */
export async function buildFromPackages(
  engine: DockerEngineConnection,
  inputs: ImageInputs,
  context: BuildContext,
): Promise<void> {
  const { recipe, tag, programs, name } = inputs;
  const layers: Layer[] = [await buildCachedPackagesLayer(engine, inputs, context)];
  if (recipe.hasNode) {
    const directory = path.join(context.scratch, 'node');
    const program = path.join(directory, 'usr/local/bin/node');
    await mkdir(path.dirname(program), { recursive: true });
    await copyFile(process.execPath, program);
    await chmod(program, 0o755);
    layers.push(await packLayer(directory, `${directory}.tar`));
  }
  if (programs.size > 0) {
    const directory = path.join(context.scratch, 'programs');
    for (const [file, text] of programs) {
      await mkdir(path.dirname(path.join(directory, file)), { recursive: true });
      await writeFile(path.join(directory, file), text);
    }
    layers.push(await packLayer(directory, `${directory}.tar`));
  }
  context.onProgress?.(`${name}: loading the image into Docker`);
  const labels = { 'gong.image': name };
  const { architecture } = engine;
  const { command = ['/bin/sh'], env } = recipe;
  const options = { tag, layers, architecture, labels, command, env };
  await loadImage(engine, options, context.signal);
}

/**
 * Builds the layer of Debian packages and caches it. Rebuilding an image after a code change then
 * takes a second, works offline and is reproducible.
 */
async function buildCachedPackagesLayer(
  engine: DockerEngineConnection,
  inputs: ImageInputs,
  context: BuildContext,
): Promise<Layer> {
  const { recipe, name } = inputs;
  const users = recipe.user === undefined ? [] : [recipe.user];
  const options = [engine.architecture, recipe.packages, recipe.files, recipe.hasNode, ...users];
  const key = createHash('sha256').update(JSON.stringify(options)).digest('hex').slice(0, 32);
  const cache = path.join(process.env['XDG_CACHE_HOME'] ?? path.join(homedir(), '.cache'), 'gong');
  const cachedFile = path.join(cache, 'layers', `${key}.tar`);
  if (existsSync(cachedFile) && context.isForced !== true) return hashLayer(cachedFile);

  context.onProgress?.(`${name}: downloading Debian packages ${recipe.packages.names.join(', ')}`);
  const from = await unpackPackages(
    recipe.packages,
    path.join(context.scratch, 'packages'),
    context.signal,
  );
  const to = path.join(context.scratch, 'layer');
  await createRootFsSkeleton(to);
  for (const { name: user, id } of users) {
    await appendFile(path.join(to, 'etc/passwd'), `${user}:x:${id}:${id}::/:/bin/sh\n`);
    await appendFile(path.join(to, 'etc/group'), `${user}:x:${id}:\n`);
  }
  const root = await LayerFileCopier.open({ from, to });
  await root.addMatchingFiles(recipe.files);
  if (recipe.hasNode) await root.addLibrariesOf(process.execPath);
  await linkBusyboxApplets(to);
  await mkdir(path.dirname(cachedFile), { recursive: true });
  // Concurrent builds write identical bytes, so it does not matter which rename wins.
  const unfinished = `${cachedFile}.${randomUUID()}`;
  try {
    await packLayer(to, unfinished);
    await rename(unfinished, cachedFile);
  } finally {
    await rm(unfinished, { force: true });
  }
  return hashLayer(cachedFile);
}

/** Creates the standard directories and files that programs expect. */
async function createRootFsSkeleton(root: string): Promise<void> {
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) {
    await mkdir(path.join(root, 'usr', name), { recursive: true });
    await symlink(`usr/${name}`, path.join(root, name));
  }
  for (const name of ['etc', 'tmp', 'run', 'var', 'root']) await mkdir(path.join(root, name));
  await symlink('../run', path.join(root, 'var/run'));
  await writeFile(path.join(root, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n');
  await writeFile(path.join(root, 'etc/group'), 'root:x:0:\n');
}

/** Links each BusyBox applet to the binary, unless a real program has that name. */
async function linkBusyboxApplets(root: string): Promise<void> {
  const busybox = path.join(root, 'usr/bin/busybox');
  for (const applet of (await runCommand(busybox, ['--list'])).trim().split('\n')) {
    const files = ['usr/bin', 'usr/sbin'].map((directory) => path.join(root, directory, applet));
    if (files.some((file) => existsSync(file))) continue;
    await symlink('busybox', path.join(root, 'usr/bin', applet));
  }
}

/** Copies programs and the shared libraries that they need from unpacked packages to a layer. */
class LayerFileCopier {
  readonly #from: string;
  readonly #to: string;
  /** The packages' own dynamic loader, which resolves libraries independently of this machine. */
  readonly #loader: string;
  readonly #done = new Set<string>();

  private constructor(from: string, to: string, loader: string) {
    this.#from = from;
    this.#to = to;
    this.#loader = loader;
  }

  /** @param from - unpacked packages that include `libc6`; `to` is the layer's directory */
  static async open({ from, to }: { from: string; to: string }): Promise<LayerFileCopier> {
    const root = await realpath(from);
    const [loader] = globSync('usr/lib/*/ld-linux*.so.*', { cwd: root });
    assert(loader !== undefined, 'the packages contain no dynamic loader');
    const layer = new LayerFileCopier(root, to, path.join(root, loader));
    // Programs refer to the loader through a symlink.
    await layer.addMatchingFiles(['usr/lib*/ld-linux*']);
    return layer;
  }

  /** @param patterns - globs relative to the root, such as `usr/sbin/mkfs.*`; each must match */
  async addMatchingFiles(patterns: readonly string[]): Promise<void> {
    for (const pattern of patterns) {
      const found = globSync(pattern, { cwd: this.#from });
      assert(found.length > 0, `no package contains ${pattern}`);
      for (const name of found) await this.#copyEntry(name);
    }
  }

  /** Adds the shared libraries of a program, which need not be part of the packages. */
  async addLibrariesOf(program: string): Promise<void> {
    const isDynamic = await isPromiseFulfilled(runCommand(this.#loader, ['--verify', program]));
    if (!isDynamic) return;
    const libraries = path.dirname(this.#loader);
    const list = await runCommand(this.#loader, ['--library-path', libraries, '--list', program]);
    assert(!list.includes('not found'), `${program} lacks libraries:\n${list}`);
    for (const [, file] of list.matchAll(/=> (\/\S+) \(/g)) {
      const name = path.relative(this.#from, file ?? '');
      if (!name.startsWith('..')) await this.#copyEntry(name, { isLibrary: true });
    }
  }

  /** Copies a file, a symlink with its target, or a directory with its contents. */
  async #copyEntry(name: string, { isLibrary = false } = {}): Promise<void> {
    if (this.#done.has(name)) return;
    this.#done.add(name);
    const [from, to] = [path.join(this.#from, name), path.join(this.#to, name)];
    await mkdir(path.dirname(to), { recursive: true });
    const kind = await lstat(from);
    if (kind.isSymbolicLink()) {
      const target = await readlink(from);
      await symlink(target, to);
      await this.#copyEntry(await this.#resolveSymlink(name, target), { isLibrary });
    } else if (kind.isDirectory()) {
      for (const entry of await readdir(from)) await this.#copyEntry(path.join(name, entry));
    } else {
      await copyFile(from, to);
      if (!isLibrary && (await isElf(from))) await this.addLibrariesOf(from);
    }
  }

  /** Resolves a symlink target, which may start with `/lib`, to its path under `usr`. */
  async #resolveSymlink(name: string, target: string): Promise<string> {
    const full = target.startsWith('/')
      ? path.join(this.#from, target)
      : path.join(this.#from, path.dirname(name), target);
    const directory = await realpath(path.dirname(full));
    return path.join(path.relative(this.#from, directory), path.basename(full));
  }
}

async function isElf(file: string): Promise<boolean> {
  await using handle = await open(file);
  const { buffer } = await handle.read(Buffer.alloc(4), 0, 4, 0);
  return buffer.toString('latin1') === '\x7fELF';
}
