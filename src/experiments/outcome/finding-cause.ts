/** Derives what is known about the cause of a failure, and decides whether two causes contradict. */
import { disconnect } from '../../../nemesis/disconnect.ts';
import { lookUpEffects } from '../../../nemesis/index.ts';
import { ANOMALY_KINDS } from '../../contracts/anomaly.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { DiagnosisName } from '../../results/diagnosis.ts';
import type { FailureKind, FindingCause } from '../../results/finding.ts';

/** Every other kind is a family of its own. */
const FAMILIES_BY_KIND: Partial<Record<FailureKind, readonly string[]>> = {
  'lost-write': ['data-loss'],
  'data-vanished': ['data-loss'],
  'stale-read': ['staleness'],
  'stale-or-lost': ['data-loss', 'staleness'],
  'lost-update': ['data-loss', 'isolation'],
  'dirty-read': ['data-loss', 'isolation'],
  'read-skew': ['isolation'],
  'long-fork': ['isolation'],
  'write-skew': ['isolation'],
};

/** These diagnoses say more than the kind does. A store that forgets also repeats its grants. */
const FAMILIES_BY_DIAGNOSIS: Partial<Record<DiagnosisName, readonly string[]>> = {
  'deposed-leader-read': ['staleness'],
  'new-leader-read': ['staleness'],
  'leader-read': ['staleness'],
  'follower-read': ['staleness'],
  'candidate-read': ['staleness'],
  'lost-in-failover': ['data-loss'],
  'lost-in-restart': ['data-loss'],
  'missing-after-restart': ['data-loss'],
  'delivered-twice': ['duplicate', 'data-loss'],
  'repeated-token': ['duplicate', 'two-holders', 'data-loss'],
  'two-lock-holders': ['two-holders', 'data-loss'],
};

const RESTART_DIAGNOSES: ReadonlySet<unknown> = new Set<DiagnosisName>([
  'lost-in-restart',
  'missing-after-restart',
]);

/** One bug shows under all faults of a class, such as a kill, a crash point and a power failure. */
const CLASS_BY_EFFECT: Partial<Record<FaultEffect, string>> = {
  'may-restart-node': 'restart',
  'may-pause-node': 'pause',
  'cuts-links': 'network',
  'slows-links': 'network',
  'resets-connections': 'network',
};

export interface ObservedFailure {
  readonly kind?: FailureKind | undefined;
  readonly diagnosis?: { readonly name: DiagnosisName } | null | undefined;
  /** The classes of the faults that had begun before the failure. */
  readonly priorFaults?: readonly string[] | undefined;
}

/** What the attempts to shrink a failure have shown. */
export interface ShrunkFaults {
  /** The classes of the remaining faults. */
  readonly classes: readonly string[];
  /** Whether the failure has recurred with these faults, and not without them. */
  readonly areNeeded: boolean;
}

export function classifyFaults(
  faults: readonly { readonly kind: string; readonly shape?: string | undefined }[],
): readonly string[] {
  const classes = faults.flatMap(({ kind, shape = '' }) => {
    // A disconnect leaves the links between the nodes alone, so it is a class of its own.
    if (kind === disconnect.kind) return kind;
    const own = lookUpEffects({ kind, shape }).flatMap((effect) => CLASS_BY_EFFECT[effect] ?? []);
    return own.length > 0 ? own : kind;
  });
  return [...new Set(classes)].toSorted();
}

export function inferCause(failure: ObservedFailure, shrunk?: ShrunkFaults): FindingCause {
  const { kind, diagnosis, priorFaults } = failure;
  const sufficientFaults = intersect(priorFaults, shrunk?.classes);
  // A diagnosis may blame a restart that only happened to precede the failure.
  const namesRestart = RESTART_DIAGNOSES.has(diagnosis?.name);
  const isRefuted = namesRestart && shrunk?.classes.includes('restart') === false;
  const diagnosed = diagnosis && !isRefuted ? FAMILIES_BY_DIAGNOSIS[diagnosis.name] : undefined;
  const needsRestart = namesRestart && sufficientFaults?.includes('restart') !== false;
  const measured = shrunk?.areNeeded && sufficientFaults?.length ? sufficientFaults : undefined;
  return {
    families: diagnosed ?? (kind && listFamilies(kind)),
    sufficientFaults,
    neededFaults: needsRestart ? ['restart'] : measured,
  };
}

function listFamilies(kind: FailureKind): readonly string[] {
  if (kind !== 'other') return FAMILIES_BY_KIND[kind] ?? [kind];
  // A violation is unclassified only if stale reads do not explain it.
  const all = ANOMALY_KINDS.flatMap((one) => FAMILIES_BY_KIND[one] ?? one);
  return [...new Set(all)].filter((one) => one !== 'staleness');
}

/** An unknown fact contradicts nothing. */
export function doCausesContradict(one: FindingCause, other: FindingCause): boolean {
  return [
    intersect(one.families, other.families),
    one.neededFaults &&
      other.sufficientFaults &&
      intersect(one.neededFaults, other.sufficientFaults),
    other.neededFaults &&
      one.sufficientFaults &&
      intersect(other.neededFaults, one.sufficientFaults),
  ].some((common) => common?.length === 0);
}

/** Combines the knowledge about two failures whose causes do not contradict. */
export function joinCauses(one: FindingCause, other: FindingCause): FindingCause {
  const pickFewer = (field: 'sufficientFaults' | 'neededFaults') =>
    (other[field]?.length ?? Infinity) < (one[field]?.length ?? Infinity)
      ? other[field]
      : one[field];
  return {
    families: intersect(one.families, other.families),
    sufficientFaults: pickFewer('sufficientFaults'),
    neededFaults: pickFewer('neededFaults'),
  };
}

function intersect(
  one: readonly string[] | undefined,
  other: readonly string[] | undefined,
): readonly string[] | undefined {
  return one && other ? one.filter((name) => other.includes(name)) : (one ?? other);
}
