import { globSync } from 'node:fs';
import {
  copyFile,
  lstat,
  mkdir,
  open,
  readdir,
  readlink,
  realpath,
  symlink,
} from 'node:fs/promises';
import path from 'node:path';
import { assert } from '../../../lib/assert.ts';
import { runCommand, succeeds } from './command.ts';

/** Copies programs and the shared libraries that they need from unpacked packages to a layer. */
export class RootFileSystem {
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
  static async open({ from, to }: { from: string; to: string }): Promise<RootFileSystem> {
    const root = await realpath(from);
    const [loader] = globSync('usr/lib/*/ld-linux*.so.*', { cwd: root });
    assert(loader !== undefined, 'the packages contain no dynamic loader');
    const layer = new RootFileSystem(root, to, path.join(root, loader));
    // Programs refer to the loader through a symlink.
    await layer.add(['usr/lib*/ld-linux*']);
    return layer;
  }

  /** @param patterns - globs relative to the root, such as `usr/sbin/mkfs.*`; each must match */
  async add(patterns: readonly string[]): Promise<void> {
    for (const pattern of patterns) {
      const found = globSync(pattern, { cwd: this.#from });
      assert(found.length > 0, `no package contains ${pattern}`);
      for (const name of found) await this.#copy(name);
    }
  }

  /** Adds the shared libraries of a program, which need not be part of the packages. */
  async addLibrariesOf(program: string): Promise<void> {
    const isDynamic = await succeeds(runCommand(this.#loader, ['--verify', program]));
    if (!isDynamic) return;
    const libraries = path.dirname(this.#loader);
    const list = await runCommand(this.#loader, ['--library-path', libraries, '--list', program]);
    assert(!list.includes('not found'), `${program} lacks libraries:\n${list}`);
    for (const [, file] of list.matchAll(/=> (\/\S+) \(/g)) {
      const name = path.relative(this.#from, file ?? '');
      if (!name.startsWith('..')) await this.#copy(name, { isLibrary: true });
    }
  }

  /** Copies a file, a symlink with its target, or a directory with its contents. */
  async #copy(name: string, { isLibrary = false } = {}): Promise<void> {
    if (this.#done.has(name)) return;
    this.#done.add(name);
    const [from, to] = [path.join(this.#from, name), path.join(this.#to, name)];
    await mkdir(path.dirname(to), { recursive: true });
    const kind = await lstat(from);
    if (kind.isSymbolicLink()) {
      const target = await readlink(from);
      await symlink(target, to);
      await this.#copy(await this.#resolve(name, target), { isLibrary });
    } else if (kind.isDirectory()) {
      for (const entry of await readdir(from)) await this.#copy(path.join(name, entry));
    } else {
      await copyFile(from, to);
      if (!isLibrary && (await isElf(from))) await this.addLibrariesOf(from);
    }
  }

  /** Resolves a symlink target, which may start with `/lib`, to its path under `usr`. */
  async #resolve(name: string, target: string): Promise<string> {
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
