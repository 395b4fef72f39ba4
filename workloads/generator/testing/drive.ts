import type { Completion, Invocation } from '../../../src/contracts/client.ts';
import type {
  NextOperationRequest,
  GeneratorDecision,
  OperationSource,
} from '../../../src/contracts/workload.ts';
import { assert, assertNever } from '../../../src/lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../src/lib/prng.ts';

/** A completed operation. */
export interface SimulatedOperation {
  readonly client: number;
  readonly process: number;
  readonly invocation: Invocation;
  readonly beganNs: number;
  readonly endedNs: number;
  readonly type: Completion['type'];
}

export interface SourceDriverOptions {
  readonly clients: number;
  readonly seed: string;
  /** The limit on drawn operations, for endless sources. */
  readonly max?: number;
  readonly outcome?: (invocation: Invocation, random: SeededRandomGenerator) => Completion['type'];
}

export interface OperationTrace {
  /** The operations in invocation order. */
  readonly operations: readonly SimulatedOperation[];
  /** Whether the source reported that it is exhausted. */
  readonly isExhausted: boolean;
}

type ClientState =
  | { readonly type: 'free' }
  | { readonly type: 'busy'; readonly operation: SimulatedOperation }
  | { readonly type: 'waiting'; readonly untilNs: number; readonly orCompletion: boolean };

const IDLE_CLIENT_STATE: ClientState = { type: 'free' };

/** Runs a source in simulated time with clients whose operations take 1 to 20 ns. */
export function simulateSource(
  source: OperationSource,
  options: SourceDriverOptions,
): OperationTrace {
  return new OperationSourceSimulator(source, options).run();
}

class OperationSourceSimulator {
  readonly #source: OperationSource;
  readonly #options: SourceDriverOptions;
  readonly #random: SeededRandomGenerator;
  readonly #states: ClientState[];
  readonly #processes: number[];
  readonly #operations: SimulatedOperation[] = [];
  #nowNs = 0;

  constructor(source: OperationSource, options: SourceDriverOptions) {
    this.#source = source;
    this.#options = options;
    this.#random = makeRandom(`drive ${options.seed}`);
    this.#states = Array.from({ length: options.clients }, () => IDLE_CLIENT_STATE);
    this.#processes = this.#states.map((_, client) => client);
  }

  run(): OperationTrace {
    const { max = 10_000 } = this.#options;
    for (let silent = 0; this.#operations.length < max;) {
      const before = this.#operations.length;
      if (this.#pollClients() === 'done')
        return { operations: this.#operations, isExhausted: true };
      const nextNs = Math.min(...this.#states.map(nextWakeTimeNs));
      if (nextNs < Infinity) {
        this.#nowNs = nextNs;
        this.#completeDueOperations();
        silent = 0;
        continue;
      }
      // One client's draw may unblock another client, so poll again, but only a few times.
      silent = this.#operations.length > before ? 0 : silent + 1;
      assert(silent < 4, 'deadlock: every client waits and no operation is pending');
      for (const client of this.#states.keys()) this.#states[client] = IDLE_CLIENT_STATE;
    }
    return { operations: this.#operations, isExhausted: false };
  }

  #pollClients(): 'done' | 'polled' {
    for (const [client, state] of this.#states.entries()) {
      // A waiting client may poll early, which must have no effect.
      const isEarly = state.type === 'waiting' && this.#random.float() < 0.3;
      if (state.type !== 'free' && !isEarly) continue;
      const request = { process: this.#processes[client] ?? -1, client, nowNs: this.#nowNs };
      const draw = this.#source.next(request);
      if (draw.type === 'done') return 'done';
      this.#states[client] = this.#clientStateAfterDraw(draw, request);
    }
    return 'polled';
  }

  #clientStateAfterDraw(
    draw: Exclude<GeneratorDecision, { type: 'done' }>,
    { process, client, nowNs }: NextOperationRequest,
  ): ClientState {
    if (draw.type === 'wait') {
      assert(draw.untilNs > nowNs, 'a wait ends in the future');
      assert(draw.untilNs < Infinity || draw.orCompletion, 'a wait can end');
      return { ...draw, type: 'waiting' };
    }
    const { outcome = () => 'ok' as const } = this.#options;
    const { invocation } = draw;
    const endedNs = nowNs + this.#random.integer(1, 20);
    const type = outcome(invocation, this.#random);
    const operation = { client, process, invocation, beganNs: nowNs, endedNs, type };
    this.#operations.push(operation);
    return { type: 'busy', operation };
  }

  #completeDueOperations(): void {
    let hasCompleted = false;
    for (const [client, state] of this.#states.entries()) {
      if (state.type !== 'busy' || state.operation.endedNs > this.#nowNs) continue;
      const { process, invocation, type } = state.operation;
      const completion: Completion =
        type === 'ok' ? { type, value: invocation.value } : { type, error: 'planted' };
      this.#source.onCompletion?.(process, invocation, completion);
      if (type === 'info') this.#processes[client] = process + this.#options.clients;
      this.#states[client] = IDLE_CLIENT_STATE;
      hasCompleted = true;
    }
    for (const [client, state] of this.#states.entries()) {
      if (state.type !== 'waiting') continue;
      if (state.untilNs <= this.#nowNs || (hasCompleted && state.orCompletion)) {
        this.#states[client] = IDLE_CLIENT_STATE;
      }
    }
  }
}

function nextWakeTimeNs(state: ClientState): number {
  switch (state.type) {
    case 'free':
      return Infinity;
    case 'busy':
      return state.operation.endedNs;
    case 'waiting':
      return state.untilNs;
    default:
      return assertNever(state);
  }
}
