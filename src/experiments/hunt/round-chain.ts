import { SECOND } from '../../lib/duration.ts';
import { findEndNs, type Round, ROUND_GAP_NS, type RoundRequest } from './rounds.ts';
import type { HuntScenario, ScenarioMeans } from './scenarios/scenario.ts';
import { isKill, type TrialFault } from './schedules.ts';
import type { Trial } from './trial.ts';
import { isPartition } from '../../plan/faults/drawable-faults.ts';

/** A trial may take this multiple of its planned length before it skips its last rounds. */
const OVERRUN_MAX = 1.3;
/** A patient client waits this much longer than the longest fault, for the retries after its heal. */
const PATIENCE = { marginNs: 2 * SECOND, leastNs: 8 * SECOND };
/** Patient clients may still wait after the last heal, so the operations without a fault must come first. */
const PATIENT_LEAD_NS = SECOND;

export interface ChainRequest extends Pick<RoundRequest, 'context' | 'leftNs'> {
  /** Only the end of the budget skips a round of the quick pass. */
  readonly isQuick: boolean;
  /** Whether the user has named the faults, each of which must then show its evidence. */
  readonly areFaultsNamed: boolean;
  /** The kinds of fault that have shown their evidence in a passed trial. */
  readonly provenKinds: ReadonlySet<string>;
}

export interface DrawnRounds extends Pick<Trial, 'faults' | 'isExact' | 'rounds'> {
  readonly load: HuntScenario['load'];
  /** Whether most operations should be writes, also in an open loop. */
  readonly isWriting: boolean;
  readonly lengthNs: number;
  readonly needsAudit: boolean;
  /** Whether a scenario has its first turn. */
  readonly hasClassic: boolean;
  /** The least timeout of the clients, if a scenario needs patient ones. */
  readonly patienceNs?: number | undefined;
}

/** Delays and noise hold a request for their delay, and not until they heal. */
function findPatienceNs(rounds: readonly Round[]): number | undefined {
  const faults = rounds.flatMap((one) => (one.scenario?.isPatient === true ? one.faults : []));
  if (faults.length === 0) return undefined;
  const longestNs = Math.max(...faults.map(({ delayNs, durationNs }) => delayNs ?? durationNs));
  return Math.max(PATIENCE.leastNs, longestNs + PATIENCE.marginNs);
}

function listPrimaryKinds({ faults }: ScenarioMeans): readonly string[] {
  return faults.filter((one) => isKill(one) || isPartition(one)).map(({ kind }) => kind);
}

function findCommonestKind(faults: readonly TrialFault[]): string | undefined {
  const groups = [...Map.groupBy(faults, ({ kind }) => kind)];
  return groups.toSorted(([, a], [, b]) => b.length - a.length)[0]?.[0];
}

/** Kills and partitions must show their evidence. A first round without them requires its most frequent kind. */
function listRequiredKinds(first: Round | undefined, means: ScenarioMeans): readonly string[] {
  const primary = listPrimaryKinds(means);
  if (first?.scenario !== undefined || first?.faults.some(({ kind }) => primary.includes(kind)))
    return primary;
  const commonest = findCommonestKind(first?.faults ?? []);
  return commonest === undefined ? primary : [...primary, commonest];
}

/**
 * Returns whether a trial can pass although no fault of this kind has an effect. Other faults may leave a
 * kill or partition without a leader to hit, so these need not prove again that they reach the store.
 * One required kind of the first round always remains: the most frequent in the trial.
 */
function decideOptional(
  rounds: readonly Round[],
  means: ScenarioMeans,
  provenKinds: ReadonlySet<string>,
): (round: Round, fault: TrialFault) => boolean {
  const [first] = rounds;
  const required = listRequiredKinds(first, means);
  const isRequired = (round: Round, { kind, isOptional }: TrialFault): boolean =>
    isOptional !== true && (round.scenario !== undefined || required.includes(kind));
  const firstKinds = first?.faults.filter((one) => isRequired(first, one)).map(({ kind }) => kind);
  const faults = rounds.flatMap((one) => one.faults);
  const kept = findCommonestKind(faults.filter(({ kind }) => firstKinds?.includes(kind)));
  const waived = listPrimaryKinds(means).filter((kind) => provenKinds.has(kind) && kind !== kept);
  return (round, fault) => !isRequired(round, fault) || waived.includes(fault.kind);
}

/** A scenario that needs the audit comes last, because a later restart could repair its damage. */
export function chainRounds(drawn: readonly Round[], request: ChainRequest): DrawnRounds {
  const isAudited = ({ scenario }: Round): boolean => scenario?.needsAudit === true;
  const rank = (one: Round): number => (isAudited(one) ? 2 : Number(one.scenario?.isLast === true));
  const rounds = drawn.toSorted((a, b) => rank(a) - rank(b));
  const { context, leftNs, areFaultsNamed, provenKinds, isQuick } = request;
  const [first] = rounds;
  // A rare kind without an effect would void the whole trial. The hunt reports such kinds instead.
  const hasOptional = !areFaultsNamed && first?.isExact === true;
  const isOptional = decideOptional(rounds, context, provenKinds);
  const lengthNs = rounds.reduce((sum, one) => sum + one.lengthNs + ROUND_GAP_NS, 0);
  let offsetNs = first?.scenario?.isPatient === true ? PATIENT_LEAD_NS : 0;
  const faults = rounds.flatMap((one, round) => {
    const [startNs, endNs] = [offsetNs, offsetNs + findEndNs(one.faults)];
    offsetNs = endNs + ROUND_GAP_NS;
    const dueNs = Math.min(leftNs - one.lengthNs / 2, isQuick ? Infinity : OVERRUN_MAX * lengthNs);
    const latestNs = Math.ceil(Math.max(endNs, dueNs) / SECOND) * SECOND;
    return one.faults.map((fault) => ({
      ...fault,
      atNs: startNs + fault.atNs,
      ...(round > 0 && { round, latestNs }),
      ...(hasOptional && isOptional(one, fault) && { isOptional: true }),
    }));
  });
  const loads = rounds.map(({ load }) => load);
  const isWriting = loads.includes('writes');
  return {
    faults,
    load: loads.includes('open') ? 'open' : isWriting ? 'writes' : 'any',
    isWriting,
    isExact: first?.isExact ?? context.mayOverlap,
    rounds: rounds.map(({ name }) => name),
    lengthNs,
    needsAudit: rounds.some(isAudited),
    hasClassic: rounds.some(({ isClassic }) => isClassic === true),
    patienceNs: findPatienceNs(rounds),
  };
}
