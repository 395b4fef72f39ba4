import { nemeses } from '../../nemesis/index.ts';
import { withUnit } from '../plan/flags/flag-values.ts';
import { findLongestIntervalNs } from '../harness/faults/plan.ts';
import { formatDuration, MILLISECOND, parseDuration, SECOND } from '../lib/duration.ts';
import { usageError } from '../lib/failure-message.ts';
import { optionsToArgs, parseStoredArgs } from '../lib/options/command-line.ts';
import { type GivenOptions, omitOptions } from '../lib/options/values.ts';

const MAELSTROM_DEFAULTS = { nodes: '5', concurrency: '1n', rate: '5/s', duration: '60s' } as const;
const FAULT_INTERVAL = '10s';
const FAULT_INTERVAL_NS_MIN = SECOND;

/**
 * Returns the arguments of the `gong run` that `gong test` stands for.
 *
 * @throws UserError (`usage`, GONG-E614) without `--bin`
 */
export function addTestDefaults(
  args: readonly string[],
  warn: (text: string) => void,
): readonly string[] {
  const { words, options: given } = parseStoredArgs(args);
  // The parser of `gong run` reports an unknown option or a missing value.
  if (words.length > 0) return args;
  if (given.bin === undefined) {
    throw usageError({
      code: 'GONG-E614',
      what: 'gong test needs --bin',
      why: 'the command replaces maelstrom test, and runs only Maelstrom nodes',
      fix: 'pass --bin ./node, or test another store with gong run',
    });
  }
  return optionsToArgs(fitFaults({ ...MAELSTROM_DEFAULTS, ...given }, warn));
}

/** Maelstrom runs even if no fault can occur, whereas `gong run` refuses such a plan. */
function fitFaults(options: GivenOptions, warn: (text: string) => void): GivenOptions {
  const { nemesis = 'none', nodes = '', duration = '', nemesisInterval = FAULT_INTERVAL } = options;
  if (nemesis === 'none') return options;
  if (nemeses.get(nemesis)?.requires === 'links' && /^(?:1|[a-z][^,]*)$/i.test(nodes)) {
    warn('warning: one node has no links, so the run has no faults\n');
    return omitOptions(options, ['nemesis']);
  }
  const [durationNs, intervalNs] = [duration, withUnit(nemesisInterval, 's')].map(parseDuration);
  if (durationNs === undefined || intervalNs === undefined) return options;
  const faults = nemesis.split(',').length;
  if (intervalNs < findLongestIntervalNs(durationNs, faults))
    return { ...options, nemesisInterval };
  let fittingNs = durationNs;
  while (findLongestIntervalNs(fittingNs, faults) <= FAULT_INTERVAL_NS_MIN) fittingNs += SECOND;
  const longestNs = Math.min(intervalNs, findLongestIntervalNs(fittingNs, faults) - MILLISECOND);
  const format = (ns: number): string => `${Math.floor(ns / MILLISECOND)}ms`;
  if (fittingNs > durationNs)
    warn(`warning: the run lasts ${formatDuration(fittingNs)}, to make room for a fault\n`);
  return { ...options, duration: format(fittingNs), nemesisInterval: format(longestNs) };
}
