import { fileURLToPath } from 'node:url';

/** The arguments of `spawn` that depend on whether a node runs under a filter. */
export interface SpawnCommand {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The descriptors after standard error. */
  readonly extraFds: readonly number[];
}

/** A BPF program, with two words for each instruction, and the flags of `seccomp`. */
export interface SeccompFilter {
  readonly words: readonly number[];
  readonly flags: number;
}

/** The descriptor over which a launcher sends the listener of the storage filter. */
export const WATCHER_SOCKET = 3;

/** What the launcher sets up before it becomes the node. */
export interface LauncherTask {
  readonly watcher?: { readonly node: string; readonly filter: SeccompFilter } | undefined;
  readonly tracer?: { readonly pid: number; readonly filter: SeccompFilter } | undefined;
  /** Instead of running a command, the launcher exits with 0 if this machine supports the mechanism. */
  readonly probe?: 'storage' | 'clock';
}

/** The exit code of a probe if the storage filter works, but cannot perform a part of a write. */
export const EXIT_WITHOUT_SHORT_WRITES = 3;

/** Returns a command that installs the filters, and then becomes the node with the same pid. */
export function wrapInLauncher(task: LauncherTask, node?: SpawnCommand): SpawnCommand {
  const { NODE_COMPILE_CACHE, LD_LIBRARY_PATH } = process.env;
  const launcher = fileURLToPath(new URL('./launcher.ts', import.meta.url));
  const words = node === undefined ? [] : listExecWords(node);
  return {
    command: process.execPath,
    args: ['--no-warnings', launcher, JSON.stringify(task), ...words],
    // The node's variables, such as NODE_OPTIONS, must not affect the launcher.
    env: { NODE_COMPILE_CACHE, LD_LIBRARY_PATH, GONG_NODE_ENV: JSON.stringify(node?.env ?? {}) },
    extraFds: node?.extraFds ?? [],
  };
}

/** Returns the program that a launcher executes, followed by its whole `argv`. */
export function listExecWords({ command, args }: SpawnCommand): readonly string[] {
  // `env` searches the node's PATH, but would take a path with `=` for a variable.
  return [...(command.includes('=') ? [command] : ['/usr/bin/env', 'env']), command, ...args];
}
