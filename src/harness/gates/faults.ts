import type { EarlyStopReason } from '../../results/cluster-log.ts';
import type { EvidenceRequirement, InjectedFault } from '../../contracts/evidence.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import { defined } from '../../lib/assert.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { findBypassedCut } from './bypassed-cuts.ts';
import { checkGate, type GateResult, hasFailed } from './result.ts';

/** The kinds of evidence that the faults of a run may be required to show, by name. */
export type EvidenceByName = ReadonlyMap<string, EvidenceRequirement>;

export interface RequestedFaultSpec {
  /** The entry of `--nemesis` that produced this fault. */
  readonly spec: string;
  readonly hitsLeader: boolean;
  /** True if a schedule named the victims. Clients then need not notice all the effects. */
  readonly isScheduled?: boolean;
  /** True if the fault may overlap others, which can hide its effects. */
  readonly mayOverlap?: boolean;
  /** See `PlannedFault.latestNs` and `PlannedFault.isOptional`. */
  readonly maySkip?: boolean;
  readonly isOptional?: boolean | undefined;
}

export interface FaultGateInput {
  readonly faults: readonly FaultRecord[];
  readonly evidence: EvidenceByName;
  /** The expectations for each fault, in plan order. If absent, no fault may be skipped. */
  readonly promises?: readonly RequestedFaultSpec[] | undefined;
  /**
   * The longest time that a healthy cluster needs to detect a dead leader. If absent, a partition
   * of any length need not have blocked data in both directions.
   */
  readonly electionTimeoutNsMax?: number | undefined;
  /** Why the run ended early, if it did. */
  readonly earlyStop?: EarlyStopReason['type'] | undefined;
}

/** Checks that every planned fault left evidence that it worked. */
export function checkFaultGates(input: FaultGateInput): readonly GateResult[] {
  const excused = findToleratedSkips(input);
  const effective = input.faults.filter((one) => wasEffective(one, input));
  const shownKinds = new Set(effective.map(({ kind }) => kind));
  const bypassed = findBypassedCut(listIsolatingCuts(input), input.faults);
  return input.faults.flatMap((record) => {
    if (excused.has(record)) return [];
    const results = checkFaultEvidence(record, input, false);
    const promise = input.promises?.[record.fault];
    const { mayOverlap = false, isOptional = false } = promise ?? {};
    const isScheduled =
      promise?.isScheduled === true ||
      (record.outcome === 'injected' &&
        listRequiredEvidence(record, input.evidence).some(({ mayBeIdle }) => mayBeIdle));
    if (record === bypassed && !isOptional) return results;
    if (!(mayOverlap || isScheduled) || !results.some(hasFailed)) return results;
    // An overlapping fault may hit nodes that are already down, and victims that a schedule names
    // may be idle. Such a fault passes no gate, and one effective fault per kind suffices.
    const isHidden =
      mayOverlap && !record.effects.includes('changes-version') && !isInexcusable(record, input);
    const failures = isHidden
      ? []
      : checkFaultEvidence(record, input, isScheduled).filter(hasFailed);
    if (failures.length > 0 || isOptional || shownKinds.has(record.kind)) return failures;
    shownKinds.add(record.kind);
    return results.filter(hasFailed);
  });
}

function listIsolatingCuts({ faults, evidence }: FaultGateInput): readonly InjectedFault[] {
  return faults
    .filter((one) => one.outcome === 'injected')
    .filter((one) =>
      listRequiredEvidence(one, evidence).some(
        ({ isOfCut, service }) => isOfCut === true && service === 'gone',
      ),
    );
}

/** Returns whether data crossed a cut or a wiped node stayed empty. No other fault explains that. */
function isInexcusable(record: FaultRecord, { evidence }: FaultGateInput): boolean {
  if (record.outcome === 'injected' && record.caughtUp === false) return true;
  return (
    record.outcome === 'injected' &&
    (record.links?.forwardedBytes ?? 0) > 0 &&
    listRequiredEvidence(record, evidence).some(({ isOfCut }) => isOfCut === true)
  );
}

/** Returns whether a fault was injected and showed all of its evidence. */
export function wasEffective(record: FaultRecord, input: FaultGateInput): boolean {
  return !checkFaultEvidence(record, input, false).some(hasFailed);
}

/**
 * Finds the skipped faults that do not fail a gate. Extended faults delay later ones, so the last
 * may not fit into the run. It suffices that each `--nemesis` entry occurred once, as did a leader
 * fault if any was planned. For each that is missing, one skipped fault is reported.
 */
