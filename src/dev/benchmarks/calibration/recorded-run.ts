import { stringify } from 'csv-stringify/sync';

/** The metrics of a run. Each increases when the nodes become slower. */
export const METRICS = ['cpuMicroseconds', 'p50Ms', 'p10Ms'] as const;
export type Metric = (typeof METRICS)[number];

/** The change that is planted in the variant `other`. */
export const PLANTED_SLOWDOWN_KINDS = ['identical', 'slower'] as const;
/** The background load of the machine. */
export const BACKGROUND_LOAD_KINDS = ['calm', 'neighbour'] as const;

export interface SlowdownLoadCombination {
  readonly planted: (typeof PLANTED_SLOWDOWN_KINDS)[number];
  readonly machine: (typeof BACKGROUND_LOAD_KINDS)[number];
}

export interface RecordedRun extends SlowdownLoadCombination, Readonly<Record<Metric, number>> {
  /** The number of the pair, which two runs share. */
  readonly pair: number;
  readonly variant: 'base' | 'other';
  /** The time from the start of the first node to the exit of the last. */
  readonly seconds: number;
}

const CSV_COLUMN_NAMES = ['pair', 'planted', 'machine', 'variant', 'seconds', ...METRICS] as const;

export function toCsv(runs: readonly RecordedRun[]): string {
  return stringify([...runs], { header: true, columns: [...CSV_COLUMN_NAMES] });
}

/** Parses the output of `toCsv`, and throws for any other text. */
export function fromCsv(text: string): RecordedRun[] {
  const [header, ...lines] = text.trimEnd().split('\n');
  if (header !== CSV_COLUMN_NAMES.join(',')) throw new Error(`unexpected CSV header ${header}`);
  return lines.map((line) => {
    const cells = line.split(',');
    const cell = (column: (typeof CSV_COLUMN_NAMES)[number]): string =>
      cells[CSV_COLUMN_NAMES.indexOf(column)] ?? '';
    const word = <T extends string>(
      column: (typeof CSV_COLUMN_NAMES)[number],
      known: readonly T[],
    ): T => {
      const found = known.find((one) => one === cell(column));
      if (found === undefined)
        throw new Error(`${column} must be one of ${known.join(', ')}: ${line}`);
      return found;
    };
    return {
      pair: Number(cell('pair')),
      planted: word('planted', PLANTED_SLOWDOWN_KINDS),
      machine: word('machine', BACKGROUND_LOAD_KINDS),
      variant: word('variant', ['base', 'other']),
      seconds: Number(cell('seconds')),
      cpuMicroseconds: Number(cell('cpuMicroseconds')),
      p50Ms: Number(cell('p50Ms')),
      p10Ms: Number(cell('p10Ms')),
    };
  });
}
