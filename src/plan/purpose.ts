/**
 * Why a run is performed:
 *
 * - `test`: the user has planned it, as with `gong run`.
 * - `trial`: a hunt or a nightly run has drawn it.
 * - `comparison`: it is compared with runs before and after it.
 * - `pair`: it is compared with another run at the same time.
 * - `benchmark`: its clients only accompany the load of a benchmark.
 * - `own-load`: it only provides the cluster for the user's own load, and stores nothing there.
 */
export type RunPurpose = 'test' | 'trial' | 'comparison' | 'pair' | 'benchmark' | 'own-load';

/** Whether the run has no faults, and Gong must minimize its own influence on the figures. */
export function isMeasurement(purpose: RunPurpose): boolean {
  return purpose === 'pair' || purpose === 'benchmark' || purpose === 'own-load';
}
