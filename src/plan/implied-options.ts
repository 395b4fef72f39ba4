import { MILLISECOND, parseDuration } from '../lib/duration.ts';
import { splitArgs } from '../lib/text.ts';
import { DEFECTS } from '../raft/defects/index.ts';
import { CLIENT_BUGS } from '../targets/client-bugs.ts';
import { PLANTED_STORES } from '../targets/planted/stores.ts';
import { requireOneOf, withUnit } from './flags/flag-values.ts';
import { addReplayOptions } from './replay-file.ts';
import { type GivenOptions, mergeOptions, replaceFaults } from '../lib/options/values.ts';
import { parseRunArgs } from '../lib/options/command-line.ts';

/**
 * Adds the options of the replay file, or else those that expose the planted bug, and then the
 * defaults of `--bin`. The given options take precedence.
 *
 * @throws UserError (`usage`): GONG-E063 for an unknown defect, GONG-E122 for an invalid replay file
 */
export function addImpliedOptions(given: GivenOptions): GivenOptions {
  return addMaelstromDefaults(addReplayOptions(given) ?? addDefectOptions(given));
}

function addDefectOptions(given: GivenOptions): GivenOptions {
  const { defect: name, schedule } = given;
  if (name === undefined) return given;
  const known = [...DEFECTS.keys(), ...CLIENT_BUGS.keys(), ...PLANTED_STORES.keys()];
  requireOneOf('--defect', name === '' ? '(no name)' : name, known);
  const store = PLANTED_STORES.get(name);
  const exposing = store
    ? { workload: store.workload }
    : parseRunArgs(splitArgs(DEFECTS.get(name)?.seenWith ?? ''));
  // --schedule cannot be combined with --nemesis.
  const usable = schedule === undefined ? exposing : replaceFaults(exposing, schedule);
  return mergeOptions(usable, { stopOnViolation: true }, given);
}

/** Adds Maelstrom's timeout and units for `--bin`. For other stores, a missing unit is an error. */
export function addMaelstromDefaults(options: GivenOptions): GivenOptions {
  const { bin, rate, nemesisInterval, latency = '0', workload, isolation } = options;
  if (bin === undefined) return options;
  const latencyMs = (parseDuration(withUnit(latency, 'ms')) ?? 0) / MILLISECOND;
  const isLinKv = workload === undefined ? isolation === undefined : workload === 'lin-kv';
  return {
    operationTimeout: `${Math.ceil(Math.max(isLinKv ? 1000 : 5000, 10 * latencyMs))}ms`,
    ...options,
    ...(rate && { rate: withUnit(rate, '/s') }),
    ...(nemesisInterval && { nemesisInterval: withUnit(nemesisInterval, 's') }),
  };
}
