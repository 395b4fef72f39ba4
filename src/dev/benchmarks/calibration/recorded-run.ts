import { stringify } from 'csv-stringify/sync';

/** What is measured of a run. All grow when nodes become slower. */
export const METRICS = ['cpuMicroseconds', 'p50Ms', 'p10Ms'] as const;
export type Metric = (typeof METRICS)[number];

/** What was done to the variant that is called `other`. */
export const PLANTED = ['identical', 'slower'] as const;
/** Who else was on the machine. */
export const MACHINES = ['calm', 'neighbour'] as const;

export interface Condition {
  readonly planted: (typeof PLANTED)[number];
  readonly machine: (typeof MACHINES)[number];
}

export interface RecordedRun extends Condition, Readonly<Record<Metric, number>> {
  /** Its number; two runs have the same. */
  readonly pair: number;
  readonly variant: 'base' | 'other';
  /** From the start of the first node to the end of the last. */
  readonly seconds: number;
}

const COLUMNS = ['pair', 'planted', 'machine', 'variant', 'seconds', ...METRICS] as const;

export function toCsv(runs: readonly RecordedRun[]): string {
  return stringify([...runs], { header: true, columns: [...COLUMNS] });
}

/** @throws Error for anything but what `toCsv` writes */
export function fromCsv(text: string): RecordedRun[] {
  const [header, ...lines] = text.trimEnd().split('\n');
  if (header !== COLUMNS.join(',')) throw new Error(`no recording of pairs begins with ${header}`);
  return lines.map((line) => {
    const cells = line.split(',');
    const cell = (column: (typeof COLUMNS)[number]): string => cells[COLUMNS.indexOf(column)] ?? '';
    const word = <T extends string>(column: (typeof COLUMNS)[number], known: readonly T[]): T => {
      const found = known.find((one) => one === cell(column));
      if (found === undefined) throw new Error(`${column} is none of ${known.join(', ')}: ${line}`);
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
