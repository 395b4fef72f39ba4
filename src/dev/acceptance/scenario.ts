import type { TestDependency } from '../testing/needs.ts';

/** The figures that depend on the machine or on luck, so that only a benchmark enforces them. */
export type Measure = 'limits' | 'rates';

export interface ScenarioContext {
  /** CI runs the short form, which makes the same checks with fewer repetitions. */
  readonly isShort: boolean;
  /** The tag of every process that the scenario starts. */
  readonly id: string;
  /** Logs one observation. */
  readonly log: (line: string) => void;
  /** Logs an observation that the summary and the release record also show. */
  readonly note: (line: string) => void;
  /**
   * Logs a figure that depends on the speed of the machine. A missed limit fails the scenario only
   * under `npm run bench:limits`.
   *
   * @param subject - the name of the figure, with its unit
   */
  readonly limit: (
    subject: string,
    figure: number,
    bound: { readonly max: number } | { readonly min: number },
  ) => void;
  /**
   * Repeats a random search with consecutive seeds. `npm run bench:detection -- rates` enforces
   * the rate. Otherwise, one success suffices.
   */
  readonly requireSuccesses: (
    rate: readonly [least: number, of: number],
    search: (seed: number) => Promise<boolean>,
  ) => Promise<void>;
  /** Reports that a part cannot run. Unless another part fails, the scenario counts as skipped. */
  readonly skipPart: (why: string) => void;
  /** Returns whether the dependency of a part is available, and calls `skipPart` if it is not. */
  readonly has: (need: TestDependency) => Promise<boolean>;
}

export interface Scenario {
  readonly name: string;
  /** The guarantee that the scenario tests, in one line. */
  readonly promise: string;
  /** The scenario is skipped if one of these is missing, or fails if `GONG_REQUIRE` names it. */
  readonly needs?: readonly TestDependency[];
  /** Whether the short form takes minutes, and so starts before the others. */
  readonly startsFirst?: boolean;
  /** Whether the short form needs a nearly idle machine, and so runs apart from the others. */
  readonly isQuiet?: boolean;
  /** Whether the long form takes 12 minutes or more, so that a release check runs the short form. */
  readonly isLengthy?: boolean;
  /** The reason why `all --short` omits the scenario. `npm run acceptance -- nightly-only` runs it. */
  readonly nightlyOnly?: string;
  /** Adds a scenario that calls `limit` or `requireSuccesses` to the benchmark that enforces it. */
  readonly measures?: Measure;
  /** Throws if the guarantee does not hold, and throws `Inconclusive` if nothing was proved. */
  readonly run: (context: ScenarioContext) => Promise<void>;
}

export function must(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** Returns the names that `GONG_TARGETS` selects, separated by commas. By default it selects all. */
export function selectTargets(known: readonly string[]): readonly string[] {
  const list = process.env['GONG_TARGETS'] ?? '';
  const names = list === '' ? known : list.split(',');
  must(
    names.every((name) => known.includes(name)),
    `GONG_TARGETS may name ${known.join(', ')}`,
  );
  return names;
}
