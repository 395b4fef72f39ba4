import { isDeepStrictEqual } from 'node:util';
import type { ObservationsByProbe } from './probe.ts';

/** A deliberate difference between a release and the present code. */
export interface Correction {
  /** Words of the entry in the changelog or in `docs/reference/changed-verdicts.md` that announces the difference. */
  readonly changelog: string;
  /** The kits of the releases that behave differently. */
  readonly kits: readonly string[];
  /** Matches the names of the probes. */
  readonly probes: RegExp;
  /** The outcomes before and now, as in `0 → 64`. With `1 → 1`, the other values may differ. */
  readonly changes: readonly string[];
}

export interface Difference {
  readonly probe: string;
  readonly change: string;
  readonly details: string;
  /** Undefined if the difference is a break. */
  readonly correction: Correction | undefined;
}

/** Lists the probes whose values have changed or vanished. A new value is no difference. */
export function findDifferences(
  { kit, probes }: { readonly kit: string; readonly probes: ObservationsByProbe },
  now: ObservationsByProbe,
  corrections: readonly Correction[],
): readonly Difference[] {
  return Object.entries(probes).flatMap(([probe, before]) => {
    const after = now[probe];
    const changed = Object.keys(before).filter(
      (name) => !isDeepStrictEqual(before[name], after?.[name]),
    );
    if (changed.length === 0) return [];
    const change = `${before.outcome} → ${after?.outcome}`;
    const shown = changed.includes('outcome') ? ['error'] : changed;
    const details = shown
      .filter((name) => (before[name] ?? after?.[name]) !== undefined)
      .map((name) => `${name} ${JSON.stringify(before[name])} → ${JSON.stringify(after?.[name])}`)
      .join(', ');
    const correction = corrections.find(
      (one) => one.kits.includes(kit) && one.probes.test(probe) && one.changes.includes(change),
    );
    return [{ probe, change, details, correction }];
  });
}

export function listUnannounced(
  corrections: readonly Correction[],
  changelog: string,
): readonly string[] {
  const text = changelog.replaceAll(/\s+/g, ' ');
  return corrections.map((one) => one.changelog).filter((words) => !text.includes(words));
}
