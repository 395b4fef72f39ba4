import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Clock } from '../../contracts/clock.ts';
import type {
  Cluster,
  FaultScriptCallResult,
  FaultScriptControl,
  ActiveScriptFault,
} from '../../contracts/cluster.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { extendCluster } from '../extend-cluster.ts';
import { isInsideNamespaces } from '../netns/enter.ts';
import { RemoteProcesses } from '../remote/processes.ts';
import { KeyedSerialQueue } from '../../lib/serial-queue.ts';
import type { WatchdogOptions } from './hook-protocol.ts';
import { WatchdogClient, WatchdogLostError } from './watchdog-client.ts';
import {
  startScriptSafely,
  formatScriptResult,
  isGroupAlive,
  killGroup,
  type ScriptResult,
} from './script-call.ts';
import { addressOf } from '../../lib/endpoint.ts';

export interface HooksOptions {
  /** The paths of all fault scripts, as the user passed them. */
  readonly scripts: readonly string[];
  readonly cluster: Pick<Cluster, 'nodes' | 'url' | 'processes'>;
  readonly seed: string;
  /** The timeout for each script call. */
  readonly limitNs: number;
  /** Script output and exit statuses are appended to this file. Its directory must exist. */
  readonly logFile: string;
  readonly clock: Clock;
  /** Kills a running `start` when the run is aborted. A `heal` is never interrupted. */
  readonly signal: AbortSignal;
}

/**
 * Injects faults by calling the user's scripts, one at a time: `SCRIPT start SEED` and
 * `SCRIPT heal`. A watchdog process makes the calls, so that faults are healed even if this process
 * is killed.
 *
 * Scripts get `GONG_NODES` (n1,n2,…), `GONG_ENDPOINTS` (the nodes' URLs, in the same order) and
 * `GONG_SEED` (the run's seed) in their environment.
 */
export class FaultScriptRunner implements FaultScriptControl, AsyncDisposable {
  readonly #options: HooksOptions;
  readonly #setup: WatchdogOptions;
  readonly #watchdog: WatchdogClient;
  /** Process groups that scripts left running in the background after the watchdog was lost. */
  readonly #backgroundGroups = new Set<number>();
  readonly #queue = new KeyedSerialQueue();
  /** True if a final heal of all scripts has run since the last `start`. */
  #isHealed = false;
  /** Scripts that were started and have not been healed since. */
  readonly #activeScripts = new Set<string>();
  #disposal: Promise<void> | undefined;

  private constructor(options: HooksOptions, setup: WatchdogOptions, watchdog: WatchdogClient) {
    this.#options = options;
    this.#setup = setup;
    this.#watchdog = watchdog;
  }

  /** Starts the watchdog. @throws UserError (`infrastructure`, GONG-E153) */
  static async startWithWatchdog(options: HooksOptions): Promise<FaultScriptRunner> {
    const { cluster, scripts, seed, limitNs, logFile } = options;
    const env = {
      GONG_NODES: cluster.nodes.join(','),
      GONG_ENDPOINTS: cluster.nodes.map((node) => addressOf(cluster.url(node))).join(','),
      GONG_SEED: seed,
      ...(isInsideNamespaces() && { GONG_NETNS_PID: String(process.pid) }),
    };
    const absolute = scripts.map((script) => path.resolve(script));
    const setup = { scripts: absolute, env, limitMs: limitNs / 1e6, logFile };
    try {
      return new FaultScriptRunner(options, setup, await WatchdogClient.start(setup));
    } catch (error) {
      throw watchdogLostError(error, logFile);
    }
  }

  get watchdogPid(): number | undefined {
    return this.#watchdog.pid;
  }

  /** The name of the active fault, such as `exec:./cut.sh`, or undefined if there is none. */
  get activeFault(): string | undefined {
    const scripts = [...this.#activeScripts];
    return scripts.length === 0 ? undefined : `exec:${scripts.join(', ')}`;
  }

  async start(script: string, seed: string): Promise<ActiveScriptFault> {
    const { signal } = this.#options;
    this.#isHealed = false;
    this.#activeScripts.add(script);
    let failure: UserError | undefined;
    const calls: FaultScriptCallResult[] = [];
    try {
      const { call, end } = await this.#queue.run('scripts', () =>
        this.#runAbortableScript(script, ['start', seed]),
      );
      calls.push(call);
      // After an abort, a partly started fault is treated as active, so that it gets healed.
      if (end.code !== 0 && !signal.aborted) failure = this.#scriptError(script, call, end);
    } catch (error) {
      failure = watchdogLostError(error, this.#options.logFile);
    }
    if (failure !== undefined) throw await this.#healAfterFailure(script, failure);
    let healing: Promise<void> | undefined;
    return {
      calls,
      [Symbol.asyncDispose]: async () => {
        healing ??= this.#runHealScript(script, calls);
        await healing;
      },
    };
  }

  async healAll(): Promise<void> {
    const failures: unknown[] = [];
    for (const script of this.#options.scripts) {
      // A failing script must not prevent the other scripts from healing.
      await this.#runHealScript(script).catch((error: unknown) => failures.push(error));
    }
    if (failures.length > 0) throw failures[0];
    this.#isHealed = true;
  }

  /**
   * Runs a final `heal` of every script if necessary, then stops the watchdog.
   *
   * @throws UserError (`infrastructure`, GONG-E152) when a heal fails
   */
  [Symbol.asyncDispose](): Promise<void> {
    this.#disposal ??= this.#dispose();
    return this.#disposal;
  }

  async #dispose(): Promise<void> {
    try {
      if (!this.#isHealed) await this.healAll();
    } finally {
      await this.#watchdog.shutDown();
      for (const pid of this.#backgroundGroups) killGroup(pid);
    }
  }

  async #runHealScript(script: string, calls: FaultScriptCallResult[] = []): Promise<void> {
    const { call, end } = await this.#queue.run('scripts', () =>
      this.#callWithFallback(script, ['heal']),
    );
    calls.push(call);
    if (end.code !== 0) throw this.#scriptError(script, call, end);
    // Gong polls remote nodes, so an exit that the script has caused may not be known yet.
    const { processes } = this.#options.cluster;
    if (processes instanceof RemoteProcesses) await processes.noticeExits();
    this.#activeScripts.delete(script);
  }

