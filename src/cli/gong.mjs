#!/usr/bin/env node
// The entry point. This file is plain JavaScript because the installed Node may be too old to run
// TypeScript. In that case it hands over to the pinned Node runtime.
import module from 'node:module';

// An import of a built-in module also loads its lazy parts, which takes several milliseconds.
const require = module.createRequire(import.meta.url);
const fs = require('node:fs');
const { fileURLToPath } = require('node:url');

/** The Node major version that Gong is developed and benchmarked with. */
const PINNED_MAJOR = 26;
/** The oldest Node major version that can run Gong without the pinned runtime. */
const OLDEST_MAJOR = 24;

const BUG = 70;
const USAGE = 64;

const entryPoint = fileURLToPath(import.meta.url);
// An installed package always runs the bundle, because Node does not load TypeScript inside
// node_modules.
const isClone =
  fs.existsSync(new URL('./main.ts', import.meta.url)) &&
  !/[/\\]node_modules[/\\]/.test(entryPoint);
const bundle = new URL('../../dist/main.js', import.meta.url);

const major = Number.parseInt(process.versions.node, 10);
const pinned = major >= PINNED_MAJOR ? undefined : await providePinned().catch(cannotLoad);
if (pinned !== undefined) {
  await runPinned(pinned);
} else {
  const { directory } = enableCompileCache();
  // Node exits with 1 when a module fails to load, but exit code 1 means "violation".
  await runProgram(directory).catch(cannotLoad);
}

/** @param {string | undefined} cacheDirectory */
async function runProgram(cacheDirectory) {
  const isCheck = process.argv[2] === 'check';
  if (isClone && !(await prefersBundle()))
    await import(new URL(isCheck ? './check/main.ts' : './main.ts', import.meta.url).href);
  else await (isCheck ? runCheckScript(cacheDirectory) : import(bundle.href));
}

/** The bundle starts twice as fast as the sources, so a clone runs it unless it is outdated. */
async function prefersBundle() {
  const choice = process.env['GONG_USE_DIST'];
  if (choice === '0' || choice === '1') return choice === '1';
  const { isBundleCurrent } = await import('./runtime/bundle-stamp.mjs');
  return isBundleCurrent(fileURLToPath(new URL('../..', import.meta.url)));
}

/** @param {NodeJS.ErrnoException} error */
function cannotLoad(error) {
  if (!isClone && !fs.existsSync(bundle)) {
    fail(USAGE, {
      code: 'GONG-E002',
      what: 'this installation of Gong was never built',
      why: 'a package from a git URL is built by an install script, and install scripts were disabled',
      fix: "allow Gong's install script, or install the tarball that npm pack creates in a clone",
    });
  }
  const repair = isClone ? "run npm ci in Gong's directory" : 'reinstall Gong';
  fail(BUG, {
    code: 'GONG-E070',
    what: `Gong failed to load: ${error.message}`,
    why: "one of Gong's files is missing or corrupt",
    fix: `${repair}; if that does not help, please report a bug`,
  });
}

/**
 * Prints an error as `printFatalError` does, which cannot be loaded here, and exits.
 *
 * @param {number} exit
 * @param {{ code: string, what: string, why: string, fix: string }} error
 * @returns {never}
 */
function fail(exit, error) {
  process.stderr.write(
    `${error.code}  ${error.what}\n  why   ${error.why}\n  fix   ${error.fix}\n`,
  );
  if (process.argv.includes('--json'))
    process.stdout.write(`${JSON.stringify({ schema: 1, exit, error })}\n`);
  process.exit(exit);
}

/**
 * Enables Node's compile cache in `node_modules/.cache`, if that is writable. Compiling the modules
 * takes longer than checking most histories. `NODE_COMPILE_CACHE` and `NODE_DISABLE_COMPILE_CACHE`
 * take precedence.
 *
 * @returns {{ directory?: string }}
 */
function enableCompileCache() {
  const packages = fileURLToPath(
    new URL(isClone ? '../../node_modules' : '../../..', import.meta.url),
  );
  try {
    fs.accessSync(packages, fs.constants.W_OK);
  } catch {
    return {};
  }
  return module.enableCompileCache(`${packages}/.cache/gong`);
}

/**
 * Runs the bundle of `gong check`. Node's compile cache holds only the top level of a module. This
 * cache is written after the first check, so it also holds the functions that a check calls.
 *
 * @param {string | undefined} cacheDirectory
 */
