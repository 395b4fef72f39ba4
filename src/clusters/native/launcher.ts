/**
 * Installs the filters of a `LauncherTask`, and becomes the node. `perl-launcher.ts` does the same faster.
 *
 * strace cannot replace the storage filter, because `--seccomp-bpf` disables its signal injection,
 * and FUSE needs privileges.
 */
import { closeSync, writeSync } from 'node:fs';
import { constants } from 'node:os';
import { probeTracing, waitForTracer } from '../clock/filter.ts';
import { probeNativeCalls, sendDescriptor } from '../storage/linux.ts';
import { installFilter } from './bpf.ts';
import { restoreDefaultHandler } from './calls.ts';
import { type LauncherTask, WATCHER_SOCKET } from './launch-command.ts';

const [task = '', program = '', ...words] = process.argv.slice(2);
const { watcher, tracer, probe } = JSON.parse(task) as LauncherTask;

if (probe !== undefined) {
  try {
    if (probe === 'storage') probeNativeCalls();
    else probeTracing();
  } catch (error) {
    writeSync(1, error instanceof Error ? error.message : String(error));
  }
  process.exit(1);
}

const env = JSON.parse(process.env['GONG_NODE_ENV'] ?? '{}') as NodeJS.ProcessEnv;
if (tracer !== undefined) {
  waitForTracer(tracer.pid);
  installFilter(tracer.filter);
}
if (watcher !== undefined) {
  sendDescriptor(WATCHER_SOCKET, watcher.node, installFilter(watcher.filter));
  closeSync(WATCHER_SOCKET);
}
// Node.js ignores these signals, and the program would inherit that.
restoreDefaultHandler(constants.signals.SIGPIPE);
restoreDefaultHandler(constants.signals.SIGXFSZ);
process.execve?.(program, words, env);
