import type { AnomalyKind, Weakness } from '../contracts/anomaly.ts';
import type { Manifest } from './manifest.ts';

/** The violations of one kind in a run. A kind that is excused only in part appears twice. */
export interface FoundAnomaly {
  readonly kind: AnomalyKind;
  readonly count: number;
  /** One of them, for people. */
  readonly explanation: string;
  /** `expectation`: an entry of `--expect`. `promise`: the target documents this kind. */
  readonly excusedBy: 'expectation' | 'promise' | null;
  /** The reason of that entry, or the note of that promise. */
  readonly excuse?: string;
}

/** The anomalies that the target documents for the settings and the workload of a run. */
export interface DocumentedAnomalies {
  /** Whether a read, including a final read, may be stale. */
  readonly hasWeakReads: boolean;
  readonly weaknesses: readonly Weakness[];
}

/** The manifests of older runs record only that the promise was weaker, which meant stale reads. */
export function documentedIn(
  manifest: Pick<Manifest, 'documented' | 'config'> | undefined,
): DocumentedAnomalies {
  if (manifest?.documented !== undefined) return manifest.documented;
  if (manifest?.config['promises'] !== 'weaker') return { hasWeakReads: false, weaknesses: [] };
  const note = 'the target promises less than linearizability with this read mode';
  return { hasWeakReads: true, weaknesses: [{ allows: ['stale-read'], note }] };
}