async function runCheckScript(cacheDirectory) {
  const url = new URL('check-script.js', bundle);
  const source = fs.readFileSync(url, 'latin1');
  // SAFETY: V8 compares only the length of the source, so the file name contains its hash.
  const name = `check-${source.slice(3, source.indexOf('\n'))}-${process.version}-${process.arch}`;
  const cache = cacheDirectory && `${cacheDirectory}/${name}`;
  const cachedData = cache ? ignoreErrors(() => readCodeCache(cache)) : undefined;
  const { Script } = require('node:vm');
  const script = new Script(source, { filename: fileURLToPath(url), cachedData });
  const isHelp = process.argv.some((word) => word === '-h' || word === '--help');
  if (cache && script.cachedDataRejected !== false && !isHelp) {
    process.on('exit', (code) => {
      if (code > 1) return;
      ignoreErrors(() => {
        const data = script.createCachedData();
        fs.writeFileSync(`${cache}.${process.pid}`, Buffer.concat([data, data]));
        fs.renameSync(`${cache}.${process.pid}`, cache);
      });
    });
  }
  script.runInThisContext()(requireLazily, url.href);
}

/**
 * Returns the cached code, unless it is damaged. V8 would run damaged code, so the file holds two
 * copies. Comparing them is faster than loading a module that computes checksums.
 *
 * @param {string} file
 */
function readCodeCache(file) {
  const both = fs.readFileSync(file);
  const data = both.subarray(0, both.length >> 1);
  return data.equals(both.subarray(data.length)) ? data : undefined;
}

/**
 * Defers the loading of built-in modules that most checks do not use. The script must import them
 * by name, because the placeholder has no keys.
 *
 * @param {string} name
 */
function requireLazily(name) {
  return /^node:(?:child_process|fs\/promises|worker_threads|zlib)$/.test(name)
    ? new Proxy({}, { get: (_, key) => require(name)[key] })
    : require(name);
}

/** @type {<T>(action: () => T) => T | undefined} */
function ignoreErrors(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/**
 * Finds or downloads the pinned runtime. Exits if there is none and this Node is too old.
 *
 * @returns {Promise<string | undefined>} its executable
 */
async function providePinned() {
  const { findRuntime, lacksLibatomic } = await import('./runtime/cache.mjs');
  const found = findRuntime();
  if (found !== undefined && !lacksLibatomic(found)) return found;
  const isOptional = major >= OLDEST_MAJOR;
  const result = await (await import('./runtime/install.mjs')).installRuntime({ isOptional });
  if ('runtime' in result) return result.runtime;
  if (isOptional) return undefined;
  return fail(USAGE, {
    code: 'GONG-E001',
    what: `Node ${process.versions.node} is too old, and Gong could not install Node ${PINNED_MAJOR}`,
    why: result.why,
    fix: `${result.fix ? `${result.fix}; or ` : ''}use Node ${OLDEST_MAJOR} or newer`,
  });
}

/** @param {string} runtime */
async function runPinned(runtime) {
  const args = [
    ...process.execArgv,
    ...v8FlagsFor(process.argv[process.argv[2] === '--call' ? 3 : 2]),
    entryPoint,
    ...process.argv.slice(2),
  ];
  // Newer Node versions can replace the process with execve, which avoids a waiting parent.
  if (typeof process.execve === 'function') {
    process.execve(runtime, [runtime, ...args], process.env);
  }
  await runChild(runtime, args);
}

/**
 * Returns the V8 flags for a command. Simulations use every core, so background compilation only
 * slows them down: without it, two threads on two cores simulate 1.2 times as much. In a benchmark,
 * the pauses of V8's memory reducer (up to 15 ms) would count as latency of the store.
 *
 * @param {string | undefined} verb
 * @returns {readonly string[]}
 */
function v8FlagsFor(verb) {
  if (verb === 'bench') return ['--no-memory-reducer'];
  return verb === 'sim' ? ['--no-concurrent-recompilation'] : [];
}

/**
 * @param {string} runtime
 * @param {readonly string[]} args
 */
async function runChild(runtime, args) {
  const { spawn } = await import('node:child_process');
  const { constants: system } = await import('node:os');
  const child = spawn(runtime, args, {
    // The IPC channel closes when this process is killed, and the child then exits.
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
  });
  // A signal sent only to this process must reach the child. Ctrl-C in a terminal then reaches the
  // child twice, so the child treats two signals within a second as one.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => child.kill(signal));
  }
  child.on('error', ({ message: why }) => {
    const what = 'cannot start the pinned Node runtime';
    fail(75, { code: 'GONG-E001', what, why, fix: 'try again, or reinstall Gong' });
  });
  child.on('exit', (code, signal) => {
    // Re-raising the signal would exit with 0, because the listeners above would catch it.
    process.exit(signal === null ? (code ?? BUG) : 128 + system.signals[signal]);
  });
}
