import type { RunOptions, SuiteConfig, SuiteTarget } from './config/config.ts';
import type { SimulatedAmount } from './simulated.ts';

/** One combination that a suite runs again and again, with other seeds. */
export interface Cell {
  /** `store register kill a=b`: the same in every night, so that its earlier runs are known. */
  readonly id: string;
  /** What reports call the target. */
  readonly target: string;
  /** Options of `gong run`, or of `gong sim`, by their names in camel case. */
  readonly options: CellOptions;
  /** Of what `gong sim` runs; undefined: real processes do. */
  readonly simulated?: SimulatedAmount;
  /** The planted bugs that can have an effect on this combination. */
  readonly plantedBugs?: readonly string[];
}

export type CellOptions = Readonly<Record<string, string | readonly string[]>>;

/** Lists that nobody wrote down, because they depend on the target. */
export interface TargetDefaults {
  readonly workloads: readonly string[];
  readonly nemeses: readonly string[];
}

/**
 * Every combination of a suite: targets, then workloads, faults and settings.
 *
 * @param defaultsOf - asked where the suite does not name workloads or faults
 */
export async function cellsOf(
  suite: SuiteConfig,
  defaultsOf: (options: CellOptions) => Promise<TargetDefaults>,
): Promise<readonly Cell[]> {
  const cells: Cell[] = [];
  for (const entry of suite.targets ?? ['raft']) {
    const own: SuiteTarget = typeof entry === 'string' ? { target: entry } : entry;
    const base = { ...textsOf(suite.options), ...textsOf(own.options), target: own.target };
    const needsDefaults = suite.workloads === undefined || suite.nemeses === undefined;
    const defaults = needsDefaults ? await defaultsOf(base) : undefined;
    const workloads = suite.workloads ?? defaults?.workloads ?? [];
    const nemeses = suite.nemeses ?? defaults?.nemeses ?? [];
    for (const workload of workloads) {
      for (const nemesis of nemeses) {
        for (const settings of own.settings ?? suite.settings ?? [{}]) {
          const set = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
          const target = own.name ?? own.target;
          cells.push({
            id: [target, workload, nemesis, ...set].join(' '),
            target,
            options: { ...base, workload, nemesis, ...(set.length === 0 ? {} : { set }) },
          });
        }
      }
    }
  }
  return cells;
}

function textsOf(options: RunOptions = {}): CellOptions {
  return Object.fromEntries(
    Object.entries(options)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]: [string, string | number | readonly string[]]) => [
        name,
        typeof value === 'number' ? String(value) : value,
      ]),
  );
}

/** As words of a command line: `readMode` is `--read-mode`. */
export function wordsOf(options: CellOptions): readonly string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return typeof value === 'string' ? [flag, value] : value.flatMap((one) => [flag, one]);
  });
}

/**
 * Those of one of several machines: together they have every cell once. Cells with the same faults are dealt out first, so
 * that no machine gets one fault for all workloads.
 */
export function ofShard(
  cells: readonly Cell[],
  { index, count }: { readonly index: number; readonly count: number },
): readonly Cell[] {
  const byFaults = [...Map.groupBy(cells, ({ options }) => options['nemesis']).values()].flat();
  const own = new Set(byFaults.filter((_, i) => i % count === index - 1));
  return cells.filter((cell) => own.has(cell));
}
