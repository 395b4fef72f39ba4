import { fileURLToPath } from 'node:url';
import { assertNever } from '../../lib/assert.ts';
import { type HelperProcess, spawnHelper } from '../helper-process.ts';
import { isInsideNamespaces } from '../netns/enter.ts';
import { spawnOutsideHelper } from '../netns/outside-helper.ts';
import type { WatchdogResponse, WatchdogOptions, WatchdogRequest } from './hook-protocol.ts';
import { killGroup, type ScriptResult } from './script-call.ts';

const STARTUP_TIMEOUT_MS = 20_000;
/** Killing the watchdog leaks the scripts' background processes, so it is a last resort. */
const WATCHDOG_EXIT_TIMEOUT_MS = 20_000;
/** The watchdog enforces the script timeout. If it overruns by this much, it counts as hung. */
const RESPONSE_GRACE_MS = 20_000;

/** The watchdog exited or hung, and its running script was killed. */
export class WatchdogLostError extends Error {
  override readonly name = 'WatchdogLostError';
}

interface PendingCall {
  readonly response: PromiseWithResolvers<ScriptResult>;
  pid?: number;
}

/** The client of the watchdog process, which runs fault scripts and heals if Gong dies. */
export class WatchdogClient {
  readonly #child: HelperProcess;
  readonly #limitMs: number;
  readonly #pending = new Map<number, PendingCall>();
  readonly #ready = Promise.withResolvers<void>();
  readonly #exited = Promise.withResolvers<void>();
  #nextId = 1;
  #isLost = false;

  private constructor(options: WatchdogOptions) {
    this.#limitMs = options.limitMs;
    const program = fileURLToPath(new URL('./hook-watchdog.ts', import.meta.url));
    // Scripts always run in the machine's own network.
    const start = isInsideNamespaces() ? spawnOutsideHelper : spawnHelper;
    this.#child = start({ args: [program, JSON.stringify(options)], logFile: options.logFile });
    this.#child.on('message', (message) => {
      // The watchdog is the same version of Gong, so its messages need no validation.
      this.#handleWatchdogMessage(message as WatchdogResponse);
    });
    this.#child.on('error', (error) => this.#markWatchdogLost(error.message));
    this.#child.on('exit', (code, signal) => {
      this.#exited.resolve();
      const why =
        signal === null
          ? `the watchdog exited with code ${code}`
          : `the watchdog was killed by ${signal}`;
      // Messages, especially a script's pid, may arrive after the exit event.
      if (this.#child.connected) this.#child.once('disconnect', () => this.#markWatchdogLost(why));
      else this.#markWatchdogLost(why);
    });
    this.#ready.promise.catch(() => {}); // `start` handles the rejection.
  }

  /** Resolves when the watchdog is ready. @throws WatchdogLostError */
  static async start(options: WatchdogOptions): Promise<WatchdogClient> {
    const client = new WatchdogClient(options);
    await client.#withTimeout(client.#ready.promise, STARTUP_TIMEOUT_MS);
    return client;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  /** @throws WatchdogLostError */
  async runScript(script: string, args: readonly string[]): Promise<ScriptResult> {
    if (this.#isLost) throw new WatchdogLostError('the watchdog has already exited');
    const id = this.#nextId++;
    const pending: PendingCall = { response: Promise.withResolvers<ScriptResult>() };
    this.#pending.set(id, pending);
    this.#send({ type: 'call', id, script, args });
    try {
      return await this.#withTimeout(pending.response.promise, this.#limitMs + RESPONSE_GRACE_MS);
    } finally {
      this.#pending.delete(id);
    }
  }

  /** Kills the running script, which completes its pending call. */
  killRunningScript(): void {
    if (!this.#isLost) this.#send({ type: 'kill' });
  }

  /** Shuts the watchdog down without healing, and resolves when it has exited. */
  async shutDown(): Promise<void> {
    if (this.#isLost) return;
    this.#send({ type: 'release' });
    using _timer = setTimeout(() => this.#child.kill('SIGKILL'), WATCHDOG_EXIT_TIMEOUT_MS);
    await this.#exited.promise;
  }

  #send(message: WatchdogRequest): void {
    // Sending fails only if the watchdog is exiting, which the exit handler reports.
    this.#child.send(message, () => {});
  }

  #handleWatchdogMessage(message: WatchdogResponse): void {
    switch (message.type) {
      case 'ready':
        this.#ready.resolve();
        break;
      case 'called': {
        const pending = this.#pending.get(message.id);
        if (pending !== undefined) pending.pid = message.pid;
        break;
      }
      case 'ended':
        this.#pending.get(message.id)?.response.resolve(message.end);
        break;
      default:
        assertNever(message);
    }
  }

  async #withTimeout<T>(promise: Promise<T>, limitMs: number): Promise<T> {
    using _timer = setTimeout(() => {
      this.#child.kill('SIGKILL');
      this.#markWatchdogLost(`the watchdog did not respond within ${limitMs / 1000} s`);
    }, limitMs);
    return await promise;
  }

  #markWatchdogLost(why: string): void {
    if (this.#isLost) return;
    this.#isLost = true;
    const error = new WatchdogLostError(why);
    this.#ready.reject(error);
    for (const { response, pid } of this.#pending.values()) {
      // Without the watchdog, nothing would enforce the script's timeout.
      killGroup(pid);
      response.reject(error);
    }
  }
}
