import type { NemesisDefinition } from '../contracts/custom-nemesis.ts';
import type { WorkloadDefinition } from '../contracts/custom-workload.ts';

/** Returns its argument. The type checker then verifies the names of the functions. */
export function defineWorkload<State, const ModelFunction extends string, F extends string>(
  workload: WorkloadDefinition<State, ModelFunction, F>,
): WorkloadDefinition {
  return workload;
}

/** Returns its argument. The type checker then passes the result of `inject` to the other functions. */
export function defineNemesis<Injected>(nemesis: NemesisDefinition<Injected>): NemesisDefinition {
  return nemesis;
}
