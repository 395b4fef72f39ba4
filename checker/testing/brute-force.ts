import type { Json, Operation } from '../history/history.ts';
import { referenceModel } from './reference-models.ts';

/**
 * Decides linearizability by trying every order. As the test oracle, it shares no code with the
 * engines or the models. Its only optimization is to memoize failed configurations, which makes a
 * few dozen operations by a few clients feasible.
 *
 * @param operations - the history of one object, in invocation order
 * @param model - a model or its name. The default covers the registers and kv.
 */
export function isLinearizableByBruteForce(
  operations: readonly Operation[],
  model: string | Pick<ReturnType<typeof referenceModel>, 'initial' | 'apply'> = 'register',
): boolean {
  const { initial, apply } = typeof model === 'string' ? referenceModel(model) : model;
  const byReturn = [...operations.entries()]
    .filter(([, { outcome }]) => outcome === 'ok')
    .sort(([, a], [, b]) => a.return - b.return);
  /** A bit set of the indexes of the placed operations. */
  const placed = new Int32Array((operations.length + 31) >>> 5);
  const isPlaced = (at: number): boolean =>
    (((placed[at >>> 5] as number) >>> (at & 31)) & 1) === 1;
  const togglePlaced = (at: number): void => {
    placed[at >>> 5] = (placed[at >>> 5] as number) ^ (1 << (at & 31));
  };
  const failedConfigurations = new Set<string>();
  const canLinearizeRest = (state: Json): boolean => {
    const nextToReturn = byReturn.find(([at]) => !isPlaced(at))?.[1];
    if (nextToReturn === undefined) return true;
    const configuration = `${placed.join()} ${JSON.stringify(state)}`;
    if (failedConfigurations.has(configuration)) return false;
    for (const [at, operation] of operations.entries()) {
      if (operation.invoke > nextToReturn.return) break;
      if (isPlaced(at)) continue;
      togglePlaced(at);
      if (apply(state, operation).some((next) => canLinearizeRest(next))) return true;
      togglePlaced(at);
    }
    failedConfigurations.add(configuration);
    return false;
  };
  return canLinearizeRest(initial);
}
