import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../contracts/names.ts';
import type { LaunchSpec } from '../../contracts/target.ts';
import { assert } from '../../lib/assert.ts';
import { lastLines, logSize } from '../../lib/log-tail.ts';
import { type LockLimitSetter, spawnMarked } from '../../lib/processes/mark.ts';
import { readForkCount } from '../../lib/processes/new-pids.ts';
import type { ClockTracer } from '../clock/tracer.ts';
import { type SpawnCommand, wrapInLauncher } from '../native/launch-command.ts';
import { wrapInPerlLauncher } from '../native/perl-launcher.ts';
import type { StorageWatcher } from '../storage/watcher.ts';
import {
  type FamilyLeader,
  hasProcessExited,
  identifyProcess,
  isAlive,
  isGroupRunning,
  isSuspendedBySignal,
  type ProcessIdentity,
  readStat,
  signalFamily,
  trySignal,
} from './proc.ts';
import type { NodeProcessEvent } from './protocol.ts';
import { type ProcessStreams, StdioPipes } from './stdio-pipes.ts';
import { TimeLimitError, withTimeLimit } from './time-limit.ts';

interface NodeProcess {
  readonly child: ChildProcess;
  /** Resolves when the process exits or fails to spawn. */
  readonly exit: Promise<void>;
  /** The requested termination. After `kill` only SIGKILL is expected; after `stop`, any exit. */
  requested: 'nothing' | 'kill' | 'stop';
  /** True once SIGSTOP was sent, even if the process has not stopped yet. */
  isPaused: boolean;
  /** Undefined if the process failed to spawn. */
  readonly leader: FamilyLeader | undefined;
  /** Killed descendants outside the process group. */
  readonly detached: ProcessIdentity[];
}

/** Time limit for a signal to take effect. A process in fsync dies only after the disk finishes. */
const SIGNAL_TIMEOUT_MS = 25_000;
/** Orphans of a node can remain as zombies. After this time, a slower check ignores zombies. */
const ZOMBIE_CHECK_DELAY_MS = 500;
/** The polling interval for process states, for which the kernel offers no event. */
const STATE_POLL_INTERVAL_MS = 2;

/** An exit without a status is an infrastructure error, and no crash of the store. */
const INTERRUPTED = { code: null, signal: null, mayBeInterrupted: true } as const;
const KILLED_WITH_TRACER = { code: null, signal: null, hasTracerEnded: true } as const;

/** Manages node processes. Their parent is the supervisor, or the harness for Maelstrom nodes. */
export class NodeProcesses {
  /** If set, nodes start under its system call filter. */
  watcher: StorageWatcher | undefined;
  /** If set, nodes start with wall clocks of their own. */
  tracer: ClockTracer | undefined;
  readonly #running = new Map<NodeId, NodeProcess>();
  readonly #emit: (event: NodeProcessEvent) => void;
  readonly #setLockLimit: LockLimitSetter | undefined;
  #isStopping = false;

  /** @param setLockLimit - see `spawnMarked` */
  constructor(emit: (event: NodeProcessEvent) => void, setLockLimit?: LockLimitSetter) {
    this.#emit = emit;
    this.#setLockLimit = setLockLimit;
  }

