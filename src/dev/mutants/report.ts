import type { Mutant } from './catalogue.ts';
import { type Equivalent, isEquivalent } from './equivalents.ts';

/** The share of mutants that must be killed, but for those that nobody can tell from the code. */
export const SCORE_MIN = 0.9;

export interface Score {
  readonly killed: number;
  readonly equivalent: number;
  readonly survivors: readonly Mutant[];
  /** Of those that are not equivalent the share that is killed; 1 when there is none. */
  readonly share: number;
}

/** @param killed - numbers of mutants */
export function scoreOf(
  mutants: readonly Mutant[],
  killed: ReadonlySet<number>,
  equivalents: readonly Equivalent[],
): Score {
  const alive = mutants.filter(({ id }) => !killed.has(id));
  const survivors = alive.filter((mutant) => !isEquivalent(mutant, equivalents));
  const killedCount = mutants.length - alive.length;
  const counted = killedCount + survivors.length;
  return {
    killed: killedCount,
    equivalent: alive.length - survivors.length,
    survivors,
    share: counted === 0 ? 1 : killedCount / counted,
  };
}

/** A line for each file and one for all, then the survivors with what was changed. */
export function reportOf(
  mutants: readonly Mutant[],
  killed: ReadonlySet<number>,
  equivalents: readonly Equivalent[],
): readonly string[] {
  const row = (name: string, some: readonly Mutant[]): string => {
    const { killed: count, equivalent, survivors, share } = scoreOf(some, killed, equivalents);
    const cells = [some.length, count, equivalent, survivors.length].map((n) =>
      String(n).padStart(12),
    );
    return `${name.padEnd(40)}${cells.join('')}${percent(share).padStart(9)}`;
  };
  const head = ['mutants', 'killed', 'equivalent', 'alive']
    .map((name) => name.padStart(12))
    .join('');
  const byFile = Object.entries(Object.groupBy(mutants, ({ file }) => file));
  return [
    `${'file'.padEnd(40)}${head}${'score'.padStart(9)}`,
    ...byFile.map(([file, own = []]) => row(file, own)),
    row('all', mutants),
    ...scoreOf(mutants, killed, equivalents).survivors.map(describe),
  ];
}

export function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}

function describe({ file, line, operator, original, text }: Mutant): string {
  const short = (code: string): string => code.replaceAll(/\s+/g, ' ').slice(0, 100);
  const change = text === undefined ? short(original) : `${short(original)} -> ${short(text)}`;
  return `${file}:${line} ${operator}: ${change}`;
}
