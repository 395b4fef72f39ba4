import type { Json, ModelName, OwnModel } from '../../checker/index.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';

/** A JSON value whose form only the user's code knows. */
// oxlint-disable-next-line typescript/no-explicit-any -- an invariant would need a cast for each access
export type UserValue = any;

/** An operation as invariants, operation functions and `gong/test` present it. */
export interface RecordedOperation {
  readonly f: string;
  readonly input: UserValue;
  /** Undefined unless the outcome is `ok`. */
  readonly output: UserValue;
  /** `fail` had no effect. `info` may take effect at any time after its start, or is still pending. */
  readonly outcome: 'ok' | 'fail' | 'info';
  readonly client: number;
  /** The times of the request and of the response, in milliseconds. `end` is Infinity for `info`. */
  readonly start: number;
  readonly end: number;
}

/** The argument of a function in `WorkloadDefinition.operations`. */
export interface OperationContext {
  /** The same `--seed` gives the same numbers. */
  readonly random: SeededRandomGenerator;
  /** The index of the client, from 0. */
  readonly client: number;
  /** The earlier operations of the key, in the order of their starts. */
  readonly operations: readonly RecordedOperation[];
}

/** The history of one key. */
export interface InvariantContext {
  readonly key: string;
  /** In the order of their starts, without the final reads. */
  readonly operations: readonly RecordedOperation[];
  /** The result of `finalRead`. If the nodes return different results, the invariant runs for each. */
  readonly final: UserValue;
}

/**
 * A failed assertion of `node:assert`, `console.assert` or a test runner is a violation, and so is the
 * result false, also within a list. Any other exception, or a result such as a number, is a mistake
 * in the file (exit code 64). A proven violation takes precedence over the mistake. If that violation
 * is excused, the run exits with 2, because this invariant remains undecided.
 */
export type Invariant = (context: InvariantContext) => unknown;

/** The export `workload` of a file such as `--workload ./seats.ts`. Only a benchmark accepts one without a model or invariants. */
export interface WorkloadDefinition<
  State = unknown,
  ModelFunction extends string = string,
  F extends string = ModelFunction,
> {
  /** The specification of one key: a custom model, or the name of a built-in one. */
  readonly model?: OwnModel<State, ModelFunction> | ModelName;
  /** For each function, returns the input of its next operation. */
  readonly operations: {
    readonly [Name in F]: Name extends NoInfer<ModelFunction>
      ? (context: OperationContext) => Json | undefined
      : never;
  };
  /** The relative frequency of each function. The default is 1. With 0, a function runs only as `finalRead`. */
  readonly weights?: { readonly [Name in NoInfer<F>]?: number };
  /**
   * The function that reveals the state of a key without changing it. If `operations` lacks it, it runs
   * only at the end. With `within`, such as `30s`, the invariants must hold after that time. With a shorter
   * `wait`, the reads start earlier, and end as soon as the invariants hold.
   */
  readonly finalRead?:
    | NoInfer<ModelFunction>
    | { readonly f: NoInfer<ModelFunction>; readonly within: string; readonly wait?: string };
  /** The properties of each key, by the names under which Gong reports them. */
  readonly invariants?: Readonly<Record<string, Invariant>>;
}
