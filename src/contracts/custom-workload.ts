import type { Json, ModelName, OwnModel } from '../../checker/index.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';

/** The argument of a function in `WorkloadDefinition.operations`. */
export interface OperationContext {
  /** The same `--seed` gives the same numbers. */
  readonly random: SeededRandomGenerator;
  /** The index of the client, from 0. */
  readonly client: number;
}

/** The export `workload` of a file such as `--workload ./seats.ts`. */
export interface WorkloadDefinition<
  State = unknown,
  ModelFunction extends string = string,
  F extends string = ModelFunction,
> {
  /** The specification of one key: a custom model, or the name of a built-in one. */
  readonly model: OwnModel<State, ModelFunction> | ModelName;
  /** For each function, returns the input of its next operation. */
  readonly operations: {
    readonly [Name in F]: Name extends NoInfer<ModelFunction>
      ? (context: OperationContext) => Json | undefined
      : never;
  };
  /** The relative frequency of each function. The default is 1. */
  readonly weights?: { readonly [Name in NoInfer<F>]?: number };
  /** The function whose result reveals the state of a key. */
  readonly finalRead?: NoInfer<F>;
}
