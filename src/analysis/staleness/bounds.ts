import { countUnmeasuredReads, type StalenessReport } from './report.ts';

/** The range in which the history confines a statistic of all reads, measured or not. */
export interface StalenessBounds {
  readonly least: number;
  readonly most: number;
}

/**
 * Bounds a quantile of the age of all reads. The lower bound takes the unmeasured reads as fresh,
 * and the upper bound takes them as old as the history allows. Δ and k apply to the stalest read.
 *
 * @param report - must have a finite Δ and k
 * @param share - 1 for the maximum
 */
export function boundStaleness(
  report: StalenessReport,
  unit: 'ns' | 'versions',
  share: number,
): StalenessBounds {
  const { rows, stale, conflictAgesNs, possiblyStale, delta, k } = report;
  const isTime = unit === 'ns';
  const worst = isTime ? (delta?.value ?? 0) : (k.value ?? 1) - 1;
  const ages = Float64Array.from([
    ...stale.ages.map(({ lateNs, versionsBehind }) => (isTime ? (lateNs ?? 0) : versionsBehind)),
    ...conflictAgesNs.map((ageNs) => (isTime ? ageNs : 1)),
  ]).sort();
  const ageAt = (olderReads: number): number => ages.at(-1 - olderReads) ?? 0;
  const reads = (rows[0]?.reads ?? 0) + countUnmeasuredReads(report);
  const olderReads = reads - Math.ceil(share * reads);
  const least = olderReads === 0 ? worst : ageAt(olderReads);
  const structural = isTime ? possiblyStale.spanNsMax : possiblyStale.writesMax;
  const unmeasuredMax = Math.min(
    structural,
    (isTime ? delta : k)?.isExact === true ? worst : Infinity,
  );
  const shifted =
    olderReads < possiblyStale.reads ? Infinity : ageAt(olderReads - possiblyStale.reads);
  return { least, most: Math.max(least, Math.min(shifted, unmeasuredMax)) };
}
