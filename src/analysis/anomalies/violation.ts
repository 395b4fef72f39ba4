import type { Model, Operation } from '../../../checker/index.ts';
import type { AnomalyKind, Weakness } from '../../contracts/anomaly.ts';
import type { ConditionTimeline, ViolationTiming } from './conditions.ts';
import type { ObservedViolation, PatternMatcher } from './diagnosis/patterns.ts';
import { addTallies, type DiagnosisTally, tallyViolations } from './diagnosis/tally.ts';
import type { AfterLeaderKillPredicate } from './leader-kills.ts';
import type { KnownViolationEntry } from '../../results/expectations.ts';

export type Declaration = KnownViolationEntry | Weakness;

/** The violations of one kind that one operation type (`f`) observed on one key. */
export interface ViolationGroup extends ViolationTiming {
  readonly kind: AnomalyKind;
  /** The unproven kind that would explain the violations. Its excuse also covers these violations. */
  readonly suspectedKind?: AnomalyKind | undefined;
  /** True if no loss of whole operations can cause the violations, whatever their kind. */
  readonly isUnrelatedToLoss?: boolean;
  /** A time before which the missing data was not yet lost, if the check has found one. */
  readonly lostAfterNs?: number | undefined;
  /** True if the budget ended before the rules of the model could name the kind. */
  readonly isUnclassified?: boolean;
  /** True if a search has proved the violation, and no rule has found the write that it concerns. */
  readonly isUnattributed?: boolean;
  /** The declarations under which the weakened history has passed. */
  readonly explainedBy?: readonly Declaration[];
  /** Null if the violation concerns no single key or the key is unknown. */
  readonly key: string | null;
  /** The function of the operations that observed the violation; null if it is unknown. */
  readonly f: string | null;
  readonly count: number;
  /** The name of the broken invariant, if the violation is one. */
  readonly invariant?: string;
  /** A description of the first of the violations. */
  readonly explanation: string;
  /** Present if the violations were observed after a fault had killed the leader. */
  readonly followsLeaderKill?: true;
  /** The same violations by diagnosis. */
  readonly tallies: readonly DiagnosisTally[];
}

/** The operations that a rule found to be involved in a violation, besides its observer. */
export interface ViolationDetails extends Omit<ObservedViolation, 'kind' | 'observer'> {
  /** The number of violations; by default the number of lost writes, or 1. */
  readonly count?: number;
  /** The newest write that the observer missed, if `missed` is an older one. */
  readonly newestMissed?: Operation | undefined;
  /** The violation that further final reads could have proved. */
  readonly suspected?: ViolationGroup | undefined;
}

type KeyViolationCollectorOptions = Pick<
  KeyViolationCollector,
  'model' | 'key' | 'failed' | 'hasWeakReads'
> & {
  /** The start of the final reads; Infinity if the run had none. */
  readonly finalReadsNs: number;
  /** The end of the round of an audit whose reads count as final. */
  readonly finalReadsEndNs?: number | undefined;
  /** By default, a final read may be stale if the target has weak reads. */
  readonly mayFinalReadsBeStale?: boolean;
  readonly followsLeaderKill?: AfterLeaderKillPredicate;
  readonly conditions?: ConditionTimeline;
  /** All operations of the key, for violations whose own operations are unknown. */
  readonly operations?: readonly Operation[];
  /** Without a matcher, the violations get no diagnosis. */
  readonly matcher?: PatternMatcher | undefined;
};

/** The history of a key that is not linearizable, and the violations that were found in it so far. */
export class KeyViolationCollector {
  readonly model: Model;
  readonly key: string | null;
  /** Mutations that the store reported as failed. */
  readonly failed: readonly Operation[];
  /** Whether the target admits that its reads may be stale. */
  readonly hasWeakReads: boolean;
  readonly mayFinalReadsBeStale: boolean;
  readonly #options: KeyViolationCollectorOptions;
  readonly #violations = new Map<string, ViolationGroup>();

  constructor(options: KeyViolationCollectorOptions) {
    this.model = options.model;
    this.key = options.key;
    this.failed = options.failed;
    this.hasWeakReads = options.hasWeakReads;
    this.mayFinalReadsBeStale = options.mayFinalReadsBeStale ?? options.hasWeakReads;
    this.#options = options;
  }

