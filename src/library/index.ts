/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The entry point `gong`: the commands as functions, and the definitions of custom workloads and
 * faults. docs/guides/library.md has examples.
 *
 * @packageDocumentation
 */
export type { FaultContext, NemesisDefinition } from '../contracts/custom-nemesis.ts';
export type { RecordedOperation, WorkloadDefinition } from '../contracts/custom-workload.ts';
export { assertPassed } from './call.ts';
export { bench, check, compare, hunt, run, stale } from './commands.ts';
export { defineNemesis, defineWorkload } from './define.ts';
export type {
  BenchOptions,
  CheckOptions,
  CompareOptions,
  HuntOptions,
  RunOptions,
  StaleOptions,
} from './options.ts';
