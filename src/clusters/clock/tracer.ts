import { type ChildProcess, fork } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { readStat } from '../local/proc.ts';
import type { SeccompFilter } from '../native/launch-command.ts';
import type { ClockRequest, ClockResponse, TracerRequest, TracerResponse } from './protocol.ts';

/** The connection from the parent of the nodes to their tracer, which ends with that parent. */
export class ClockTracer implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;
  readonly #waiting: PromiseWithResolvers<TracerResponse>[] = [];
  #filter: SeccompFilter | undefined;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#ended = new Promise((resolve) => child.once('exit', resolve).on('error', resolve)).then(
      () => {
        for (const { reject } of this.#waiting.splice(0)) reject(tracerEndedError());
      },
    );
    child.on('message', (response) => this.#waiting.shift()?.resolve(response as TracerResponse));
  }

  /** @param logFile - receives the error that ends the tracer */
  static async start(logFile: string): Promise<ClockTracer> {
    const log = openSync(logFile, 'a');
    const program = fileURLToPath(new URL('./tracer-process.ts', import.meta.url));
    try {
      const tracer = new ClockTracer(
        fork(program, [], {
          // Ctrl-C must not end the tracer before its nodes have stopped.
          detached: true,
          stdio: ['ignore', log, log, 'ipc'],
          execArgv: ['--no-warnings'],
          env: { ...process.env, NODE_OPTIONS: undefined },
        }),
      );
      tracer.#filter = (await tracer.#nextResponse()) as SeccompFilter;
      return tracer;
    } finally {
      closeSync(log);
    }
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get filter(): SeccompFilter {
    return defined(this.#filter, 'the tracer has not started');
  }

  /** True as soon as a node can have died with the tracer, even before the exit event of the tracer. */
  get hasEnded(): boolean {
    const { exitCode, signalCode } = this.#child;
    return (
      (exitCode ?? signalCode) !== null || ['Z', 'X', undefined].includes(readStat(this.pid)?.state)
    );
  }

  /** If the tracer has ended, the launcher exits by itself. */
  attach(node: NodeId, pid: number): void {
    this.#request({ type: 'attach', node, pid }).catch(() => {});
  }

  async isPaused(pid: number): Promise<boolean> {
    return (await this.#request({ type: 'is-paused', pid })) === true;
  }

  async requestClocks(request: ClockRequest): Promise<ClockResponse> {
    return (await this.#request({ type: 'clocks', ...request })) as ClockResponse;
  }

  /** The nodes must have exited. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  async #request(request: TracerRequest): Promise<TracerResponse> {
    if (this.hasEnded) throw tracerEndedError();
    this.#child.send(request, () => {});
    return this.#nextResponse();
  }

  #nextResponse(): Promise<TracerResponse> {
    const waiting = Promise.withResolvers<TracerResponse>();
    this.#waiting.push(waiting);
    return waiting.promise;
  }
}

function tracerEndedError(): Error {
  return new Error('the tracer of the clocks has ended; see logs/tracer.log');
}
