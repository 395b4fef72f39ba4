import { formatDuration, SECOND } from '../../lib/duration.ts';
import { leavesMajorities } from '../../lib/roles.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { GateFailure } from '../../results/cluster-log.ts';
import { type Phase, PHASES } from '../../analysis/statistics/phase.ts';
import { type EvidenceByName, owedBy } from './faults.ts';
import { ELECTION_TIMEOUTS_MAX } from '../faults/injection.ts';

/**
 * In each phase, every `f` needs at least this share of the operations that its average rate would
 * give.
 */
const SHARE_MIN = 1 / 50;
/** Phases in which the cluster could serve for less time than this are not checked. */
const SERVING_NS_MIN = SECOND;

/** What was done in each phase. The phases add up to the time in which clients worked. */
export interface PhaseCounts {
  readonly okCount: (f: string, phase: Phase) => number;
  /** How long each phase lasted in all, in nanoseconds. */
  readonly lengthNs: (phase: Phase) => number;
  /** How long the recovery after each heal lasts, in nanoseconds. */
  readonly recoveryNs: number;
  /** How many nodes the cluster has. */
  readonly nodes: number;
}

export interface PhaseGateInput {
  readonly functions: readonly string[];
  readonly okCount: (f: string) => number;
  readonly phases?: PhaseCounts | undefined;
  readonly faults: readonly FaultRecord[];
  readonly evidence: EvidenceByName;
  readonly electionTimeoutNsMax?: number | undefined;
}

/**
 * Checks that clients got something done in each phase. A history without operations during faults
 * says nothing about faults, however long it is.
 *
 * How much is required grows with rate and duration: a fiftieth of the ok operations that the run's
 * average rate would give in the time in which the cluster could serve. In a run with few
 * operations that is none.
 *
 * A cluster serves nobody without a quorum or without a leader. So a fault and the recovery from it
 * count only if the fault left a quorum, and only once a node of that quorum led. A fault that
 * stops most nodes therefore fails no gate. One that should stop a few, but stops all, does.
 */
export function phaseGates(input: PhaseGateInput): readonly GateFailure[] {
  const { phases, functions, okCount } = input;
  if (phases === undefined) return [];
  const totalNs = PHASES.reduce((sum, phase) => sum + phases.lengthNs(phase), 0);
  return PHASES.flatMap((phase) => {
    const servingNs = Math.min(phases.lengthNs(phase), servingTime(phase, input, phases));
    if (servingNs < SERVING_NS_MIN) return [];
    return functions.flatMap((f) => {
      const least = Math.floor(okCount(f) * (servingNs / totalNs) * SHARE_MIN);
      const seen = phases.okCount(f, phase);
      if (seen >= least) return [];
      return [
        {
          gate: `enough-${f}-${phase}`,
          sentence:
            `expected at least ${least} ok operations of ${f} ${NAMED[phase]} (in ` +
            `${formatDuration(servingNs)} of it the cluster could serve), saw ${seen} of ` +
            `${okCount(f)} in all: ${CHANGE[phase]}`,
        },
      ];
    });
  });
}

const NAMED: Readonly<Record<Phase, string>> = {
  steady: 'while no fault was in force',
  fault: 'while a fault was in force',
  recovery: 'right after faults had healed',
};

const CHANGE: Readonly<Record<Phase, string>> = {
  steady:
    'leave more time between faults (--nemesis-interval), or let the run last longer (--duration)',
  fault:
    'use more clients (--concurrency) than nodes, and see in the logs of the nodes that were not hit ' +
    'why they did not serve',
  recovery:
    'leave more time between faults (--nemesis-interval), and see in the logs of the nodes why they ' +
    'did not serve again',
};

/** How long the cluster should have been able to serve clients in this phase. */
function servingTime(
  phase: Phase,
  { faults, evidence, electionTimeoutNsMax }: PhaseGateInput,
  { nodes, recoveryNs }: PhaseCounts,
): number {
  if (phase === 'steady') return Infinity;
  // If nobody knows how long elections take, the cluster may have been electing all the time.
  if (electionTimeoutNsMax === undefined) return 0;
  const patienceNs = ELECTION_TIMEOUTS_MAX * electionTimeoutNsMax;
  return faults
    .filter((one) => one.outcome === 'injected')
    .map((record) => {
      const voters = record.voters?.length ?? nodes;
      const services = owedBy(record, evidence).map(({ service }) => service);
      if (services.includes('slow')) return phase === 'recovery' ? recoveryNs : 0;
      if (services.includes('kept')) return phase === 'recovery' ? recoveryNs : steeredNs(record);
      // Without a quorum nobody is served. What a script or a partial cut leaves is not known.
      if (!services.includes('gone') || record.victims.length >= voters / 2) return 0;
      if (!leavesMajorities(record.victims, record.roles)) return 0;
      // Leave out a fault during which no client asked the nodes that could serve. Another gate
      // reports that.
      if (record.otherOperations === 0) return 0;
      const fromNs = servesFromNs(record, patienceNs);
      if (phase === 'fault') return Math.max(0, record.healedNs - fromNs);
      return Math.max(0, Math.min(recoveryNs, record.healedNs + recoveryNs - fromNs));
    })
    .reduce((sum, ns) => sum + ns, 0);
}

/**
 * How long the cluster could serve during a membership change: from its completion on or, if the
 * leader may have been removed, from the next election on.
 */
function steeredNs({ leaderBefore = null, victims, members, ...record }: InjectedFault): number {
  const { election, startedNs, healedNs } = record;
  const isDeposed =
    members !== undefined && leaderBefore !== null && victims.includes(leaderBefore);
  const fromNs = isDeposed ? (election?.atNs ?? healedNs) : startedNs;
  return Math.max(0, healedNs - fromNs);
}

/**
 * When the cluster could serve: at once if the leader was not hit, otherwise after the election. If
 * none was seen, it may have taken a few timeouts.
 */
function servesFromNs(record: InjectedFault, patienceNs: number): number {
  const { startedNs, election, leaderBefore = null, victims } = record;
  if (leaderBefore !== null && !victims.includes(leaderBefore)) return startedNs;
  return election?.atNs ?? startedNs + patienceNs;
}
