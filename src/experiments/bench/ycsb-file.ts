import { usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { readYcsbProperties } from '../../plan/flags/ycsb-properties.ts';
import { HOTSPOT_SHARES, KEY_DISTRIBUTIONS } from './load/keys.ts';
import { KEY_COUNT_MAX, type KeySpaceSettings } from './load/operations.ts';

type YcsbFlag =
  | 'operations'
  | 'keys'
  | 'distribution'
  | 'valueSize'
  | 'connections'
  | 'rate'
  | 'duration';
type YcsbFlags = { readonly [Name in YcsbFlag]?: string };

export interface YcsbLoad {
  /** The flags that the file stands for. */
  readonly flags: YcsbFlags;
  readonly data: Pick<KeySpaceSettings, 'scanLengths' | 'insertOrder'>;
  /** One sentence for each property that Gong cannot honor, and for each surprising default. */
  readonly warnings: readonly string[];
}

/** These and the other defaults in this file are those of YCSB's `CoreWorkload`. */
const DEFAULT_PROPORTIONS = {
  read: 0.95,
  update: 0.05,
  insert: 0,
  scan: 0,
  'read-modify-write': 0,
};
const SCAN_LENGTH_MAX = 100_000;

/**
 * Translates a YCSB workload file. Returns undefined if `--workload` names anything else.
 *
 * @throws UserError (`usage`, GONG-E982) for an invalid value, or a workload other than the core one
 */
export function readYcsbLoad(
  given: YcsbFlags & { readonly workload?: string },
): YcsbLoad | undefined {
  const found = readYcsbProperties(given.workload);
  if (found === undefined) return undefined;
  const file = new PropertyReader(given.workload ?? '', found);
  if (!/(?:^|\.)core(?:workload)?$/i.test(file.readText('workload') ?? 'core'))
    throw file.invalid('workload', 'site.ycsb.workloads.CoreWorkload');
  const shares = readShares(file);
  const keys = file.readInteger(
    'recordcount',
    1000,
    1,
    given.keys === undefined ? KEY_COUNT_MAX : Infinity,
  );
  const [threads, rate, seconds] = ['threadcount', 'target', 'maxexecutiontime'].map((name) =>
    file.readInteger(name, 0, 0),
  );
  const flags = {
    operations: Array.from(shares, ([f, percent]) => `${f}:${percent}`).join('+'),
    keys: String(keys),
    distribution: readDistribution(file),
    valueSize: readValueSize(file, shares.has('update') || shares.has('read-modify-write')),
    ...(threads !== 0 && { connections: String(threads) }),
    ...(rate !== 0 && { rate: `${rate}/s` }),
    ...(seconds !== 0 && { duration: `${seconds}s` }),
  };
  const shortest = file.readInteger('minscanlength', 1, 1, SCAN_LENGTH_MAX);
  const longest = file.readInteger(
    'maxscanlength',
    Math.max(shortest, 1000),
    shortest,
    SCAN_LENGTH_MAX,
  );
  file.choose('scanlengthdistribution', ['uniform']);
  const isOrdered = file.choose('insertorder', ['hashed', 'ordered']) === 'ordered';
  file.choose('insertstart', ['0']);
  if (file.readInteger('operationcount', 0, 0) > 0)
    file.ignore('operationcount', '--duration limits each measurement');
  const data = {
    ...(shares.has('scan') && { scanLengths: [shortest, longest] as const }),
    ...(isOrdered && { insertOrder: 'ordered' as const }),
  };
  return { flags, data, warnings: file.finish() };
}

/** Returns percentages. YCSB takes the proportions as weights, whatever their sum is. */
function readShares(file: PropertyReader): ReadonlyMap<string, number> {
  const weights = Object.entries(DEFAULT_PROPORTIONS).flatMap(([f, standard]) => {
    const name = `${f.replaceAll('-', '')}proportion`;
    const text = file.readText(name);
    if (text === undefined && standard > 0)
      file.warn(`${name} is absent, so YCSB's default of ${standard} applies`);
    const weight = Number(text ?? standard);
    if (text === '' || !Number.isFinite(weight) || weight < 0)
      throw file.invalid(name, 'a number of at least 0, such as 0.25');
    return weight === 0 ? [] : [[f, weight] as const];
  });
  const total = weights.reduce((sum, [, weight]) => sum + weight, 0);
  if (total === 0) throw file.invalid('readproportion', 'above 0 if all other proportions are 0');
  return new Map(
    weights.map(([f, weight]) => [
      f,
      Number(((100 * weight) / total).toFixed(weight / total < 0.001 ? 6 : 2)),
    ]),
  );
}

function readDistribution(file: PropertyReader): string {
  const distribution = file.choose('requestdistribution', KEY_DISTRIBUTIONS);
  const fractions = {
    hotspotdatafraction: HOTSPOT_SHARES.keys,
    hotspotopnfraction: HOTSPOT_SHARES.operations,
  };
  for (const [name, share] of Object.entries(fractions)) {
    if (Number(file.readText(name) ?? share) !== share && distribution === 'hotspot')
      file.ignore(name, `Gong uses ${share}`);
  }
  return distribution;
}

/** A record is one value, with the size of all its fields. */
function readValueSize(file: PropertyReader, hasUpdates: boolean): string {
  const fields = file.readInteger('fieldcount', 10, 1);
  const longest = file.readInteger('fieldlength', 100, 1);
  const shortest = file.readInteger('minfieldlength', 1, 1, longest);
  file.choose('readallfields', ['true']);
  if (file.readText('writeallfields')?.toLowerCase() !== 'true' && hasUpdates && fields > 1)
    file.warn('Gong cannot honor writeallfields=false: an update replaces the whole record');
  if (file.choose('fieldlengthdistribution', ['constant', 'uniform']) === 'constant')
    return `${fields * longest}B`;
  if (fields > 1)
    file.ignore('fieldlengthdistribution', 'Gong draws one length for all fields of a record');
  return `${fields * shortest}B..${fields * longest}B`;
}

/** Tracks the properties that were read, so that none is ignored silently. */
class PropertyReader {
  readonly #file: string;
  readonly #values: ReadonlyMap<string, string>;
  readonly #unread: Set<string>;
  readonly #warnings: string[] = [];

  constructor(file: string, values: ReadonlyMap<string, string>) {
    this.#file = file;
    this.#values = values;
    this.#unread = new Set(values.keys());
  }

  readText(name: string): string | undefined {
    this.#unread.delete(name);
    return this.#values.get(name);
  }

  readInteger(name: string, standard: number, min: number, max = Infinity): number {
    const text = this.readText(name) ?? String(standard);
    const value = /^\d+$/.test(text) ? Number(text) : NaN;
    if (value >= min && value <= max) return value;
    throw this.invalid(
      name,
      `an integer ${max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`}`,
    );
  }

  /** The first choice is the default, and replaces an unsupported value. */
  choose(name: string, choices: readonly [string, ...string[]]): string {
    const text = this.readText(name)?.toLowerCase() ?? choices[0];
    if (choices.includes(text)) return text;
    this.ignore(name, `the default is ${choices[0]}`);
    return choices[0];
  }

  ignore(name: string, instead: string): void {
    this.warn(`Gong cannot honor ${name}=${this.#values.get(name)}: ${instead}`);
  }

  warn(text: string): void {
    this.#warnings.push(escapeToOneLine(`${this.#file}: ${text}`));
  }

  invalid(name: string, expected: string): Error {
    return usageError({
      code: 'GONG-E982',
      what: escapeToOneLine(`${this.#file} has ${name}=${this.#values.get(name)}`),
      why: `${name} must be ${expected}`,
      fix: 'correct the property; a comment needs a line of its own',
    });
  }

  finish(): readonly string[] {
    // The values are omitted, because the properties of a database binding include its password.
    if (this.#unread.size > 0) this.warn(`Gong ignores ${[...this.#unread].join(', ')}`);
    return this.#warnings;
  }
}
