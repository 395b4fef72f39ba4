import type { Source } from '../../src/contracts/workload.ts';

/**
 * Forwards completions to the sources that need them. If none does, the result has no `completed`
 * method, so that such a workload pays nothing for completions.
 */
export function tellAll(sources: readonly Source[]): Pick<Source, 'completed'> {
  const listeners = sources.filter((source) => 'completed' in source);
  if (listeners.length === 0) return {};
  return {
    completed(process, invocation, completion) {
      for (const source of listeners) source.completed?.(process, invocation, completion);
    },
  };
}
