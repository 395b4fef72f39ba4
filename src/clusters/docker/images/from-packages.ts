import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  appendFile,
  chmod,
  copyFile,
  mkdir,
  rename,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import type { Engine } from '../engine.ts';
import { runCommand } from './command.ts';
import { unpackPackages } from './debian-packages.ts';
import { type Layer, hashLayer, loadImage, packLayer } from './image-archive.ts';
import type { BuildContext, ImageInputs } from './index.ts';
import { RootFileSystem } from './root-file-system.ts';

/** Builds an image without a registry, from Debian packages, this Node and Gong's programs. */
export async function buildFromPackages(
  engine: Engine,
  inputs: ImageInputs,
  context: BuildContext,
): Promise<void> {
  const { recipe, tag, programs, name } = inputs;
  const layers: Layer[] = [await packagesLayer(engine, inputs, context)];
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
async function packagesLayer(
  engine: Engine,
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
  await makeSkeleton(to);
  for (const { name: user, id } of users) {
    await appendFile(path.join(to, 'etc/passwd'), `${user}:x:${id}:${id}::/:/bin/sh\n`);
    await appendFile(path.join(to, 'etc/group'), `${user}:x:${id}:\n`);
  }
  const root = await RootFileSystem.open({ from, to });
  await root.add(recipe.files);
  if (recipe.hasNode) await root.addLibrariesOf(process.execPath);
  await linkApplets(to);
  await mkdir(path.dirname(cachedFile), { recursive: true });
  // Concurrent builds write identical bytes, so it does not matter which rename wins.
  const unfinished = `${cachedFile}.${process.pid}`;
  try {
    await packLayer(to, unfinished);
    await rename(unfinished, cachedFile);
  } finally {
    await rm(unfinished, { force: true });
  }
  return hashLayer(cachedFile);
}

/** Creates the standard directories and files that programs expect. */
async function makeSkeleton(root: string): Promise<void> {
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
async function linkApplets(root: string): Promise<void> {
  const busybox = path.join(root, 'usr/bin/busybox');
  for (const applet of (await runCommand(busybox, ['--list'])).trim().split('\n')) {
    const files = ['usr/bin', 'usr/sbin'].map((directory) => path.join(root, directory, applet));
    if (files.some((file) => existsSync(file))) continue;
    await symlink('busybox', path.join(root, 'usr/bin', applet));
  }
}
