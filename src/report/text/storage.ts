import { diskObservations } from '../../../nemesis/evidence.ts';
import { describeDiscarded, describeStorageFault } from '../../../nemesis/storage-sites.ts';
import { describeDurableFile, type StorageObservation } from '../../contracts/storage.ts';
import { plural } from '../../lib/text.ts';
import {
  listRecoveryPoints,
  listTestedSites,
  type SiteCoverage,
} from '../../results/storage-coverage.ts';
import { hasCrashed } from '../node-exit.ts';
import type { RunResults } from '../record.ts';

export function describeSiteCoverage({
  known,
  tested,
}: Pick<SiteCoverage, 'known' | 'tested'>): string {
  return `${tested} of ${plural(known, 'storage site')} tested`;
}

export function describeUnobservedFiles(files: readonly string[]): readonly string[] {
  if (files.length === 0) return [];
  return [`Gong could not undo all unsynced changes of ${files.join(', ')}`];
}

/** States the coverage of the sites, if a fault aimed at one, and the limits that the filter met. */
export function describeStorageUsage({ storage, faults }: RunResults): readonly string[] {
  if (storage === undefined) return [];
  const tested = new Set(listTestedSites(faults));
  const known = new Set([...storage.sites.map(({ site }) => site), ...tested]);
  const { unobservedFiles, durableFiles, interruptedNodes } = storage;
  return [
    ...(tested.size === 0
      ? []
      : [describeSiteCoverage({ known: known.size, tested: tested.size })]),
    ...(durableFiles?.map((one) => `durable without a sync: ${describeDurableFile(one)}`) ??
      describeUnobservedFiles(unobservedFiles)),
    ...(interruptedNodes === undefined
      ? []
      : [
          `Gong's filter may have failed calls of ${interruptedNodes.join(', ')} with EINTR, because a signal handler lacks SA_RESTART`,
        ]),
  ];
}

/**
 * Names the place of the storage fault before the first crash or violation, with the last file
 * operations of its victim and the discarded changes. Returns nothing for a run without a failure.
 */
export function describeFailurePlace(run: RunResults): readonly string[] {
  const failure = findFirstFailure(run);
  if (failure === undefined) return [];
  const isOfNode = ({ node }: StorageObservation): boolean => node === (failure.node ?? node);
  const faults = run.faults
    .filter((one) => one.outcome === 'injected')
    .filter(({ startedNs, injectionNs = 0 }) => startedNs - injectionNs <= failure.atNs)
    .toSorted((a, b) => a.startedNs - b.startedNs)
    .map((fault) => ({ fault, seen: diskObservations(fault, 'storage').filter(isOfNode) }))
    .filter(({ seen }) => seen.length > 0);
  // The first fault after the acknowledgement of a write is the one that can have lost it.
  const suspects = failure.node === undefined ? (run.outcome?.diagnoses?.[0]?.faults ?? []) : [];
  const last =
    faults.find(({ fault }) => suspects.includes(fault.fault)) ??
    faults.find(({ fault }) => fault.startedNs > (failure.fromNs ?? Infinity)) ??
    faults.at(-1);
  const seen = last?.seen ?? [run.storage?.firstStart ?? []].flat().filter(isOfNode);
  const first = seen.find(({ hit }) => hit !== undefined) ?? seen[0];
  if (first === undefined) return [];
  const when = last === undefined ? 'in its first start' : `in fault ${last.fault.fault + 1}`;
  const others = seen.length > 1 ? `, as one of ${seen.length} nodes` : '';
  const discarded = describeDiscarded(first);
  const again = (last === undefined ? [] : listRecoveryPoints(last.fault)).map((point) =>
    point.replace(/ (.*)/, ' `$1`'),
  );
  return [
    `${describeStorageFault(first)} ${when}${others}; ${failure.text}`,
    `last file operations of ${first.node}: ${first.lastOperations.join(', ') || 'none'}`,
    ...(again.length === 0 ? [] : [`the recovery was killed ${again.join(', and then ')}`]),
    ...(discarded === undefined ? [] : [`discarded: ${discarded}`]),
  ];
}

interface FirstFailure {
  /** The completion of the first operation in the proof of a violation. */
  readonly fromNs?: number;
  readonly atNs: number;
  readonly node?: string;
  readonly text: string;
}

function findFirstFailure({
  exits,
  verdict,
  outcome,
  findings,
}: RunResults): FirstFailure | undefined {
  if (verdict?.valid === false) {
    const { anomalies = [], diagnoses = [] } = outcome ?? {};
    const lost = anomalies
      .filter(({ kind }) => kind === 'lost-write')
      .reduce((sum, one) => sum + one.count, 0);
    // A write that is lost was acknowledged before the fault, so the observer gives the time.
    const diagnosed = diagnoses[0]?.operations ?? [];
    const proof = verdict.failures[0]?.counterexample?.operations.filter((one) => !one.isWeak);
    const times = (diagnosed.length > 0 ? diagnosed : (proof ?? [])).flatMap(
      (one) => one.returnTime ?? one.invokeTime ?? [],
    );
    const atNs = times.length === 0 ? Infinity : Math.max(...times);
    const text = `${plural(lost, 'acknowledged write')} ${lost === 1 ? 'was' : 'were'} lost in this run`;
    return { fromNs: Math.min(...times), atNs, text: lost > 0 ? text : 'a violation followed' };
  }
  const violation = findings.find(({ severity }) => severity === 'violation');
  if (violation !== undefined) return { atNs: violation.atNs, text: 'a violation followed' };
  const crash = exits.find(hasCrashed);
  return crash && { atNs: crash.atNs, node: crash.node, text: `${crash.node} then crashed` };
}
