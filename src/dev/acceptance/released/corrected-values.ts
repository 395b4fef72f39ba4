import type { JsonValuesByPath, StableOutputFields } from '../documents.ts';

/** The recorded values that a fix has changed, by the start of their command line. The changelog names each fix. */
const CORRECTED_VALUES: Readonly<Record<string, JsonValuesByPath>> = {
  // In both, all repetitions of one side have the same throughput, which once had no interval.
  'compare DIR/results/compare/20270104T132100Z-65/delay_25 ': { 'others[0].answer': 'worse' },
  'compare DIR/results/bench/20261228T081959Z-21 ': { 'others[0].answer': 'worse' },
};

/** Returns the recorded output of a command line with the values that are right today. */
export function correctValues(line: string, recorded: StableOutputFields): StableOutputFields {
  const [, values] =
    Object.entries(CORRECTED_VALUES).find(([start]) => line.startsWith(start)) ?? [];
  return { ...recorded, values: { ...recorded.values, ...values } };
}
