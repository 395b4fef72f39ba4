import { parseDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import { formatSize, parseSize } from '../../lib/size.ts';
import {
  parseDurationFlag,
  parseIntegerFlag,
  parseRateFlag,
  requireOneOf,
} from '../../plan/flags/flag-values.ts';
import { parseMaxErrorRate } from './error-rate.ts';
import { KEY_DISTRIBUTIONS } from './load/keys.ts';
import { LATENCY_QUANTILES, type LatencyBound } from './load/knee.ts';
import { YCSB_WORKLOADS } from './load/mix.ts';
import { type BenchOperation, KEY_COUNT_MAX, type KeySpaceSettings } from './load/operations.ts';
import type { OwnLoad } from './load/own-kinds.ts';
import { findValueBytesMax, type IntegerRange, type ValueSizes } from './load/values.ts';
import { parseOperations, toOwnOperation, toWorkloadMix } from './operations-flag.ts';
import type { YcsbLoad } from './ycsb-file.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

/** The flags of a load that a run lacks. Each selects that load in `gong compare` and `gong sweep`. */
export const LOAD_FLAG_NAMES = [
  'operations',
  'request',
  'header',
  'define',
  'queryMode',
  'keys',
  'distribution',
  'valueSize',
  'connections',
  'knee',
  'warmup',
  'workers',
  'maxErrorRate',
  'allNodes',
  'init',
] as const;

type RepeatableFlag = 'request' | 'header' | 'define';

export type LoadFlags = {
  readonly [Name in (typeof LOAD_FLAG_NAMES)[number]]?: Name extends 'allNodes'
    ? boolean
    : Name extends RepeatableFlag
      ? readonly string[]
      : string;
};

export interface TimedLoadFlags extends LoadFlags {
  readonly workload?: string;
  readonly duration?: string;
  readonly rate?: string;
  /** Set by comparisons, whose defaults are one mix and one number of connections. */
  readonly isCompared?: boolean;
}

/** The load that `gong bench`, `gong compare` and `gong sweep` share. */
export interface BenchLoad {
  readonly operations: readonly BenchOperation[];
  readonly connections: readonly number[];
  readonly data: KeySpaceSettings;
  readonly measuredMs: number;
  readonly warmUpMs: number;
  readonly usesAllNodes: boolean;
  readonly ratePerSecond: number | undefined;
  readonly knee: LatencyBound | undefined;
  /** A fraction from 0 to 1; see `checkErrorRate`. */
  readonly maxErrorRate: number;
}

const BENCH_DEFAULTS = { operations: 'write,read', connections: '1,16,64', duration: '2s' };
const COMPARISON_DEFAULTS = { operations: 'mixed:50/50', connections: '16', duration: '5s' };
const DEFAULT_KEYS = '1000';
const DEFAULT_WARM_UP = '1.5s';
const DEFAULT_DATA = { distribution: 'uniform', valueSize: '100B' };
/** YCSB's records have ten fields of 100 bytes. */
const YCSB_DEFAULT_DATA = { distribution: 'zipfian', valueSize: '1000B' };
/** An open loop varies the rate, so it needs only one sufficiently large connection count. */
const OPEN_LOOP_CONNECTIONS = '64';
const DEFAULT_MAX_ERROR_RATE = '5%';
/** The knee is the highest rate that the store serves without errors. */
const KNEE_SEARCH_MAX_ERROR_RATE = '0%';
const CONNECTIONS_MAX = 2000;
const ADDED_CONNECTIONS_MAX = 1024;
const VALUE_BYTES_MAX = 2 ** 20;
const IN_FLIGHT_BYTES_MAX = 128 * 2 ** 20;

/**
 * Validates the description of a load. A flag takes precedence over the YCSB file.
 *
 * @throws UserError (`usage`): GONG-E310 and GONG-E311 (operations), GONG-E312 (value size),
 *   GONG-E313 (knee), GONG-E315 (memory), GONG-E540 (error rate)
 */
export function parseLoad(
  given: TimedLoadFlags,
  file: YcsbLoad | undefined,
  run: RunPlan,
  own?: OwnLoad,
): BenchLoad {
  const flags = { ...file?.flags, ...given };
  const { rate, knee, isCompared } = flags;
  const defaults = isCompared === true ? COMPARISON_DEFAULTS : BENCH_DEFAULTS;
  const isOpen = (rate ?? knee) !== undefined;
  const connections = (flags.connections ?? (isOpen ? OPEN_LOOP_CONNECTIONS : defaults.connections))
    .split(',')
    .map((text) =>
      parseIntegerFlag('--connections', text.trim(), { min: 1, max: CONNECTIONS_MAX }),
    );
  const isCustom = flags.workload !== undefined && file === undefined;
  const operations =
    own !== undefined
      ? [toOwnOperation(own, run)]
      : isCustom
        ? [toWorkloadMix(run)]
        : parseOperations(flags.operations ?? defaults.operations, run);
  const { distribution, valueSize } = operations.some(
    ({ type, name }) => type === 'ycsb' && YCSB_WORKLOADS.has(name),
  )
    ? YCSB_DEFAULT_DATA
    : DEFAULT_DATA;
  const data = {
    keys: parseIntegerFlag('--keys', flags.keys ?? DEFAULT_KEYS, { min: 1, max: KEY_COUNT_MAX }),
    distribution: requireOneOf(
      '--distribution',
      flags.distribution ?? distribution,
      KEY_DISTRIBUTIONS,
    ),
    ...parseValueSizes(flags.valueSize ?? valueSize),
    ...file?.data,
  };
  checkInFlightBytes(findValueBytesMax(data), Math.max(...connections));
  const maxErrorRate = parseMaxErrorRate(
    flags.maxErrorRate ??
      (knee === undefined ? DEFAULT_MAX_ERROR_RATE : KNEE_SEARCH_MAX_ERROR_RATE),
  );
  // A search measures more than a dozen rates.
  const { duration } = knee === undefined ? defaults : BENCH_DEFAULTS;
  return {
    operations,
    connections: [...new Set(connections)],
    data,
    measuredMs: parseDurationFlag('--duration', flags.duration ?? duration) / 1e6,
    warmUpMs: parseWarmUpMs(flags.warmup ?? DEFAULT_WARM_UP),
    usesAllNodes: flags.allNodes === true,
    ratePerSecond: rate === undefined ? undefined : parseRateFlag('--rate', rate),
    knee:
      knee === undefined
        ? undefined
        : {
            ...parseKneeLatencyBound(knee),
            maxErrorRate,
            isThorough: isCompared,
            connectionsMax: findConnectionsMax(flags, run, findValueBytesMax(data)),
          },
    maxErrorRate,
  };
}

/** @throws UserError (`usage`, GONG-E310) for a flag that a workload module would ignore */
export function refuseDataFlags(flags: TimedLoadFlags & { readonly shard?: string }): void {
  const names = ['operations', 'keys', 'distribution', 'valueSize', 'shard'] as const;
  const name = names.find((one) => flags[one] !== undefined);
  if (name === undefined) return;
  throw usageError({
    code: 'GONG-E310',
    what: `--workload ${flags.workload} cannot be used with ${flagOfOption(name)}`,
    why: 'this workload chooses its own operations, keys and values',
    fix: 'remove one of the two options; --operations mixed:50/50 reads and writes',
  });
}

/** Parses one size, or a list of sizes and ranges: `256B,1..4KiB`. */
function parseValueSizes(text: string): ValueSizes {
  const valueSizes = text.split(',').map((entry): IntegerRange => {
    const [low = '', high = low] = entry.trim().split(/\.\.(.*)/);
    const min = parseSize(low) ?? parseSize(low + high.replace(/^[\d.]+/, '')) ?? NaN;
    const max = parseSize(high) ?? NaN;
    if (min >= 1 && min <= max && max <= VALUE_BYTES_MAX) return [min, max];
    throw usageError({
      code: 'GONG-E312',
      what: `invalid --value-size ${text}`,
      why: 'the flag takes sizes with a unit, from 1B to 1MiB',
      fix: 'for example --value-size 100B, the list 256B,4KiB or the range 100B..4KiB',
    });
  });
  const bounds = valueSizes.flat();
  const valueBytes = Math.round(bounds.reduce((sum, one) => sum + one, 0) / bounds.length);
  return new Set(bounds).size === 1 ? { valueBytes } : { valueBytes, valueSizes };
}

function parseWarmUpMs(text: string): number {
  return text === '0' || parseDuration(text) === 0 ? 0 : parseDurationFlag('--warmup', text) / 1e6;
}

/** Limits memory use: each connection has one value in flight, which the load generator copies. */
function checkInFlightBytes(valueBytes: number, connections: number): void {
  if (valueBytes * connections <= IN_FLIGHT_BYTES_MAX) return;
  throw usageError({
    code: 'GONG-E315',
    what: `${connections} connections with values of ${formatSize(valueBytes)} need too much memory`,
    why: `more than ${formatSize(IN_FLIGHT_BYTES_MAX)} would be in flight at once`,
    fix: 'use fewer --connections, or a smaller --value-size',
  });
}

/** A search adds no connections to a server that others may use, and none that each cost a process. */
function findConnectionsMax(
  { connections }: LoadFlags,
  { system: { clusterKind, target } }: RunPlan,
  valueBytes: number,
): number | undefined {
  if (connections !== undefined || !clusterKind.startsNodes || target.hasCostlyClients === true)
    return undefined;
  return Math.min(ADDED_CONNECTIONS_MAX, Math.floor(IN_FLIGHT_BYTES_MAX / valueBytes));
}

function parseKneeLatencyBound(text: string): Omit<LatencyBound, 'maxErrorRate'> {
  const [, word, limit = ''] = /^\s*(\w+)\s*<\s*(\S+)\s*$/.exec(text) ?? [];
  const quantile = LATENCY_QUANTILES.find((one) => one === word);
  const limitNs = parseDuration(limit) ?? 0;
  if (quantile !== undefined && limitNs > 0) return { text: text.trim(), quantile, limitNs };
  throw usageError({
    code: 'GONG-E313',
    what: `invalid latency bound in --knee '${text}'`,
    why: `the flag takes QUANTILE < DURATION, where QUANTILE is one of ${LATENCY_QUANTILES.join(', ')}`,
    fix: "for example --knee 'p99 < 20ms'",
  });
}
