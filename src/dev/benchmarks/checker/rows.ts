import { makeRandom } from '../../../lib/prng.ts';
import { REGISTER_VIOLATIONS, type HistoryOptions } from './simulated-object.ts';
import { FOREIGN_JSON_FIELD_ORDER } from './history.ts';

/** One history of the checker benchmark. */
export interface CheckerBenchmarkCase {
  readonly name: string;
  readonly options: HistoryOptions;
  readonly valid: boolean;
  /** The limits for a fresh `gong check` on two cores, including startup and reading. */
  readonly limit?: { readonly seconds: number; readonly mebibytes: number } | undefined;
  /**
   * Porcupine 1.3's search time for such a history on this type of machine; Infinity if 60 s or 9
   * GB were not enough.
   */
  readonly porcupineSeconds?: number | undefined;
  /** Whether `unknown` is acceptable, because no checker is known to decide the history. */
  readonly isOpen: boolean;
  /** The largest allowed duration, relative to the same history in Gong's own format. */
  readonly ratioMax?: number;
}

interface BenchmarkCaseTemplate {
  readonly name: string;
  readonly options: Omit<HistoryOptions, 'seed' | 'violationAt'>;
  /**
   * The positions of the violation, one for each row; undefined means valid. The default is valid
   * and 0.5.
   */
  readonly violations?: readonly (number | undefined)[];
  readonly limit?: { readonly seconds: number; readonly mebibytes: number };
  /** Porcupine's time for each of `violations`; NaN if it is not known. */
  readonly porcupine?: readonly number[];
  readonly isOpen?: boolean;
}

const MEMORY_MEBIBYTES_MAX = 1024;
const K = 1_000;
const register = { object: 'register', keys: 0 } as const;
const cas5 = { ...register, values: 5, casShare: 1 / 3 } as const;
const ends = [undefined, 0.99] as const;

/** Builds the templates that differ in their numbers of clients and operations. */
function buildTemplatesBySize(
  label: string,
  options: Omit<BenchmarkCaseTemplate['options'], 'clients' | 'operations'>,
  sizes: readonly (Omit<BenchmarkCaseTemplate, 'name' | 'options'> & {
    clients: number;
    thousands: number;
  })[],
): readonly BenchmarkCaseTemplate[] {
  return sizes.map(({ clients, thousands, ...rest }) => ({
    name: `${label} ${clients} clients ${thousands < K ? `${thousands}k` : `${thousands / K}M`}`,
    options: { ...options, operations: thousands * K, clients },
    ...rest,
  }));
}

function resourceLimits(
  seconds: number,
  mebibytes = MEMORY_MEBIBYTES_MAX,
): NonNullable<BenchmarkCaseTemplate['limit']> {
  return { seconds, mebibytes };
}

const BENCHMARK_ROW_TEMPLATES: readonly BenchmarkCaseTemplate[] = [
  ...[10, 30, 100].map((clients): BenchmarkCaseTemplate => ({
    name: `unique ${clients} clients 1M`,
    options: { ...register, operations: 1000 * K, clients },
    violations: [undefined, 0.1, 0.5, 0.99],
    limit: resourceLimits(1.5),
    porcupine: [Infinity, Infinity, Infinity, Infinity],
  })),
  ...buildTemplatesBySize('unique', register, [
    { clients: 10, thousands: 100, violations: ends, porcupine: [Infinity, Infinity] },
    { clients: 10, thousands: 10, violations: ends, porcupine: [1.4, 17.5] },
    { clients: 10, thousands: 1, violations: ends, porcupine: [0.06, 0.25] },
    { clients: 15, thousands: 1, violations: ends, porcupine: [1.4, 4.8] },
    { clients: 20, thousands: 1, porcupine: [Infinity, Infinity] },
  ]),
  ...[0.01, 0.05].map((crashRate): BenchmarkCaseTemplate => ({
    name: `unique ${100 * crashRate}% crashed 10k`,
    options: { ...register, operations: 10 * K, clients: 10, crashRate },
    limit: resourceLimits(0.5),
    porcupine: crashRate === 0.01 ? [29, Infinity] : [Infinity, Infinity],
  })),
  ...buildTemplatesBySize('cas', cas5, [
    { clients: 10, thousands: 10, porcupine: [0.09, 0.85] },
    { clients: 10, thousands: 100, limit: resourceLimits(1, 400), porcupine: [12.5, Infinity] },
  ]),
  ...buildTemplatesBySize('cas observed', { ...cas5, isCasObserved: true }, [
    { clients: 10, thousands: 100, limit: resourceLimits(1, 400) },
  ]),
  ...buildTemplatesBySize('cas', cas5, [
    { clients: 20, thousands: 1, porcupine: [NaN, 1.2] },
    { clients: 25, thousands: 1, porcupine: [NaN, 2.9] },
    { clients: 30, thousands: 1, limit: resourceLimits(1.5), porcupine: [NaN, Infinity] },
  ]),
  ...[0.01, 0.05].map((crashRate): BenchmarkCaseTemplate => ({
    name: `cas ${100 * crashRate}% crashed 1k`,
    options: { ...cas5, operations: K, clients: 10, crashRate },
    limit: resourceLimits(1),
    porcupine: crashRate === 0.01 ? [0.003, 14] : [NaN, NaN],
  })),
  {
    name: 'cas 100 keys x 10k',
    options: { ...cas5, operations: 1000 * K, clients: 10, keys: 100 },
    limit: resourceLimits(3),
    porcupine: [9.5, NaN],
  },
  {
    name: 'large: kv 100k keys x 10',
    options: { object: 'kv', operations: 1000 * K, clients: 10, storeKeys: 100 * K },
  },
  ...(['queue', 'stack'] as const).flatMap((object): BenchmarkCaseTemplate[] => {
    const options = { object, operations: 1000 * K, clients: 10 };
    return [
      { name: `large: ${object} 1M`, options },
      {
        name: `large: ${object} 1M reordered`,
        options: { ...options, isReordered: true },
        violations: [0.5, 0.99],
      },
    ];
  }),
  ...(['table', 'table of events'] as const).map((layout): BenchmarkCaseTemplate => ({
    name: `${layout} 10M`,
    options: { ...register, operations: 10_000 * K, clients: 10, keys: 100, layout },
    violations: [undefined],
    limit: resourceLimits(120, 4 * MEMORY_MEBIBYTES_MAX),
  })),
  ...buildTemplatesBySize('queue', { object: 'queue' }, [
    { clients: 2, thousands: 1, porcupine: [0.01, 7] },
    { clients: 10, thousands: 1, porcupine: [Infinity, Infinity] },
    { clients: 10, thousands: 100, limit: resourceLimits(1), porcupine: [Infinity, Infinity] },
  ]),
  ...buildTemplatesBySize('set', { object: 'set' }, [
    { clients: 10, thousands: 100, limit: resourceLimits(1) },
  ]),
  ...buildTemplatesBySize('lock', { object: 'lock' }, [
    { clients: 10, thousands: 100, limit: resourceLimits(1) },
  ]),
  ...buildTemplatesBySize('transactions', { object: 'transactions' }, [
    { clients: 30, thousands: 1000, limit: resourceLimits(10, 2 * MEMORY_MEBIBYTES_MAX) },
    { clients: 30, thousands: 10, limit: resourceLimits(0.5) },
  ]),
  ...buildTemplatesBySize('open: cas', cas5, [
    { clients: 30, thousands: 10, porcupine: [Infinity, Infinity], isOpen: true },
  ]),
  ...[0.01, 0.05].map((crashRate): BenchmarkCaseTemplate => ({
    name: `open: cas ${100 * crashRate}% crashed 10k`,
    options: { ...cas5, operations: 10 * K, clients: 10, crashRate },
    porcupine: crashRate === 0.01 ? [0.4, Infinity] : [Infinity, Infinity],
    isOpen: true,
  })),
];

