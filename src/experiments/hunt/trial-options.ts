import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import type { DrawnRounds } from './round-chain.ts';
import { isKill, isPause } from './schedules.ts';
import type { ClusterChoice, SearchSpace } from './space.ts';
import type { StoreProfile } from './store-profile.ts';
import type { TransactionMix } from './transaction-mix.ts';
import { addPatience, chooseContendedLoad, drawKeyOperations, drawLoad } from './trial-load.ts';
import { drawSettings, readFillMiB } from './trial-settings.ts';
import { durationForFaults } from './trial.ts';
import type { TurnKey, Turns } from './turns.ts';
import { hasMarkers, type WorkloadMix } from './workload-rotation.ts';
import { isPartition } from '../../plan/faults/drawable-faults.ts';

/** The choices for a trial from which its options follow. */
export interface TrialDraft {
  readonly seed: string;
  readonly cluster: ClusterChoice;
  readonly mix: WorkloadMix;
  /** The result of `drawClientOptions`. */
  readonly client: ReplayOptions;
  readonly rounds: DrawnRounds;
  /** The first trial has a closed loop and the default settings, because it measures the store. `TransactionMix` explains `commits` and `reads`. */
  readonly purpose: 'calibration' | 'contention' | 'commits' | 'reads' | 'fill' | 'faults';
  readonly audit: boolean;
  /** The least time without faults at the end. */
  readonly quietNs: number;
  /** See `Trial.quietTimeNs`. */
  readonly quietTimeNs?: number | undefined;
}

export interface TrialContext {
  readonly space: SearchSpace;
  /** The user's options, which every trial uses. */
  readonly options: ReplayOptions;
  readonly profile: StoreProfile;
  readonly turns: Turns;
  /** Whether the store has tiers and never fails over, so that an audit would wait for a new leader in vain. */
  readonly lacksLeader: boolean;
}

/** Returns the options of a trial, and the turns that its settings take. */
export function drawTrialOptions(
  { seed, cluster, mix, client: drawnClient, rounds, purpose, audit, quietNs }: TrialDraft,
  { space, options: given, profile, turns, lacksLeader }: TrialContext,
  random: SeededRandomGenerator,
): { readonly options: ReplayOptions; readonly turns: readonly TurnKey[] } {
  const { progressTimeout, ...client } = addPatience(drawnClient, rounds.patienceNs);
  const isFirst = purpose === 'calibration';
  const isQuiet = quietNs > 0 && rounds.faults.length > 0;
  const isCrowd = rounds.patienceNs !== undefined;
  const anyLoad = isQuiet ? 'closed' : isCrowd ? 'crowd' : 'any';
  const ofRounds = rounds.load === 'any' ? anyLoad : rounds.load;
  const ofPurposes = {
    calibration: 'closed',
    commits: isCrowd ? 'slow-crowd' : 'few-writers',
    reads: 'readers',
    fill: 'fill',
    contention: ofRounds,
    faults: ofRounds,
  } as const;
  const load = ofPurposes[purpose];
  const sessions = given.sessions ?? client.sessions;
  const drawn: ReplayOptions = {
    ...(space.base.system.clusterKind.startsNodes && { nodes: String(cluster.nodes) }),
    ...client,
    duration: durationForFaults(rounds.faults, { audit }, quietNs),
    ...(purpose === 'contention'
      ? chooseContendedLoad(mix)
      : {
          ...drawLoad(profile, { nodes: cluster.nodes, sessions }, mix, load, random),
          ...(!isFirst && mix.some(hasMarkers) && { keyOps: drawKeyOperations(mix, load, random) }),
          ...(given.protocolChecks !== false && progressTimeout && { progressTimeout }),
        }),
    ...toAuditOptions(audit, space, cluster),
    ...(audit && lacksLeader && { auditFaults: nameRestart(cluster) }),
  };
  const rate = Number.parseFloat(given.rate ?? drawn.rate ?? 'Infinity');
  const transactions: TransactionMix =
    purpose === 'commits' || purpose === 'reads'
      ? purpose
      : isCrowd || rounds.isWriting
        ? 'conflicts'
        : 'any';
  const fillMiB = purpose === 'fill' ? Math.floor(readFillMiB(space) / cluster.nodes) : 0;
  const later = isFirst ? undefined : { ...rounds, rate, turns, transactions, fillMiB };
  const workloads = space.workloads.flat().map(({ workload }) => workload);
  const { set, turns: taken } = drawSettings(mix, given, later, random, workloads);
  const { set: _given, ...fixed } = given;
  return { options: { ...drawn, ...fixed, ...(set.length > 0 && { set }), seed }, turns: taken };
}

/** Returns the named faults that an audit can use. A crash point allows the kill that it counts as. */
function listAuditFaults(named: string, { faults }: ClusterChoice): string {
  const canUse = faults.some((one) => isPartition(one) || isPause(one) || isKill(one));
  const crashes = faults.filter(
    ({ requires, isBeforeLoad }) => requires === 'storage' && !isBeforeLoad,
  );
  const kills = new Set(crashes.flatMap(({ countsAs }) => countsAs ?? []));
  return [...(canUse ? [named] : []), ...kills].join(',') || 'none';
}

function nameRestart({ faults }: ClusterChoice): string {
  const restart = faults.find((one) => isKill(one) && one.shape === 'all');
  return restart === undefined ? 'none' : `${restart.kind}:all`;
}

/** The user may have named only some faults because the store does not survive the others. */
function toAuditOptions(
  audit: boolean,
  { nemesis }: SearchSpace,
  cluster: ClusterChoice,
): ReplayOptions {
  const isLimited = audit && nemesis !== undefined;
  return { audit, ...(isLimited && { auditFaults: listAuditFaults(nemesis, cluster) }) };
}
