import type { Evidence, FaultContext, InjectedFault } from '../../contracts/evidence.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { assertNever, defined } from '../../lib/assert.ts';
import { formatDuration, formatInstant } from '../../lib/duration.ts';
import type { GateFailure } from '../../results/cluster-log.ts';
import { isVersionStep } from '../faults/version-steps.ts';

/** All evidence that the faults of a run may have to leave, by its name. */
export type EvidenceByName = ReadonlyMap<string, Evidence>;

/** What a planned fault was expected to show. */
export interface FaultPromise {
  /** The word of `--nemesis` that asked for this fault. */
  readonly word: string;
  readonly hitsLeader: boolean;
  /**
   * The fault hit the nodes that a schedule named, whoever led. So clients need not notice all its
   * effects.
   */
  readonly isScheduled?: boolean;
}

export interface FaultGateInput {
  readonly faults: readonly FaultRecord[];
  readonly evidence: EvidenceByName;
  /**
   * What each planned fault was expected to show, in the order of the plan. Without this, no fault
   * may be skipped.
   */
  readonly promises?: readonly FaultPromise[] | undefined;
  /**
   * Longest time that a healthy cluster needs to notice a dead leader. Without it, cut links need
   * not have held back data in both directions, however long the cut lasted.
   */
  readonly electionTimeoutNsMax?: number | undefined;
  /** Whether the run ended early because its disk budget was spent. */
  readonly isDiskSpent?: boolean;
}

/** Checks that every planned fault left evidence that it worked. */
export function faultGates(input: FaultGateInput): readonly GateFailure[] {
  const excused = excusedFaults(input);
  return input.faults
    .filter((record) => !excused.has(record))
    .flatMap((record) => gatesOf(record, input));
}

/**
 * Finds skipped faults that do not count as failures. When faults are held for an election, the
 * later ones are delayed, and the last of them may not fit into the run. It is enough that each
 * word of `--nemesis` came once and, if the plan had any, a fault that hits the leader. For each of
 * these that is missing, one skipped fault is reported.
 */
function excusedFaults({ faults, promises = [] }: FaultGateInput): ReadonlySet<FaultRecord> {
  const shown = new Set<string>();
  const show = (promise: FaultPromise): void => {
    shown.add(`word ${promise.word}`);
    if (promise.hitsLeader) shown.add('leader');
  };
  for (const { fault, outcome } of faults) {
    const promise = promises[fault];
    if (outcome === 'injected' && promise !== undefined) show(promise);
  }
  const excused = new Set<FaultRecord>();
  for (const record of faults.filter(({ outcome }) => outcome === 'skipped')) {
    const promise = promises[record.fault];
    // Without one of its steps an upgrade is not complete.
    if (promise === undefined || isVersionStep(record)) continue;
    const isMissed =
      !shown.has(`word ${promise.word}`) || (promise.hitsLeader && !shown.has('leader'));
    if (isMissed) show(promise);
    else excused.add(record);
  }
  return excused;
}

function gatesOf(record: FaultRecord, input: FaultGateInput): GateFailure[] {
  const name = `fault ${record.fault + 1} (${record.kind}:${record.shape})`;
  const gate = (what: string): string => `fault-${record.fault + 1}-${what}`;
  switch (record.outcome) {
    case 'skipped':
      return [
        {
          gate: gate('injected'),
          sentence:
            input.isDiskSpent === true
              ? `expected ${name} to be injected, but the disk budget was spent before its turn: ` +
                'allow more (--max-disk), or let the run write less (--rate, --concurrency)'
              : `expected ${name} to be injected, but those before it were held so long that its ` +
                'turn never came: leave more time between faults (--nemesis-interval)',
        },
      ];
    case 'unresolved':
      return [
        {
          gate: gate('injected'),
          sentence:
            `expected ${name} to find its victims, but ` +
            (record.voters === undefined
              ? 'no leader was known'
              : `too few voted (${record.voters.join(', ')})`) +
            ` for ${formatDuration(record.waitedNs)}: see in cluster.jsonl what the nodes said, and leave ` +
            `more time between faults (--nemesis-interval)`,
        },
      ];
    case 'injected': {
      const context = contextOf(record, input);
      return owedBy(record, input.evidence).flatMap((one) => {
        const missing = one.missing(record, context);
        return missing === undefined
          ? []
          : [
              {
                gate: gate(one.name),
                sentence: `expected of ${name} ${where(record)} ${missing}`,
              },
            ];
      });
    }
    default:
      return assertNever(record);
  }
}

/**
 * Whether a fault in force would pass its gates if it healed now, as far as that can be told before
 * the heal.
 *
 * @param record - with the evidence seen so far
 */
export function hasShown(record: InjectedFault, owed: readonly Evidence[]): boolean {
  const context = { word: undefined, isScheduled: false, electionTimeoutNsMax: Infinity };
  return withImplied(owed).every((one) =>
    one.isShown === undefined ? one.missing(record, context) === undefined : one.isShown(record),
  );
}

/** Appends the evidence that the given evidence implies, without repeating any. */
function withImplied(owed: readonly Evidence[]): readonly Evidence[] {
  return [...new Set([...owed, ...owed.flatMap(({ implies = [] }) => implies)])];
}

/** The evidence that a fault must leave, and what that evidence implies. */
export function owedBy({ required }: InjectedFault, evidence: EvidenceByName): readonly Evidence[] {
  return withImplied(
    required.map((name) => defined(evidence.get(name), () => `there is evidence ${name}`)),
  );
}

function contextOf(
  { fault }: FaultRecord,
  { promises, electionTimeoutNsMax = Infinity }: FaultGateInput,
): FaultContext {
  const promise = promises?.[fault];
  return {
    word: promise?.word,
    isScheduled: promise?.isScheduled === true,
    electionTimeoutNsMax,
  };
}

function where({ victims, startedNs, healedNs }: InjectedFault): string {
  const on = victims.length === 0 ? '' : `on ${victims.join(', ')} `;
  return `${on}from ${formatInstant(startedNs)} to ${formatInstant(healedNs)}`;
}