  /** Heals after a failed `start`, and returns the error to report. */
  async #healAfterFailure(script: string, failure: UserError): Promise<UserError> {
    try {
      await this.#runHealScript(script);
      return failure;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      return new UserError({
        kind: failure.kind,
        code: failure.code,
        what: `${failure.message}, and ${error.message}`,
        why: failure.why,
        fix: error.fix,
        log: failure.log,
        cause: failure,
      });
    }
  }

  /** Runs a script through the watchdog. @throws WatchdogLostError */
  #callViaWatchdog(script: string, args: readonly string[]): Promise<CompletedScriptCall> {
    return this.#timeScriptCall(args, () => this.#watchdog.runScript(path.resolve(script), args));
  }

  /** Runs a script and kills it on abort. Outside the queue, this could kill another script. */
  async #runAbortableScript(script: string, args: readonly string[]): Promise<CompletedScriptCall> {
    const { signal } = this.#options;
    const kill = (): void => this.#watchdog.killRunningScript();
    signal.addEventListener('abort', kill, { once: true });
    try {
      const called = this.#callViaWatchdog(script, args);
      if (signal.aborted) kill();
      return await called;
    } finally {
      signal.removeEventListener('abort', kill);
    }
  }

  /** Runs a script through the watchdog, or directly if the watchdog is lost. Used for heals. */
  async #callWithFallback(script: string, args: readonly string[]): Promise<CompletedScriptCall> {
    if (!this.#watchdog.isLost) {
      try {
        return await this.#callViaWatchdog(script, args);
      } catch (error) {
        if (!(error instanceof WatchdogLostError)) throw error;
      }
    }
    return this.#timeScriptCall(args, async () => {
      const running = startScriptSafely({ ...this.#setup, script: path.resolve(script), args });
      const end = await running.ended;
      if (running.pid !== undefined && isGroupAlive(running.pid))
        this.#backgroundGroups.add(running.pid);
      return end;
    });
  }

  async #timeScriptCall(
    args: readonly string[],
    act: () => Promise<ScriptResult>,
  ): Promise<CompletedScriptCall> {
    const { clock } = this.#options;
    const startedNs = clock.now();
    const end = await act();
    const call: FaultScriptCallResult = {
      words: args,
      code: end.code ?? undefined,
      output: end.spawnError ?? end.output,
      startedNs,
      endedNs: clock.now(),
    };
    return { call, end };
  }

  #scriptError(script: string, call: FaultScriptCallResult, end: ScriptResult): UserError {
    const { limitNs, logFile } = this.#options;
    const args = call.words.join(' ');
    const isHeal = call.words[0] === 'heal';
    const limit = `${limitNs / 1e9} s`;
    return new UserError({
      kind: 'infrastructure',
      code: isHeal ? 'GONG-E152' : 'GONG-E151',
      what: end.isTimedOut
        ? `fault script ${script} did not finish "${args}" within ${limit} and was killed`
        : `fault script ${script} failed during "${args}": ${formatScriptResult(end)}`,
      why: lastLine(call.output) ?? 'the script printed no output',
      fix: isHeal
        ? `the fault may still be active: run ${script} heal manually and check why it fails`
        : `run ${script} ${args} ` +
          `manually${end.isTimedOut ? ', or pass a longer --hook-timeout' : ''}; Gong has ` +
          'already called heal',
      log: logFile,
    });
  }
}

interface CompletedScriptCall {
  readonly call: FaultScriptCallResult;
  readonly end: ScriptResult;
}

function watchdogLostError(cause: unknown, logFile: string): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E153',
    what: 'the watchdog process that runs fault scripts stopped unexpectedly',
    why: errorMessage(cause),
    fix: 'run again; an error at the end of the log indicates a bug in Gong',
    log: logFile,
    cause,
  });
}

/** The maximum number of characters of a script's last line to show in an error. */
const ERROR_LINE_LENGTH_MAX = 300;

/** Returns the last output line, without terminal escape sequences. */
function lastLine(output: string): string | undefined {
  const [line = ''] = stripVTControlCharacters(output)
    .trimEnd()
    .split(/[\r\n]+/)
    .slice(-1);
  const shown = line.replace(/[\p{Cc}\s]+/gu, ' ').trim();
  if (shown === '') return undefined;
  return shown.length > ERROR_LINE_LENGTH_MAX ? `${shown.slice(0, ERROR_LINE_LENGTH_MAX)}…` : shown;
}

/**
 * Adds fault scripts to any cluster. Disposal heals before it stops the nodes. Gong cannot know
 * what a script does, so a node exit during a script's fault is attributed to that script.
 */
export function withFaultScripts(cluster: Cluster, hooks: FaultScriptRunner): Cluster {
  return extendCluster(cluster, {
    hooks,
    onUnexpectedExit: (listener) =>
      cluster.onUnexpectedExit((exit) => {
        const { activeFault } = hooks;
        listener(activeFault === undefined ? exit : { ...exit, explainedBy: activeFault });
      }),
    async [Symbol.asyncDispose]() {
      try {
        await hooks[Symbol.asyncDispose]();
      } finally {
        await cluster[Symbol.asyncDispose]();
      }
    },
  });
}
