import type { ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { NodeId } from '../../contracts/names.ts';
import { assertNever } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { spawnHelper } from '../helper-process.ts';
import { type FamilyLeader, identifyProcess, killAndWait } from './proc.ts';
import type {
  SerializedError,
  SupervisorMessage,
  NodeProcessEvent,
  SupervisorRequest,
  SupervisorResult,
  ResultOfRequest,
  SupervisorRequestMessage,
} from './protocol.ts';
import { withTimeLimit } from './time-limit.ts';

const STARTUP_TIMEOUT_MS = 20_000;
/** This must exceed the time that the supervisor allows a node to exit. */
const RESPONSE_TIMEOUT_MS = 60_000;
const STOP_GRACE_MS = 2_000;
const PROCESS_EXIT_TIMEOUT_MS = 25_000;

/** The supervisor responded to a request with an error. */
export class SupervisorFailure extends Error {
  override readonly name = 'SupervisorFailure';
  /** The system error code, such as `EADDRINUSE`. */
  readonly errno: string | undefined;
  readonly port: number | undefined;

  constructor(failure: SerializedError) {
    super(failure.message);
    this.errno = failure.errno;
    this.port = failure.port;
  }
}

export interface SupervisorOptions {
  readonly logFile: string;
  /** Directories that the supervisor deletes if the harness dies. */
  readonly removeOnExit: readonly string[];
  /** The environment that the nodes inherit; by default that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /**
   * Called in order for each node start and exit. If the supervisor dies, its nodes are reported as
   * unexpected exits without a code or signal.
   */
  readonly onNodeEvent: (event: NodeProcessEvent) => void;
}

/** Starts, calls and stops a supervisor. Tracks node pids, to kill them if the supervisor dies. */
export class SupervisorClient implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #logFile: string;
  readonly #onNodeEvent: (event: NodeProcessEvent) => void;
  readonly #running = new Map<NodeId, FamilyLeader>();
  readonly #waiting = new Map<number, PromiseWithResolvers<SupervisorResult>>();
  readonly #ready = Promise.withResolvers<void>();
  readonly #exited = Promise.withResolvers<void>();
  #nextId = 1;
  #isShuttingDown = false;
  #exitText: string | undefined;
  #disposal: Promise<void> | undefined;

  private constructor(options: SupervisorOptions) {
    this.#logFile = options.logFile;
    this.#onNodeEvent = options.onNodeEvent;
    const program = fileURLToPath(new URL('./supervisor.ts', import.meta.url));
    this.#child = spawnHelper({
      args: ['--disable-warning=ExperimentalWarning', program, ...options.removeOnExit],
      logFile: options.logFile,
      env: options.env,
    });
    this.#child.on('message', (message) => {
      // The supervisor is the same version of Gong, so its messages need no validation.
      this.#handleSupervisorMessage(message as SupervisorMessage);
    });
    this.#child.on('error', (error) => {
      // Without a pid there will be no `exit` event.
      if (this.#child.pid === undefined) this.#handleExit(`did not start: ${error.message}`);
    });
    this.#child.on('exit', (code, signal) => {
      this.#handleExit(signal === null ? `exited with code ${code}` : `was killed by ${signal}`);
    });
    // Messages may still arrive after the exit event, but not after the channel closes.
    this.#child.on('disconnect', () => this.#handleSupervisorLoss());
    this.#ready.promise.catch(() => {}); // `start` handles the rejection.
  }

  /** Starts a supervisor and resolves when it is ready. @throws UserError (`infrastructure`) */
  static async start(options: SupervisorOptions): Promise<SupervisorClient> {
    const client = new SupervisorClient(options);
    try {
      const what = 'the supervisor did not become ready';
      await withTimeLimit(client.#ready.promise, STARTUP_TIMEOUT_MS, what);
      return client;
    } catch (error) {
      await client[Symbol.asyncDispose]();
      throw error instanceof UserError ? error : client.#supervisorError(error);
    }
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown;
  }

  /** Returns the node's last reported pid, or undefined if the node is down. */
  pidOf(node: NodeId): number | undefined {
    return this.#running.get(node)?.pid;
  }

  /**
   * @throws SupervisorFailure when the supervisor responds with an error
   * @throws UserError (`infrastructure`) when the supervisor has exited or times out
   */
  async request<R extends SupervisorRequest>(request: R): Promise<ResultOfRequest<R>> {
    const isTooLate = this.#isShuttingDown && request.type !== 'stop';
    if (isTooLate || this.#exitText !== undefined) throw this.#supervisorError(undefined);
    const id = this.#nextId++;
    const waiting = Promise.withResolvers<SupervisorResult>();
    this.#waiting.set(id, waiting);
    const message: SupervisorRequestMessage = { id, request };
    this.#child.send(message, (error) => {
      if (error) waiting.reject(this.#supervisorError(error));
    });
    try {
      const what = `the supervisor did not respond to '${request.type}'`;
      // The protocol determines the response type from the request type.
      return (await withTimeLimit(
        waiting.promise,
        RESPONSE_TIMEOUT_MS,
        what,
      )) as ResultOfRequest<R>;
    } catch (error) {
      if (error instanceof SupervisorFailure || error instanceof UserError) throw error;
      throw this.#supervisorError(error);
    } finally {
      this.#waiting.delete(id);
    }
  }

  /**
   * Stops the nodes and the supervisor, and resolves when all have exited.
   *
   * @throws UserError (`infrastructure`) when a process survives SIGKILL
   */
  [Symbol.asyncDispose](): Promise<void> {
    this.#disposal ??= this.#dispose();
    return this.#disposal;
  }

  async #dispose(): Promise<void> {
    this.#isShuttingDown = true;
    const waitForExit = (): Promise<void> =>
      withTimeLimit(this.#exited.promise, PROCESS_EXIT_TIMEOUT_MS, 'the supervisor did not exit');
    try {
      await this.request({ type: 'stop', graceMs: STOP_GRACE_MS });
      await waitForExit();
    } catch {
      // The supervisor is dead, hung or failed to stop a node, so kill the processes by pid.
      if (this.#exitText === undefined) this.#child.kill('SIGKILL');
    }
    await this.#killOrphanedNodes();
    if (this.#child.pid !== undefined) await waitForExit();
  }

  #handleSupervisorMessage(message: SupervisorMessage): void {
    switch (message.type) {
      case 'ready':
        this.#ready.resolve();
        break;
      case 'done':
        this.#waiting.get(message.id)?.resolve(message.result);
        break;
      case 'failed':
        this.#waiting.get(message.id)?.reject(new SupervisorFailure(message.failure));
        break;
      case 'spawned':
        this.#running.set(message.node, { ...identifyProcess(message.pid), mark: message.mark });
        this.#onNodeEvent(message);
        break;
      case 'exited':
        if (this.#running.delete(message.node)) this.#onNodeEvent(message);
        break;
      default:
        assertNever(message);
    }
  }

  #handleExit(text: string): void {
    this.#exitText = text;
    const error = this.#supervisorError(undefined);
    this.#ready.reject(error);
    for (const waiting of this.#waiting.values()) waiting.reject(error);
    this.#exited.resolve();
    this.#handleSupervisorLoss();
  }

  #handleSupervisorLoss(): void {
    // Disposal retries and reports any node that survives SIGKILL.
    if (!this.#isShuttingDown) void this.#killOrphanedNodes().catch(() => {});
  }

  /** Kills a dead supervisor's nodes, because paused ones cannot notice that stdin has closed. */
  async #killOrphanedNodes(): Promise<void> {
    const survivors: number[] = [];
    const kill = async (node: NodeId, identity: FamilyLeader): Promise<void> => {
      if (!(await killAndWait(identity, PROCESS_EXIT_TIMEOUT_MS))) {
        survivors.push(identity.pid);
      } else if (this.#running.delete(node)) {
        const { pid } = identity;
        const isExpected = this.#isShuttingDown;
        const unseen = { code: null, signal: null, isExpected, lastLines: [] };
        this.#onNodeEvent({ type: 'exited', node, pid, ...unseen });
      }
    };
    await Promise.all([...this.#running].map(([node, identity]) => kill(node, identity)));
    if (survivors.length === 0) return;
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E036',
      what: `processes of the local cluster are still alive: pid ${survivors.join(', ')}`,
      why: `the processes did not exit within ${PROCESS_EXIT_TIMEOUT_MS / 1000} s of SIGKILL`,
      fix: 'check their state with ps; a process in state D is waiting for disk I/O',
      log: this.#logFile,
    });
  }

  #supervisorError(cause: unknown): UserError {
    const state =
      this.#exitText ?? (this.#isShuttingDown ? 'is shutting down' : 'is not responding');
    const why = this.#isShuttingDown ? 'the cluster has been stopped' : 'no shutdown was requested';
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E036',
      what: `the supervisor of the local cluster ${state}`,
      why: cause instanceof Error ? cause.message : why,
      fix: 'run again; an error at the end of the log indicates a bug in Gong',
      log: this.#logFile,
      cause,
    });
  }
}
