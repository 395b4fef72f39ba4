import type { Workload } from '../../contracts/workload.ts';
import type { ClientLoadSettings } from '../../harness/controlled-load.ts';
import { SECOND } from '../../lib/duration.ts';
import { resolveWorkloadSettings } from '../../../workloads/index.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseDurationFlag, parseIntegerFlag, parseRateFlag, splitSetting } from './flag-values.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { isZeroRate } from './maelstrom-flags.ts';
import { needsOf } from '../../analysis/checks/table.ts';

const CONCURRENCY_MAX = 10_000;
/** Node.js timers overflow after about 24 days. */
const OPERATION_TIMEOUT_NS_MAX = 24 * 24 * 3600 * SECOND;
const WORKLOAD_SETTING_PREFIX = 'workload.';

/**
 * Parses the options that define the client load.
 *
 * @param readNodes - the number of nodes that a polling workload reads from
 * @throws UserError (`usage`): GONG-E161 for a bad workload setting, GONG-E062 for a bad value
 */
export function parseLoadFlags(
  flags: RunFlags,
  workload: Workload,
  nodes = 1,
  readNodes: number = nodes,
): ClientLoadSettings {
  const { keyOps, values, rate, bin } = flags;
  const isIdle = bin !== undefined && isZeroRate(rate);
  const concurrency = flags.concurrency.replace(/^(\d+)n$/, (_, each) =>
    String(Number(each) * nodes),
  );
  const isCustom = isModulePath(workload.name);
  if (
    values !== undefined &&
    (isCustom || workload.polling || needsOf(workload).spansKeys || needsOf(workload).allowsLag)
  ) {
    throw usageError({
      code: 'GONG-E503',
      what: `--values cannot be used with the workload ${workload.name}`,
      why: isCustom
        ? 'the file draws the inputs'
        : 'the checker needs unique values to determine which update a read observed',
      fix: 'remove --values',
    });
  }
  const load = {
    concurrency: parseIntegerFlag('--concurrency', concurrency, { min: 1, max: CONCURRENCY_MAX }),
    keyOps: parseIntegerFlag('--key-ops', keyOps, { min: 1, max: 1_000_000 }),
    values:
      values === undefined ? undefined : parseIntegerFlag('--values', values, { min: 1, max: 1e9 }),
    ratePerSecond: isIdle
      ? undefined
      : rate === undefined
        ? workload.defaultRatePerSecond
        : parseRateFlag('--rate', rate),
    settings: resolveWorkloadSettings(workload, pickWorkloadSettings(flags.set)),
  };
  const { polling } = workload;
  if (polling === undefined) return load;
  return {
    ...load,
    concurrency: polling.countClients(readNodes, load.concurrency),
    ratePerSecond: undefined,
    polling: { nodes: readNodes, writesPerSecond: load.ratePerSecond ?? polling.writesPerSecond },
  };
}

export function parseOperationTimeout(text: string): number {
  const ns = parseDurationFlag('--operation-timeout', text);
  if (ns <= OPERATION_TIMEOUT_NS_MAX) return ns;
  throw usageError({
    code: 'GONG-E164',
    what: `--operation-timeout ${text} is too long`,
    why: 'timers support at most 24 days',
    fix: 'pass a timeout just above the slowest acceptable response, such as --operation-timeout 5s',
  });
}

/** Returns the `--set workload.NAME=VALUE` settings without their prefix. */
function pickWorkloadSettings(pairs: readonly string[]): Readonly<Record<string, string>> {
  const own = pairs
    .filter(isWorkloadSetting)
    .map((pair) => pair.slice(WORKLOAD_SETTING_PREFIX.length));
  return Object.fromEntries(own.map(splitSetting));
}

export function isWorkloadSetting(pair: string): boolean {
  return pair.startsWith(WORKLOAD_SETTING_PREFIX);
}