  get violations(): readonly ViolationGroup[] {
    return [...this.#violations.values()];
  }

  /** Returns empty evidence for the same key, in which no final read is assumed to be stale. */
  emptyCopyWithStrongReads(): KeyViolationCollector {
    return new KeyViolationCollector({
      ...this.#options,
      mayFinalReadsBeStale: false,
      matcher: undefined,
    });
  }

  hasViolation(kind: AnomalyKind): boolean {
    return this.violations.some((violation) => violation.kind === kind);
  }

  isInFinalReads({ invokeTime, outcome }: Operation): boolean {
    const { finalReadsNs, finalReadsEndNs = Infinity } = this.#options;
    return outcome === 'ok' && invokeTime >= finalReadsNs && invokeTime < finalReadsEndNs;
  }

  describeOperation(operation: Operation): string {
    return `${this.model.describe(operation)} (line ${operation.id + 1})`;
  }

  /** Records violations shown by the operation `observer`; `predicate` describes what it did. */
  addViolation(
    kind: AnomalyKind,
    observer: Operation,
    predicate: () => string,
    details: ViolationDetails = {},
  ): void {
    const { count = details.lost?.length ?? 1, suspected } = details;
    const explain = (): string => `${this.describeOperation(observer)} ${predicate()}`;
    const followsLeaderKill = this.#options.followsLeaderKill?.(observer);
    const { matcher, key, model } = this.#options;
    const describe = (operation: Operation): string => model.describe(operation);
    const tallies =
      matcher === undefined
        ? []
        : tallyViolations({ ...details, kind, observer }, count, {
            matcher,
            key,
            describe,
            explain,
          });
    const { unmetConditions, precedingFaults } = suspected ?? this.#findTiming(observer, details);
    this.#countViolation(
      kind,
      observer.f,
      explain,
      count,
      {
        followsLeaderKill,
        unmetConditions,
        precedingFaults,
        suspectedKind: suspected?.kind,
      },
      tallies,
    );
  }

  /** Counts one violation that the search proved without naming an operation. */
  addUnattributedViolation(
    kind: AnomalyKind,
    f: string | null,
    predicate: string,
    suspectedKind?: AnomalyKind,
  ): void {
    const subject = this.key === null ? 'the history' : `the history of ${this.key}`;
    this.#countViolation(kind, f, () => `${subject} ${predicate}`, 1, {
      unmetConditions: this.#options.conditions?.listUnmet(this.#options.operations ?? []),
      suspectedKind,
      isUnattributed: true,
    });
  }

  /** Of several missed writes the newest decides, because no earlier event explains it. */
  #findTiming(
    observer: Operation,
    { missed, newestMissed = missed, others = [] }: ViolationDetails,
  ): ViolationTiming {
    const { conditions } = this.#options;
    if (conditions === undefined) return {};
    const involved = newestMissed ? [newestMissed] : others.filter((one) => one !== undefined);
    if (involved.length > 0) return conditions.findTiming([...involved, observer]);
    const first = this.#options.operations?.slice(0, 1) ?? [];
    return { unmetConditions: conditions.listUnmet([...first, observer]) };
  }

  #countViolation(
    kind: AnomalyKind,
    f: string | null,
    explain: () => string,
    count: number,
    {
      followsLeaderKill = false,
      unmetConditions,
      precedingFaults,
      suspectedKind,
      isUnattributed = false,
    }: Pick<ViolationGroup, keyof ViolationTiming | 'suspectedKind' | 'isUnattributed'> & {
      readonly followsLeaderKill?: boolean | undefined;
    },
    tallies: readonly DiagnosisTally[] = [],
  ): void {
    const id = `${kind} ${suspectedKind} ${f} ${followsLeaderKill} ${unmetConditions?.join()} ${precedingFaults}`;
    const known = this.#violations.get(id) ?? {
      kind,
      key: this.key,
      f,
      count: 0,
      explanation: explain(),
      tallies: [],
      ...(followsLeaderKill && { followsLeaderKill }),
      ...(unmetConditions && { unmetConditions }),
      ...(precedingFaults !== undefined && { precedingFaults }),
      ...(isUnattributed && { isUnattributed }),
      ...(suspectedKind && { suspectedKind }),
    };
    this.#violations.set(id, {
      ...known,
      count: known.count + count,
      tallies: addTallies(known.tallies, tallies),
    });
  }
}

/**
 * A classification rule. It records the violations that single operations prove and returns the
 * history without them, for the search for further violations.
 */
export type ClassificationRule = (
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
) => readonly Operation[];
