import type { Json } from '../history/history.ts';

/** The response of a reference object to a call. */
export interface CallResponse {
  readonly type: 'ok' | 'fail';
  readonly value: Json;
  readonly applied?: boolean;
}

export interface SimulatedCall {
  readonly f: string;
  readonly value: Json;
}

/** A correct implementation that simulated clients call. It shares no code with the models. */
export interface ReferenceObject {
  /** Applies a call atomically. Returns undefined if the call would block on a lock. */
  call(f: string, value: Json, process: number): CallResponse | undefined;
}

/** The random choices from which a simulated client builds its next call. */
export interface CallGeneratorContext {
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  /** The number of distinct values to write, or undefined for unique values. */
  readonly values: number | undefined;
  readonly below: (bound: number) => number;
  /** Returns a value to write. */
  readonly value: () => Json;
  /** Returns a recently written value, or null. */
  readonly recent: () => Json;
  readonly readRate: number;
  readonly process: number;
}

/** A reference object together with the generator of its clients' calls. */
export interface ObjectSimulation {
  createObject(isCasObserved: boolean): ReferenceObject;
  generateCall(draw: CallGeneratorContext): SimulatedCall;
}