function findToleratedSkips({ faults, promises = [] }: FaultGateInput): ReadonlySet<FaultRecord> {
  const shown = new Set<string>();
  const show = (promise: RequestedFaultSpec): void => {
    shown.add(`word ${promise.spec}`);
    if (promise.hitsLeader) shown.add('leader');
  };
  for (const { fault, outcome } of faults) {
    const promise = promises[fault];
    if (outcome === 'injected' && promise !== undefined) show(promise);
  }
  const excused = new Set<FaultRecord>();
  for (const record of faults.filter(({ outcome }) => outcome === 'skipped')) {
    const promise = promises[record.fault];
    // An upgrade is incomplete if any of its steps was skipped.
    if (promise === undefined || record.effects.includes('changes-version')) continue;
    const isMissed =
      !shown.has(`word ${promise.spec}`) || (promise.hitsLeader && !shown.has('leader'));
    if (isMissed && promise.maySkip !== true) show(promise);
    else excused.add(record);
  }
  return excused;
}

function checkFaultEvidence(
  record: FaultRecord,
  input: FaultGateInput,
  isScheduled: boolean,
): GateResult[] {
  const name = `fault ${record.fault + 1} (${record.kind}:${record.shape})`;
  const gate = (what: string): string => `fault-${record.fault + 1}-${what}`;
  if (record.outcome !== 'injected') {
    const sentence = explainNotInjected(record, name, input);
    return [{ gate: gate('injected'), sentence }];
  }
  const { promises } = input;
  // Another fault may have kept nodes from noticing this one.
  const electionTimeoutNsMax =
    record.overlapped === true ? Infinity : (input.electionTimeoutNsMax ?? Infinity);
  const word = promises?.[record.fault]?.spec;
  const shown = listRequiredEvidence(record, input.evidence).map((one) => {
    const missing = one.describeMissing(record, { word, isScheduled, electionTimeoutNsMax });
    const sentence = `${name} ${describeVictimsAndTime(record)}: ${missing}`;
    return checkGate(gate(one.name), missing === undefined, sentence);
  });
  return [{ gate: gate('injected') }, ...shown];
}

function explainNotInjected(
  record: Exclude<FaultRecord, InjectedFault>,
  name: string,
  { earlyStop }: FaultGateInput,
): string {
  if (record.outcome === 'skipped') {
    if (record.reason !== undefined)
      return `expected ${name} to apply at least once, but it did not (${record.reason}): increase --duration, or start the store in a state in which it applies`;
    if (record.lostNode !== undefined)
      return `expected ${name} to be injected, but ${record.lostNode} did not recover from the damage to its files: try another --seed, or test damage alone`;
    if (earlyStop === 'requests')
      return `expected ${name} to be injected, but the request limit was reached first: raise --request-limit, or reduce --rate`;
    return earlyStop === 'disk'
      ? `expected ${name} to be injected, but the disk limit was reached first: raise ` +
          '--max-disk, or reduce --rate or --concurrency'
      : `expected ${name} to be injected, but earlier faults were extended until no time was ` +
          'left: increase --nemesis-interval';
  }
  const { voters, lagging } = record;
  const cause =
    voters !== undefined
      ? `the cluster had too few voters (${voters.join(', ')})`
      : lagging !== undefined
        ? `${lagging.join(', ')} had not caught up`
        : 'no leader or other suitable node was known';
  return (
    `expected ${name} to find its victims, but ${cause} for ${formatDuration(record.waitedNs)}: ` +
    'check the node statuses in cluster.jsonl, and increase --nemesis-interval'
  );
}

/** Returns whether an active fault would pass its gates if it healed now, as far as is known. */
export function hasRequiredEvidence(
  record: InjectedFault,
  required: readonly EvidenceRequirement[],
): boolean {
  const context = { word: undefined, isScheduled: false, electionTimeoutNsMax: Infinity };
  return withImpliedEvidence(required).every((one) =>
    one.isObservedBeforeHeal === undefined
      ? one.describeMissing(record, context) === undefined
      : one.isObservedBeforeHeal(record),
  );
}

function withImpliedEvidence(
  required: readonly EvidenceRequirement[],
): readonly EvidenceRequirement[] {
  return [...new Set([...required, ...required.flatMap(({ implies = [] }) => implies)])];
}

/** Returns the evidence that a fault must show, including the evidence that it implies. */
export function listRequiredEvidence(
  { required }: InjectedFault,
  evidence: EvidenceByName,
): readonly EvidenceRequirement[] {
  return withImpliedEvidence(
    required.map((name) => defined(evidence.get(name), () => `unknown evidence ${name}`)),
  );
}

function describeVictimsAndTime({ victims, startedNs, healedNs }: InjectedFault): string {
  const on = victims.length === 0 ? '' : `on ${victims.join(', ')} `;
  return `${on}from ${formatTimeSinceStart(startedNs)} to ${formatTimeSinceStart(healedNs)}`;
}
