import { stringify } from 'csv-stringify/sync';

/** The metrics of a run. Each increases when the nodes become slower. */
export const METRICS = ['cpuMicroseconds', 'p50Ms', 'p10Ms'] as const;
export type Metric = (typeof METRICS)[number];

/** The change that is planted in the variant `other`. */
export const PLANTED = ['identical', 'slower'] as const;
/** The background load of the machine. */
export const MACHINES = ['calm', 'neighbour'] as const;

export interface Condition {
  readonly planted: (typeof PLANTED)[number];
  readonly machine: (typeof MACHINES)[number];
}

export interface RecordedRun extends Condition, Readonly<Record<Metric, number>> {
  /** The number of the pair, which two runs share. */
  readonly pair: number;
  readonly variant: 'base' | 'other';
  /** The time from the start of the first node to the exit of the last. */
  readonly seconds: number;
}

const COLUMNS = ['pair', 'planted', 'machine', 'variant', 'seconds', ...METRICS] as const;

export function toCsv(runs: readonly RecordedRun[]): string {
  return stringify([...runs], { header: true, columns: [...COLUMNS] });
}

/** Parses the output of `toCsv`, and throws for any other text. */
export function fromCsv(text: string): RecordedRun[] {
  const [header, ...lines] = text.trimEnd().split('\n');
  if (header !== COLUMNS.join(',')) throw new Error(`unexpected CSV header ${header}`);
  return lines.map((line) => {
    const cells = line.split(',');
    const cell = (column: (typeof COLUMNS)[number]): string => cells[COLUMNS.indexOf(column)] ?? '';
    const word = <T extends string>(column: (typeof COLUMNS)[number], known: readonly T[]): T => {
      const found = known.find((one) => one === cell(column));
      if (found === undefined)
        throw new Error(`${column} must be one of ${known.join(', ')}: ${line}`);
      return found;
    };
    return {
      pair: Number(cell('pair')),
      planted: word('planted', PLANTED),
      machine: word('machine', MACHINES),
      variant: word('variant', ['base', 'other']),
      seconds: Number(cell('seconds')),
      cpuMicroseconds: Number(cell('cpuMicroseconds')),
      p50Ms: Number(cell('p50Ms')),
      p10Ms: Number(cell('p10Ms')),
    };
  });
}
