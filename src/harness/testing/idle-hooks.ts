import type { SoleWorkloadOptions } from './sole-workload.ts';

const ignore = (): void => {};

/** The hooks of a run for tests that do not observe them. */
export const IDLE_RUN_HOOKS: Pick<
  SoleWorkloadOptions,
  'judge' | 'onFinding' | 'onNodeExit' | 'onProgress' | 'onStage'
> = {
  judge: {
    markKeyFinished: ignore,
    counts: undefined,
    violation: undefined,
    violated: new AbortController().signal,
  },
  onFinding: ignore,
  onNodeExit: ignore,
  onProgress: ignore,
  onStage: ignore,
};
