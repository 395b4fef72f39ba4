import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import type { LaunchSpec } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { type MessageBody, protocolError, type RequestOutcome } from '../../lib/message.ts';
import type { ProcessWatchdog } from '../../lib/processes/watchdog.ts';
import { MessagePipe } from '../../lib/processes/message-pipe.ts';
import {
  type IgnoredResponseCounts,
  PendingRequests,
} from '../../lib/processes/pending-requests.ts';
import type { UserError } from '../../lib/user-error.ts';

/** The time for a driver to close its connections after its input has ended. */
const EXIT_GRACE_MS = 300;

export interface DriverProcessOptions {
  readonly spec: LaunchSpec;
  /** The `dest` of every request. */
  readonly node: string;
  /** Receives standard error. */
  readonly logFile: string;
  readonly watchdog: ProcessWatchdog;
  readonly ignored: IgnoredResponseCounts;
  readonly onProtocolError: (error: UserError) => void;
}

/** One process of a client driver. */
export class DriverProcess implements AsyncDisposable {
  /** Resolves when the process has ended and all its responses have been read. */
  readonly ended: Promise<void>;
  readonly #options: DriverProcessOptions;
  readonly #child: ChildProcess;
  readonly #pipe: MessagePipe;
  readonly #requests: PendingRequests;
  #endReason: string | undefined;
  #isStopping = false;
  #lastId = 0;

  constructor(options: DriverProcessOptions) {
    const { spec, logFile, watchdog, ignored } = options;
    this.#options = options;
    this.#requests = new PendingRequests(ignored);
    const log = openSync(logFile, 'a');
    // A group of its own keeps Ctrl-C from reaching the driver, and includes its children.
    const child = spawn(spec.command, spec.args, {
      detached: true,
      stdio: ['pipe', 'pipe', log],
      env: { ...process.env, ...spec.env },
      cwd: spec.cwd,
    });
    closeSync(log);
    watchdog.watch(child);
    this.#child = child;
    const output = defined(child.stdout ?? undefined, 'the driver has no output');
    this.#pipe = new MessagePipe(
      defined(child.stdin ?? undefined, 'the driver has no input'),
      output,
      {
        onMessage: ({ body }, line) => {
          const problem = this.#requests.respond(undefined, body, line);
          if (problem !== undefined) this.#reject(problem, line);
        },
        onInvalidLine: (problem, line) => this.#reject(problem, line),
      },
    );
    child.on('error', ({ message }) => (this.#endReason ??= `the driver cannot run: ${message}`));
    child.once('exit', (code, signal) => {
      this.#endReason ??= `the driver exited with ${signal ?? `code ${code}`}`;
      this.#killGroup();
      // A descendant in another group may keep the pipe open.
      setTimeout(() => output.destroy(), EXIT_GRACE_MS).unref();
    });
    this.ended = new Promise((resolve) => {
      child.once('close', () => {
        this.#requests.abandon(this.#endReason ?? 'the driver exited');
        resolve();
      });
    });
  }

  get isRunning(): boolean {
    return this.#endReason === undefined;
  }

  /** True if the process ended although Gong did not stop it. */
  get hasCrashed(): boolean {
    return !this.isRunning && !this.#isStopping;
  }

  /** See `PendingRequests.silentNs`. */
  get silentNs(): number {
    return this.#requests.silentNs;
  }

  async request(client: string, body: MessageBody, timeoutNs: number): Promise<RequestOutcome> {
    if (this.#endReason !== undefined) return { type: 'unsent', error: this.#endReason };
    return this.#requests.request(client, timeoutNs, (msgId) => {
      const envelope = { id: ++this.#lastId, src: client, dest: this.#options.node };
      return this.#pipe.send(JSON.stringify({ ...envelope, body: { ...body, msg_id: msgId } }));
    });
  }

  kill(reason: string): void {
    if (!this.isRunning) return;
    this.#isStopping = true;
    this.#endReason = reason;
    this.#killGroup();
  }

  /** Closes the driver's input, and kills the driver unless it exits at once. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping ||= this.isRunning;
    this.#child.stdin?.end();
    const timer = setTimeout(() => this.kill('the driver was stopped'), EXIT_GRACE_MS);
    await this.ended;
    clearTimeout(timer);
  }

  #killGroup(): void {
    try {
      if (this.#child.pid !== undefined) process.kill(-this.#child.pid, 'SIGKILL');
    } catch {
      // The group is already empty.
    }
  }

  /** Output after the end of the input is no response, and cannot affect the history. */
  #reject(problem: string, line: string): void {
    if (!this.#isStopping)
      this.#options.onProtocolError(protocolError('the driver', problem, line));
    // The driver's further responses cannot be trusted.
    this.#requests.abandon('the driver violated the protocol');
    this.kill('the driver violated the protocol');
  }
}
