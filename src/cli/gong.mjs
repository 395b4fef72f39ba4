#!/usr/bin/env node
// The door. Plain JavaScript, because the machine's own Node may be too old for the rest: then the runtime
// that the project pins takes over (DESIGN 10), as a child with the same terminal.
import { accessSync, constants, existsSync } from 'node:fs';
import module, { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** What Gong is made and measured with. */
const PINNED_MAJOR = 26;
/** Runs Gong just as well, where no pinned runtime is installed. */
const OLDEST_MAJOR = 24;

const BUG = 70;
const USAGE = 64;

const door = fileURLToPath(import.meta.url);
// A clone runs its sources, so what runs is never older than they are. A package has none, and Node reads no
// TypeScript inside node_modules.
const isClone =
  existsSync(new URL('./main.ts', import.meta.url)) && !/[/\\]node_modules[/\\]/.test(door);
const program = new URL(isClone ? './main.ts' : '../../dist/main.js', import.meta.url);

const major = Number.parseInt(process.versions.node, 10);
const pinned = major >= PINNED_MAJOR ? undefined : findPinned();
if (pinned !== undefined && (major < OLDEST_MAJOR || canStart(pinned))) {
  await runPinned(pinned);
} else if (major >= OLDEST_MAJOR) {
  keepCompiled();
  // Node ends with 1 when a module does not load, and 1 means "violation".
  await import(program.href).catch(cannotLoad);
} else {
  const name = `node-${process.platform}-${process.arch}`;
  process.stderr.write(
    `GONG-E001  Node ${process.versions.node} is too old\n` +
      `  why   Gong runs in its own Node ${PINNED_MAJOR}, the optional dependency ${name}, and that is not installed\n` +
      `  fix   install Gong again without --omit=optional, or use Node ${OLDEST_MAJOR} or newer\n`,
  );
  process.exit(USAGE);
}

/** @param {NodeJS.ErrnoException} error */
function cannotLoad(error) {
  const isUnbuilt = !isClone && !existsSync(program);
  process.stderr.write(
    isUnbuilt
      ? 'GONG-E002  this installation of Gong was never built\n' +
          '  why   a package from a git URL is built while it is installed, and install scripts were refused\n' +
          "  fix   allow Gong's script, or install the tarball that npm pack makes in a clone\n"
      : `GONG-E070  a bug in Gong: it does not load: ${error.message}\n` +
          '  why   a file of Gong is missing or damaged\n' +
          `  fix   ${isClone ? "npm ci in Gong's folder" : 'install Gong again'}; if that does not help, please report it\n`,
  );
  process.exit(isUnbuilt ? USAGE : BUG);
}

/**
 * Modules are kept as Node compiled them: loading them anew takes longer than judging most histories. Beside
 * the packages, in the place that is made for such things; where it cannot be written, everything works as
 * before. `NODE_COMPILE_CACHE` and `NODE_DISABLE_COMPILE_CACHE` have their way.
 */
function keepCompiled() {
  const packages = fileURLToPath(
    new URL(isClone ? '../../node_modules' : '../../..', import.meta.url),
  );
  try {
    accessSync(packages, constants.W_OK);
  } catch {
    return;
  }
  module.enableCompileCache(`${packages}/.cache/gong`);
}

/** @returns {string | undefined} the program of the pinned runtime, where it is installed */
function findPinned() {
  const require = createRequire(import.meta.url);
  const { platform, arch } = process;
  for (const name of [`node-${platform}-${arch}`, `node-bin-${platform}-${arch}`]) {
    try {
      return require.resolve(`${name}/bin/node`);
    } catch {
      // Another platform's, or optional dependencies were left out.
    }
  }
  return undefined;
}

/** @param {string} runtime */
async function runPinned(runtime) {
  const args = [...process.execArgv, ...flagsFor(process.argv[2]), door, ...process.argv.slice(2)];
  // Newer Nodes can become the other runtime: the same process, no second one that waits. They abort where
  // that fails.
  if (typeof process.execve === 'function' && canStart(runtime)) {
    process.execve(runtime, [runtime, ...args], process.env);
  }
  await runChild(runtime, args);
}

/**
 * Simulations keep every core busy by themselves. What the runtime would compile on threads of its own it
 * only takes away from them: two threads on two cores pass 1.2 times as much simulated time without.
 * In a benchmark, the pauses of V8's memory reducer (up to 15 ms) would count as latency of the store.
 *
 * @param {string | undefined} verb
 * @returns {readonly string[]}
 */
function flagsFor(verb) {
  if (verb === 'bench') return ['--no-memory-reducer'];
  return verb === 'sim' ? ['--no-concurrent-recompilation'] : [];
}

/**
 * False where the runtime is no program, or where the system lacks what loads it, as Alpine does.
 *
 * @param {string} runtime
 */
function canStart(runtime) {
  const loaders = { x64: '/lib64/ld-linux-x86-64.so.2', arm64: '/lib/ld-linux-aarch64.so.1' };
  try {
    accessSync(runtime, constants.X_OK);
    if (process.platform === 'linux') accessSync(loaders[process.arch]);
    return true;
  } catch {
    return false;
  }
}

/**
 * @param {string} runtime
 * @param {readonly string[]} args
 */
async function runChild(runtime, args) {
  const { spawn } = await import('node:child_process');
  const { constants: system } = await import('node:os');
  const child = spawn(runtime, args, {
    // The fourth is a line of life: when this process is killed, the child sees it close and ends.
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  });
  // A signal sent to this pid alone must reach the child. A terminal's Ctrl-C reaches it twice
  // then; it takes two within a second for one.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => child.kill(signal));
  }
  child.on('error', (error) => {
    process.stderr.write(`GONG-E001  the pinned runtime does not start: ${error.message}\n`);
    process.exit(75);
  });
  child.on('exit', (code, signal) => {
    // Not by killing itself: the listeners above would take the signal, and 0 would be left.
    process.exit(signal === null ? (code ?? BUG) : 128 + system.signals[signal]);
  });
}
