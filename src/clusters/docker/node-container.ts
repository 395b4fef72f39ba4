import { createWriteStream } from 'node:fs';
import { finished } from 'node:stream/promises';
import type Dockerode from 'dockerode';
import type { NodeId } from '../../contracts/names.ts';
import { assert } from '../../lib/assert.ts';
import { lastLines, lengthOf } from '../../lib/log-tail.ts';
import { withTimeLimit } from '../local/time-limit.ts';
import { freeze } from './freeze.ts';

/** How long the engine may take to end a container after SIGKILL, on a machine that does much else. */
const KILL_LIMIT_MS = 60_000;
/** What is still in the engine's hands of a dead node's output. */
const LOG_LIMIT_MS = 2_000;

/** How a node's process ended. */
export interface NodeExit {
  readonly node: NodeId;
  readonly code: number | null;
  readonly signal: string | null;
  /** True when a `kill` or a `stop` asked for it. */
  readonly isExpected: boolean;
  /** Of one that nobody asked for: what the node said last. */
  readonly lastLines: readonly string[];
}

/** One life of the process: from a start to its end. */
interface Life {
  readonly pid: number;
  /** Resolves when the process is gone, to whether it is known to have ended without SIGKILL. */
  readonly gone: Promise<boolean>;
  /** What was asked for: `kill` ends by SIGKILL and nothing else, `stop` may end anyhow. */
  asked: 'nothing' | 'kill' | 'stop';
  isPaused: boolean;
}

export interface NodeContainerParts {
  readonly node: NodeId;
  readonly docker: Dockerode;
  /** Created, with an open standard input that closes with its first reader. */
  readonly container: Dockerode.Container;
  /** Its output is appended to it. */
  readonly logFile: string;
  readonly onExit: (exit: NodeExit) => void;
}

/**
 * The container in which a node runs, and nothing else. Its standard input is in our hands: a node that
 * is launched to end with it ends when this process does. Whoever calls sees to the order of the calls.
 */
export class NodeContainer {
  readonly #parts: NodeContainerParts;
  #life: Life | undefined;

  constructor(parts: NodeContainerParts) {
    this.#parts = parts;
  }

  /** As the engine's machine knows it; inside of the container it has another one. */
  get pid(): number | undefined {
    return this.#life?.pid;
  }

  /** Resolves when the process runs; its data are those of its last life. */
  async start(): Promise<void> {
    const { node, container, logFile } = this.#parts;
    assert(this.#life === undefined, `${node} runs already`);
    const saidBefore = lengthOf(logFile);
    const log = await this.#openLog();
    await container.start();
    const { State } = await container.inspect();
    const exited = Promise.withResolvers<boolean>();
    const life: Life = { pid: State.Pid, gone: exited.promise, asked: 'nothing', isPaused: false };
    this.#life = life;
    const end = (status: number | undefined): void => {
      this.#life = undefined;
      const signal = status === undefined ? null : signalOf(status);
      const code = signal === null ? (status ?? null) : null;
      // A node that crashed just before it was killed has crashed: nobody asked for that.
      const isExpected = life.asked === 'stop' || (life.asked === 'kill' && signal === 'SIGKILL');
      exited.resolve(status !== undefined && signal !== 'SIGKILL');
      const said = isExpected ? [] : lastLines(logFile, saidBefore);
      this.#parts.onExit({ node, code, signal, isExpected, lastLines: said });
    };
    // It has ended already, or will: the engine answers then.
    const ended: Promise<{ readonly StatusCode: number }> = container.wait();
    void ended.then(
      async ({ StatusCode }) => {
        await withTimeLimit(log.ended, LOG_LIMIT_MS, 'the log did not end').catch(() => {});
        end(StatusCode);
      },
      // The engine is gone, or the container was removed by others: nobody saw how the node ended.
      () => end(undefined),
    );
  }

  /** SIGKILL, also to one that is paused; resolves when the process is gone, at once when it is down. */
  async kill(): Promise<void> {
    await this.#end('kill', 'SIGKILL', KILL_LIMIT_MS);
  }

  /**
   * SIGTERM, and SIGKILL when it still runs after `graceMs`, or is paused and could not act on it.
   *
   * @returns whether it ended by itself
   */
  async stop(graceMs: number): Promise<boolean> {
    const life = this.#life;
    if (life === undefined) return false;
    if (!life.isPaused) {
      try {
        await this.#end('stop', 'SIGTERM', graceMs);
        return await life.gone;
      } catch {
        // It does not listen; or it has ended, and the engine is late to tell.
      }
    }
    await this.#end('stop', 'SIGKILL', KILL_LIMIT_MS);
    return life.gone;
  }

  /** Freezes all of its processes. @throws when the node is down */
  async pause(): Promise<void> {
    const life = this.#life;
    if (life === undefined) throw new Error(`${this.#parts.node} is down`);
    if (life.isPaused) return;
    await freeze(this.#parts.container);
    life.isPaused = true;
  }

  /** Does nothing to one that runs or is down. */
  async resume(): Promise<void> {
    const life = this.#life;
    if (life?.isPaused !== true) return;
    await this.#parts.container.unpause();
    life.isPaused = false;
  }

  async #end(asked: 'kill' | 'stop', signal: NodeJS.Signals, limitMs: number): Promise<void> {
    const { node, container } = this.#parts;
    const life = this.#life;
    if (life === undefined) return;
    const askedBefore = life.asked;
    if (askedBefore === 'nothing') life.asked = asked;
    try {
      await container.kill({ signal });
    } catch (error) {
      // It has just ended: then `gone` comes, and nobody asked for that.
      if (!isNotRunning(error)) throw error;
      life.asked = askedBefore;
    }
    await withTimeLimit(life.gone, limitMs, `${node} did not end after ${signal}`);
  }

  /** To be called before the start, so that no output is missed. `ended` resolves when there is no more. */
  async #openLog(): Promise<{ readonly ended: Promise<void> }> {
    const { docker, container, logFile } = this.#parts;
    const stream = await container.attach({
      stream: true,
      stdin: true,
      stdout: true,
      stderr: true,
      hijack: true,
    });
    const file = createWriteStream(logFile, { flags: 'a' });
    // A log that cannot be written is no reason to end a node; the run's own files tell of a full disk.
    file.on('error', () => {});
    docker.modem.demuxStream(stream, file, file);
    // Once all of it can be read. Its callback comes after an error, too.
    const end = (): Promise<void> => new Promise((resolve) => file.end(() => resolve()));
    return { ended: finished(stream, { writable: false }).then(end, end) };
  }
}

/** 128 and its number is how the engine tells that a signal ended a process. */
function signalOf(code: number): string | null {
  return SIGNALS.get(code - 128) ?? null;
}

const SIGNALS: ReadonlyMap<number, string> = new Map([
  [2, 'SIGINT'],
  [4, 'SIGILL'],
  [6, 'SIGABRT'],
  [7, 'SIGBUS'],
  [8, 'SIGFPE'],
  [9, 'SIGKILL'],
  [11, 'SIGSEGV'],
  [15, 'SIGTERM'],
]);

function isNotRunning(error: unknown): boolean {
  return error instanceof Error && 'statusCode' in error && error.statusCode === 409;
}
