import type { Mutant } from './catalogue.ts';
import { type EquivalentMutantRule, mutantMatchesRule } from './equivalents.ts';
import { formatPercent } from '../../lib/text.ts';
import { formatTable } from '../../report/text/table.ts';

/** The required share of killed mutants, excluding equivalent ones. */
export const MUTATION_SCORE_MIN = 0.9;

export interface MutationScore {
  readonly killed: number;
  readonly equivalent: number;
  readonly survivors: readonly Mutant[];
  /** The killed share of the non-equivalent mutants; 1 if there are none. */
  readonly share: number;
}

export function computeScore(
  mutants: readonly Mutant[],
  killed: ReadonlySet<number>,
  equivalents: readonly EquivalentMutantRule[],
): MutationScore {
  const alive = mutants.filter(({ id }) => !killed.has(id));
  const survivors = alive.filter(
    (mutant) => !equivalents.some((rule) => mutantMatchesRule(mutant, rule)),
  );
  const killedCount = mutants.length - alive.length;
  const counted = killedCount + survivors.length;
  return {
    killed: killedCount,
    equivalent: alive.length - survivors.length,
    survivors,
    share: counted === 0 ? 1 : killedCount / counted,
  };
}

/** Formats the scores by file and in total, followed by the surviving mutants. */
export function formatReport(
  mutants: readonly Mutant[],
  killed: ReadonlySet<number>,
  equivalents: readonly EquivalentMutantRule[],
): readonly string[] {
  const row = (name: string, some: readonly Mutant[]): readonly string[] => {
    const { killed: count, equivalent, survivors, share } = computeScore(some, killed, equivalents);
    const counts = [some.length, count, equivalent, survivors.length].map(String);
    return [name, ...counts, formatPercent(share, 1)];
  };
  const rows = [
    ['file', 'mutants', 'killed', 'equivalent', 'alive', 'score'],
    ...Array.from(
      Map.groupBy(mutants, ({ file }) => file),
      ([file, own]) => row(file, own),
    ),
    row('all', mutants),
  ];
  return [
    ...formatTable(rows, { alignRight: (column) => column > 0 }),
    ...computeScore(mutants, killed, equivalents).survivors.map(describeMutant),
  ];
}

function describeMutant({ file, line, operator, original, text }: Mutant): string {
  const short = (code: string): string => code.replaceAll(/\s+/g, ' ').slice(0, 100);
  const change = text === undefined ? short(original) : `${short(original)} -> ${short(text)}`;
  return `${file}:${line} ${operator}: ${change}`;
}
