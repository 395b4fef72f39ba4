import { randomInt } from 'node:crypto';
import type { TestDependency } from '../testing/needs.ts';

export interface ScenarioContext {
  /** CI runs the short form, which makes the same checks with fewer repetitions. */
  readonly isShort: boolean;
  /** The tag of every process that the scenario starts. */
  readonly id: string;
  /** Logs one observation. */
  readonly log: (line: string) => void;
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
  /** Throws if the guarantee does not hold. */
  readonly run: (context: ScenarioContext) => Promise<void>;
}

export function must(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

/** Makes up to `of` attempts with new seeds, and throws unless `least` of them succeed. */
export async function requireSuccesses(
  [least, of]: readonly [number, number],
  attempt: (seed: number) => Promise<boolean>,
): Promise<void> {
  const firstSeed = randomInt(1e9);
  let count = 0;
  for (let i = 0; i < of && count < least; i++) if (await attempt(firstSeed + i)) count++;
  must(count >= least, `only ${count} of ${of} attempts succeeded`);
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
