import type { AnomalyKind } from '../contracts/anomaly.ts';
import type { Manifest, DocumentedAnomalies } from './manifest.ts';

/** The violations of one kind in a run. A partly excused kind has two entries. */
export interface AnomalyKindTally {
  readonly kind: AnomalyKind;
  readonly count: number;
  /** A description of one of the violations. */
  readonly explanation: string;
  /** What excuses the violations: an `--expect` entry, or the target's documented promise. */
  readonly excusedBy: 'expectation' | 'promise' | null;
  /** The reason in the `--expect` entry, or the note of the promise. */
  readonly excuse?: string;
}

/** Reads a manifest's documented anomalies. In older manifests, `weaker` means stale reads. */
export function readDocumentedAnomalies(
  manifest: Pick<Manifest, 'documented' | 'config'> | undefined,
): DocumentedAnomalies {
  if (manifest?.documented !== undefined) return manifest.documented;
  if (manifest?.config['promises'] !== 'weaker') return { hasWeakReads: false, weaknesses: [] };
  const note = 'the target does not promise linearizability in this read mode';
  return { hasWeakReads: true, weaknesses: [{ allows: ['stale-read'], note }] };
}