/** Builds all rows of the benchmark, with histories from this seed. */
export function buildBenchmarkRows(seed: number): readonly CheckerBenchmarkCase[] {
  return BENCHMARK_ROW_TEMPLATES.flatMap(
    ({ name, options, limit, porcupine, isOpen = false, violations }) =>
      (violations ?? [undefined, 0.5]).map((violationAt, i): CheckerBenchmarkCase => {
        const known = porcupine?.[i];
        return {
          name: violationAt === undefined ? name : `${name}, violation at ${100 * violationAt}%`,
          options: { ...options, seed, ...(violationAt === undefined ? {} : { violationAt }) },
          valid: violationAt === undefined,
          limit,
          porcupineSeconds: known === undefined || Number.isNaN(known) ? undefined : known,
          isOpen,
        };
      }),
  );
}

/** Histories of one shape with one kind of violation, of which the checker may decide only some. */
export interface SampledBenchmarkRow {
  readonly name: string;
  readonly samples: readonly CheckerBenchmarkCase[];
}

const SAMPLES_PER_ROW = 10;
const HARD_REGISTER_SHAPES = {
  '100 clients 10k': { ...cas5, clients: 100, operations: 10 * K },
  '30 clients 1% crashed 100k': { ...cas5, clients: 30, operations: 100 * K, crashRate: 0.01 },
} as const;

/** Builds the rows that a search alone cannot decide. Each sample has its violation at a random place. */
export function buildHardRows(seed: number): readonly SampledBenchmarkRow[] {
  return Object.entries(HARD_REGISTER_SHAPES).flatMap(([label, shape]) =>
    REGISTER_VIOLATIONS.map((violation) => {
      const name = `hard: cas ${label}, ${violation}`;
      const random = makeRandom(seed).fork(name);
      const samples = Array.from({ length: SAMPLES_PER_ROW }, () => {
        const place = { seed: random.integer(1, 1e9), violationAt: random.integer(5, 85) / 100 };
        return { name, options: { ...shape, ...place, violation }, valid: false, isOpen: true };
      });
      return { name, samples };
    }),
  );
}

const RANDOM_FIELD_ORDER_COUNT = 20;

/**
 * Builds rows for one history in foreign JSON layouts: random field orders, with and without an
 * index.
 */
export function buildJsonFieldOrderRows(seed: number): readonly CheckerBenchmarkCase[] {
  const random = makeRandom(seed).fork('layouts');
  return Array.from({ length: RANDOM_FIELD_ORDER_COUNT }, () =>
    random.shuffle(FOREIGN_JSON_FIELD_ORDER),
  ).flatMap((order, i) =>
    [true, false].map((hasIndex): CheckerBenchmarkCase => {
      const layout = { order: order.filter((name) => hasIndex || name !== 'index') };
      return {
        name: `layouts: order ${i + 1} ${hasIndex ? 'with' : 'without'} index`,
        options: { ...register, seed, operations: 1000 * K, clients: 10, layout },
        valid: true,
        isOpen: false,
        ratioMax: 1.5,
      };
    }),
  );
}
