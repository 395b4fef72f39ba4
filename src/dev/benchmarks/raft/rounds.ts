import { defined } from '../../../lib/assert.ts';
import {
  type OperationAndConnections,
  isBackgroundLoadLow,
  type MeasurementPerSystem,
} from './figures.ts';
import { type LoadOptions, type Measurement, measureLoad } from './load.ts';
import type { BenchmarkedStore } from './system.ts';

export interface ComparedSystems {
  readonly gong: BenchmarkedStore;
  readonly etcd: BenchmarkedStore | undefined;
  readonly other: BenchmarkedStore | undefined;
  readonly bare: BenchmarkedStore;
}

export interface RoundsOptions {
  /** The combinations of one round, in order. A combination may occur several times. */
  readonly combinations: readonly OperationAndConnections[];
  readonly repetitions: number;
  readonly leadInMs: number;
  readonly measuredMs: number;
  /** No measurement starts after this value of `performance.now()`. */
  readonly deadlineMs: number;
  readonly onRepetition: (
    combination: OperationAndConnections,
    repetition: MeasurementPerSystem,
  ) => void;
}

/**
 * Measures every combination `repetitions` times. Within a repetition the systems run back to back,
 * in rotating order. Disturbed repetitions are repeated afterwards, while time remains.
 */
export async function measureRounds(
  systems: ComparedSystems,
  options: RoundsOptions,
): Promise<ReadonlyMap<OperationAndConnections, readonly MeasurementPerSystem[]>> {
  const { combinations, repetitions, deadlineMs } = options;
  const found = new Map<OperationAndConnections, MeasurementPerSystem[]>(
    combinations.map((combination) => [combination, []]),
  );
  const listOf = (combination: OperationAndConnections): MeasurementPerSystem[] =>
    defined(found.get(combination), 'the combination is unknown');
  const repeat = async (combination: OperationAndConnections, turn: number): Promise<void> => {
    const repetition = await measureCombination(systems, combination, turn, options);
    listOf(combination).push(repetition);
    options.onRepetition(combination, repetition);
  };
  for (let turn = 0; turn < repetitions; turn++) {
    for (const combination of combinations) {
      // Every combination is measured at least once, regardless of the deadline.
      if (turn > 0 && performance.now() > deadlineMs) return found;
      await repeat(combination, turn);
    }
  }
  for (let turn = repetitions; turn < 2 * repetitions; turn++) {
    for (const combination of combinations) {
      if (performance.now() > deadlineMs) return found;
      if (listOf(combination).filter(isBackgroundLoadLow).length < repetitions)
        await repeat(combination, turn);
    }
  }
  return found;
}

async function measureCombination(
  { gong, etcd, other, bare }: ComparedSystems,
  combination: OperationAndConnections,
  turn: number,
  { leadInMs, measuredMs }: RoundsOptions,
): Promise<MeasurementPerSystem> {
  const load: LoadOptions = { ...combination, leadInMs, measuredMs };
  const measured = new Map<BenchmarkedStore, Measurement>();
  const order = [gong, other, etcd, bare].filter((system) => system !== undefined);
  const first = turn % order.length;
  for (const system of [...order.slice(first), ...order.slice(0, first)]) {
    measured.set(system, await measureLoad(system, load));
  }
  return {
    gong: defined(measured.get(gong), 'a system was not measured'),
    etcd: etcd === undefined ? undefined : measured.get(etcd),
    other: other === undefined ? undefined : measured.get(other),
    bare: defined(measured.get(bare), 'a system was not measured'),
  };
}
