import { FILL_SETTING } from '../../contracts/workload.ts';
import { defined } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SearchSpace, WorkloadChoice } from './space.ts';

/** With more workloads, each would have too few operations to keep its keys contended. */
const WORKLOADS_PER_TRIAL_MAX = 4;

/** Transactions take several round trips, so each workload needs more of the clients. */
const WORKLOADS_WITH_TRANSACTIONS_MAX = 2;

/** Further workloads with the same operations would cost more than they add. */
const SIMILAR_MAX = 2;

/** The first choice decides the settings. */
export type WorkloadMix = readonly [WorkloadChoice, ...WorkloadChoice[]];

export interface WorkloadRequest {
  /**
   * A `calibration` begins with the default workload. For `writes`, two workloads with plain writes fill a log
   * soonest. For `commits`, transactions run alone, because each plain write would sync what they have left unsynced.
   * For `reads` they run alone too, because few of them commit. One workload with plain writes suffices to `fill` a store.
   * For `overwrites`, a workload that only replaces values runs alone, so that an interrupted write has something to destroy.
   */
  readonly purpose: 'calibration' | 'writes' | 'overwrites' | 'commits' | 'reads' | 'fill' | 'any';
  /** Whether a workload that writes several keys at once leads the mix, is part of it, or only takes its turns. */
  readonly transactions: 'first' | 'included' | 'in-turn';
  readonly readMode: string;
  /** The value of `--concurrency`. Each workload needs two clients. */
  readonly clients: number | undefined;
  /** Sorts choices by the time that they have waited, longest first. */
  readonly order: (choices: readonly WorkloadChoice[]) => readonly WorkloadChoice[];
}

/** Takes the workloads that have waited longest, and mixes those with different operations. */
export function drawWorkloadMix(
  { workloads, isWorkloadOpen }: SearchSpace,
  { purpose, transactions, readMode, clients = Infinity, order }: WorkloadRequest,
  random: SeededRandomGenerator,
): WorkloadMix {
  const hasMode = ({ system }: WorkloadChoice): boolean => system.readMode === readMode;
  const groups = workloads.map((group) => group.filter(hasMode));
  const isFirst = purpose === 'calibration';
  const isPlain =
    (purpose === 'writes' || purpose === 'overwrites' || purpose === 'fill') &&
    isWorkloadOpen &&
    groups.flat().some(hasMarkers);
  // Among workloads without a turn, each group goes once before any goes twice.
  const interleaved = random
    .shuffle(groups)
    .flatMap((group) => random.shuffle(group).map((choice, position) => ({ choice, position })))
    .toSorted((a, b) => a.position - b.position)
    .map(({ choice }) => choice);
  const plain = isPlain ? interleaved.filter(hasMarkers) : interleaved;
  const filling = purpose === 'fill' ? plain.filter(canFill) : [];
  const due = order(filling.length > 0 ? filling : plain);
  const writers = order(interleaved.filter(({ workload }) => workload.writesSeveralKeys));
  // Only a list shows every lost, repeated and reordered write.
  const revealing = writers.find(({ workload }) => workload.model === 'list-append') ?? writers[0];
  const leading = transactions === 'first' && !isPlain ? revealing : undefined;
  const overwriting = purpose === 'overwrites' ? due.find(overwritesValues) : undefined;
  const first = defined(
    isFirst ? groups.flat()[0] : (leading ?? overwriting ?? due[0]),
    'no workload is supported',
  );
  const mix: [WorkloadChoice, ...WorkloadChoice[]] = [first];
  // Without a leader, the first trial hits every node, and lasts too long for a single workload.
  const isAlone =
    !first.canShare ||
    purpose === 'fill' ||
    overwriting !== undefined ||
    (isFirst && first.system.target.hasLeader === true) ||
    ((purpose === 'commits' || purpose === 'reads') && leading !== undefined);
  const most = leading === undefined ? WORKLOADS_PER_TRIAL_MAX : WORKLOADS_WITH_TRANSACTIONS_MAX;
  const openMax = Math.min(isPlain ? 2 : most, Math.floor(clients / 2));
  const sizeMax = !isWorkloadOpen ? Infinity : isAlone ? 1 : openMax;
  const isCovered = (one: WorkloadChoice): boolean =>
    groups.some(
      (group) =>
        group.includes(one) && mix.filter((other) => group.includes(other)).length >= SIMILAR_MAX,
    );
  while (mix.length < sizeMax) {
    const isFree = (one: WorkloadChoice): boolean =>
      one.canShare && !mix.includes(one) && !(isWorkloadOpen && isCovered(one));
    const free = due.filter(isFree);
    const lacksWriter = transactions !== 'in-turn' && !mix.some((one) => writers.includes(one));
    // A scenario must not miss a bug for lack of marker keys.
    const isLastChance = mix.length === sizeMax - 1 && !mix.some(hasMarkers);
    const other =
      (lacksWriter ? writers.find(isFree) : undefined) ??
      (isLastChance ? free.find(hasMarkers) : undefined) ??
      free[0];
    if (other === undefined) break;
    mix.push(other);
  }
  return mix;
}

export function hasMarkers({ workload }: WorkloadChoice): boolean {
  return workload.markerWrite !== undefined;
}

function canFill({ workload }: WorkloadChoice): boolean {
  return workload.settings?.includes(FILL_SETTING) === true;
}

function overwritesValues(choice: WorkloadChoice): boolean {
  const { mutations, hasPermanentKeys } = choice.workload;
  return canFill(choice) && mutations.every((f) => f === 'write') && hasPermanentKeys !== true;
}
