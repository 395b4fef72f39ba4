import type { IsolationResult, ReportedAnomaly } from '../../checker/index.ts';
import type { Violation } from './diagnosis.ts';

export interface RunIsolationResult extends IsolationResult {
  /**
   * The checking method. Only `dependencies` can prove a level. With the others, no level is true and
   * `strongest` is empty.
   */
  readonly by: 'dependencies' | 'balances' | 'key-groups';
  /** Present if the history was checked in epochs. `gong check` reports only their numbers. */
  readonly epochs?: EpochCounts & Partial<EpochReadCoverage>;
}

interface EpochCounts {
  readonly total: number;
  /** The number of epochs whose transactions were all checked. */
  readonly checked: number;
}

/** The keys of each epoch are read after its end, and those of some epochs again later. */
export interface EpochReadCoverage {
  /** How often the keys of an old epoch were read again while the clients ran. */
  readonly repeatedReads: number;
  /** The number of epochs that the final reads covered completely. */
  readonly readAtEnd: number;
  /** The number of epochs with keys that no read covered after the end of the epoch. */
  readonly unread: number;
}

/** Returns the anomalies that violate the run's isolation level, worst first. */
export function forbiddenAnomalies(
  result: IsolationResult | undefined,
): readonly ReportedAnomaly[] {
  return result?.anomalies.filter(({ isAllowed }) => !isAllowed) ?? [];
}

export function formatAnomaly({ name, sentences }: ReportedAnomaly): string {
  return `${name}: ${sentences.join('; ')}`;
}

export function listIsolationViolations(result: IsolationResult): readonly Violation[] {
  return forbiddenAnomalies(result).map((anomaly) => {
    // Verdicts of the first release have no lines.
    const { name, lines }: { name: string; lines?: readonly number[] } = anomaly;
    return { name, key: null, sentence: formatAnomaly(anomaly), lines: lines ?? [] };
  });
}

/** Formats the worst anomaly that violates the run's isolation level on one line. */
export function formatWorstAnomaly(result: IsolationResult | undefined): string | undefined {
  const [worst] = forbiddenAnomalies(result);
  return worst && formatAnomaly(worst);
}

/** Returns the words that follow the name of a level which is checked with `--allow`. */
export function formatTolerance({
  allow,
}: {
  readonly allow?: readonly string[] | undefined;
}): string {
  return allow === undefined ? '' : `, except for ${allow.join(', ')}`;
}
