import type { PairedComparisonResult } from '../../../analysis/statistics/comparison.ts';

/** The background load of the machine. A neighbour uses one core half of the time. */
export const MACHINES = ['quiet', 'neighbour'] as const;
export type Machine = (typeof MACHINES)[number];

/** A difference that is planted in the second variant. */
export interface CalibrationCase {
  readonly name: string;
  /** The deciding metric. */
  readonly metric: 'p50' | 'rate';
  /** The options of the second variant, and those that replace them in the first. */
  readonly other: string;
  readonly base: string;
  /** The planted ratio of the metric. */
  readonly ratio: number;
  /** The answer that a comparison should reach, and the time limit for it. */
  readonly answer: PairedComparisonResult['answer'];
  readonly seconds: number;
}

const UNCHANGED = '--read-mode linearizable';

export const CALIBRATION_CASES: readonly CalibrationCase[] = [
  {
    name: 'identical',
    metric: 'p50',
    base: UNCHANGED,
    other: UNCHANGED,
    ratio: 1,
    answer: 'same',
    seconds: 120,
  },
  {
    name: 'delay',
    metric: 'p50',
    base: UNCHANGED,
    other: '--read-mode delayed',
    ratio: 1.1,
    answer: 'greater',
    seconds: 180,
  },
  {
    name: 'throughput-loss',
    metric: 'rate',
    base: 'slowed.by=0',
    other: 'slowed.by=0.5',
    ratio: 0.75,
    answer: 'less',
    seconds: 180,
  },
];

/** One line of the recording. */
export interface RecordedPair {
  readonly case: string;
  readonly machine: Machine;
  /** The wall-clock time of the pair, from the start of the nodes to the verdicts. */
  readonly seconds: number;
  /** The metrics of the two runs, by name. */
  readonly base: Readonly<Record<string, number | null>>;
  readonly other: Readonly<Record<string, number | null>>;
}