  /**
   * Resolves when the process is running.
   *
   * @param spec - its `env` extends the environment that the supervisor inherited from the harness
   * @param logFile - receives stdout and stderr
   * @param takeOutput - if given, it receives the process at once, and only stderr goes to the log
   * @throws the system error when the command cannot be run
   */
  async start(
    node: NodeId,
    spec: LaunchSpec,
    logFile: string,
    takeOutput?: (child: ChildProcess, streams: ProcessStreams) => void,
  ): Promise<void> {
    assert(!this.#isStopping, `${node} cannot start: the cluster is shutting down`);
    assert(!this.#running.has(node), `${node} is already running`);
    const pipes = takeOutput && process.platform === 'linux' ? new StdioPipes(logFile) : undefined;
    const log = openSync(logFile, 'a');
    const logOffset = logSize(logFile);
    const plain: SpawnCommand = { ...spec, env: { ...process.env, ...spec.env }, extraFds: [] };
    const { command, args, env, extraFds } = this.#wrap(node, plain);
    const forksBefore = readForkCount();
    let spawned: { readonly child: ChildProcess; readonly mark: string | undefined };
    try {
      // The stdin pipe closes when the supervisor dies, which signals the node to exit.
      spawned = spawnMarked(
        () =>
          spawn(command, args, {
            // Use a separate process group, because the command may be a wrapper around the node.
            detached: true,
            stdio: [
              ...(pipes?.childEnds ?? (['pipe', takeOutput ? 'pipe' : log, log] as const)),
              ...extraFds,
            ],
            env,
            ...(spec.cwd === undefined ? {} : { cwd: spec.cwd }),
          }),
        this.#setLockLimit,
      );
    } catch (error) {
      pipes?.finish();
      throw error;
    } finally {
      closeSync(log);
      pipes?.closeChildEnds();
    }
    const { child, mark } = spawned;
    const { pid } = child;
    if (pid !== undefined) this.tracer?.attach(node, pid);
    child.stdin?.on('error', () => {});
    const { stdin: input, stdout: output } = child;
    const streams = pipes ?? (input && output && { input, output });
    if (streams) takeOutput?.(child, streams);
    const exit = Promise.withResolvers<void>();
    const running: NodeProcess = {
      child,
      exit: exit.promise,
      requested: 'nothing',
      isPaused: false,
      leader: pid === undefined ? undefined : { ...identifyProcess(pid), mark, forksBefore },
      detached: [],
    };
    this.#running.set(node, running);
    child.once('exit', (code, signal) => {
      this.#running.delete(node);
      pipes?.finish();
      exit.resolve();
      if (pid === undefined) return;
      // Kill the node's children, which would otherwise be orphaned.
      signalGroup(running, 'SIGKILL');
      // A node that crashed just before it was killed still counts as crashed.
      const isExpected =
        running.requested === 'stop' || (running.requested === 'kill' && signal === 'SIGKILL');
      const lines = isExpected ? [] : lastLines(logFile, logOffset);
      const isDoubtful = signal !== 'SIGKILL' && this.watcher?.mayHaveCausedExit(node) === true;
      const own = isDoubtful && !isExpected ? INTERRUPTED : { code, signal };
      const status = !isExpected && this.tracer?.hasEnded === true ? KILLED_WITH_TRACER : own;
      this.#emit({ type: 'exited', node, pid, ...status, isExpected, lastLines: lines });
    });
    child.once('error', () => {
      if (pid !== undefined) return; // Only a signal or message failed; the process is alive.
      this.#running.delete(node);
      pipes?.finish();
      exit.resolve();
    });
    await once(child, 'spawn');
    if (pid !== undefined) this.#emit({ type: 'spawned', node, pid, mark });
  }

  #wrap(node: NodeId, plain: SpawnCommand): SpawnCommand {
    const { watcher, tracer } = this;
    if (watcher === undefined && tracer === undefined) return plain;
    const task = {
      watcher: watcher && { node, filter: watcher.greeting.filter },
      tracer: tracer && { pid: tracer.pid, filter: tracer.filter },
    };
    const command = { ...plain, extraFds: watcher === undefined ? [] : [watcher.greeting.socket] };
    return wrapInPerlLauncher(task, command) ?? wrapInLauncher(task, command);
  }

  /** Sends SIGKILL and resolves when the process has exited. Has no effect on a stopped node. */
  async kill(node: NodeId): Promise<void> {
    const running = this.#running.get(node);
    if (running === undefined) return;
    if (running.requested === 'nothing') running.requested = 'kill';
    signalGroup(running, 'SIGKILL');
    await withTimeLimit(running.exit, SIGNAL_TIMEOUT_MS, `${node} did not exit after SIGKILL`);
    await waitForGroupExit(running);
  }

  /**
   * Sends SIGTERM, then SIGKILL after `graceMs`. A paused node gets SIGKILL immediately.
   *
   * @returns whether the node exited gracefully; false if it was already down
   */
  async stopGracefully(node: NodeId, graceMs: number): Promise<boolean> {
    const running = this.#running.get(node);
    if (running === undefined) return false;
    if (!isPaused(running)) {
      markExitExpected(running);
      signalGroup(running, 'SIGTERM');
      try {
        await withTimeLimit(running.exit, graceMs, `${node} did not exit after SIGTERM`);
        await waitForGroupExit(running);
        return true;
      } catch (error) {
        if (!(error instanceof TimeLimitError)) throw error;
      }
    }
    await this.kill(node);
    return false;
  }

  /**
   * Sends SIGSTOP and resolves when the process has stopped. A stopped process cannot watch its
   * stdin, so only the supervisor, which kills it if the harness dies, may pause it.
   *
   * @throws when the node is down or exits meanwhile
   */
  async pause(node: NodeId): Promise<void> {
    assert(!this.#isStopping, `${node} cannot be paused: the cluster is shutting down`);
    const running = this.#running.get(node);
    if (running === undefined) throw new Error(`${node} is down`);
    running.isPaused = true;
    signalGroup(running, 'SIGSTOP');
    await this.#waitForPauseState(node, running, true);
    if (this.#running.get(node) !== running)
      throw new Error(`${node} exited while it was being paused`);
  }

  /** Sends SIGSTOP without waiting, because a thread that the filter holds would not stop. */
  halt(nodes: readonly NodeId[]): void {
    for (const [node, running] of this.#running) {
      if (!nodes.includes(node)) continue;
      running.isPaused = true;
      signalGroup(running, 'SIGSTOP');
    }
  }

  /** Sends SIGCONT and resolves when the process runs again. Has no effect if the node is down. */
  async resume(node: NodeId): Promise<void> {
    const running = this.#running.get(node);
    if (running === undefined) return;
    signalGroup(running, 'SIGCONT');
    await this.#waitForPauseState(node, running, false);
    running.isPaused = false;
  }

  /** Resolves when the process is in the wanted state or has exited. @throws TimeLimitError */
  async #waitForPauseState(node: NodeId, running: NodeProcess, wanted: boolean): Promise<void> {
    const { pid } = running.child;
    if (pid === undefined) return;
    const deadline = performance.now() + SIGNAL_TIMEOUT_MS;
    while (this.#running.get(node) === running) {
      const isStopped =
        (await isSuspendedBySignal(pid)) || (await this.tracer?.isPaused(pid)) === true;
      if (isStopped === wanted) return;
      if (performance.now() > deadline) {
        const what = `${node} did not ${wanted ? 'pause' : 'resume'}`;
        throw new TimeLimitError(`${what} within ${SIGNAL_TIMEOUT_MS / 1000} s`);
      }
      await sleep(STATE_POLL_INTERVAL_MS);
    }
  }

  /** Sends SIGKILL to all nodes without waiting. Their exits are reported as unexpected. */
  killAllNow(): void {
    this.#isStopping = true;
    for (const running of this.#running.values()) signalGroup(running, 'SIGKILL');
  }

  /** Sends SIGTERM to all nodes, then SIGKILL after `graceMs`. Paused nodes get SIGKILL at once. */
  async stopAll(graceMs: number): Promise<void> {
    this.#isStopping = true;
    for (const running of this.#running.values()) {
      markExitExpected(running);
      signalGroup(running, isPaused(running) ? 'SIGKILL' : 'SIGTERM');
    }
    try {
      await this.waitForAllExits(graceMs);
    } catch {
      this.killAllNow();
      await this.waitForAllExits(SIGNAL_TIMEOUT_MS);
    }
  }

  /** Resolves when all nodes have exited. @throws TimeLimitError after `limitMs` */
  async waitForAllExits(limitMs: number): Promise<void> {
    const all = Promise.all(
      [...this.#running.values()].map((running) =>
        running.exit.then(() => waitForDetachedExits(running)),
      ),
    );
    await withTimeLimit(all, limitMs, `${[...this.#running.keys()].join(', ')} did not exit`);
  }
}

/** Marks the node's exit as expected, unless the process has already exited unnoticed. */
function markExitExpected(running: NodeProcess): void {
  const { pid } = running.child;
  const stat = pid === undefined ? undefined : readStat(pid);
  if (stat === undefined || !hasProcessExited(stat)) running.requested = 'stop';
}

function isPaused({ child, isPaused }: NodeProcess): boolean {
  return isPaused || (child.pid !== undefined && readStat(child.pid)?.state === 'T');
}

/** Signals all processes of a node. On SIGTERM, a server stops its detached children itself. */
function signalGroup(
  { leader, detached }: NodeProcess,
  signal: 'SIGTERM' | 'SIGSTOP' | 'SIGCONT' | 'SIGKILL',
): void {
  if (leader === undefined) return;
  if (signal === 'SIGTERM') return void trySignal(-leader.pid, signal);
  const reached = signalFamily(leader, signal);
  if (signal === 'SIGKILL') detached.push(...reached);
}

async function waitForDetachedExits({ detached }: NodeProcess): Promise<void> {
  const deadlineMs = performance.now() + SIGNAL_TIMEOUT_MS;
  while (detached.some(isAlive) && performance.now() < deadlineMs)
    await sleep(STATE_POLL_INTERVAL_MS);
}

/** Waits for the node's dying children, which may still hold the ports needed for a restart. */
async function waitForGroupExit(running: NodeProcess): Promise<void> {
  const { pid } = running.child;
  if (pid === undefined) return;
  const startedMs = performance.now();
  await waitForDetachedExits(running);
  while (trySignal(-pid, 0)) {
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > SIGNAL_TIMEOUT_MS || (waitedMs > ZOMBIE_CHECK_DELAY_MS && !isGroupRunning(pid)))
      return;
    await sleep(
      waitedMs > ZOMBIE_CHECK_DELAY_MS ? 10 * STATE_POLL_INTERVAL_MS : STATE_POLL_INTERVAL_MS,
    );
  }
}
