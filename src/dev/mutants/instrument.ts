import type { Mutation } from './mutations.ts';

export type NumberedMutation = Mutation & { readonly id: number };

/** Returns the replacement for mutated code. `original` already contains the nested mutants. */
type MutantCodeRenderer = (mutant: NumberedMutation, original: string) => string;

/**
 * Inserts all mutants into the source, each behind a switch, so that one process can run them all
 * (mutant schemata, Untch et al. 1993). Line numbers do not change.
 *
 * @param mutants - in source order, outer ones first
 */
export function insertMutantSwitches(source: string, mutants: readonly NumberedMutation[]): string {
  return replaceMutatedCode(source, mutants, ({ id, text }, original) =>
    text === undefined
      ? `{if(!gongMutant(${id})){${original}}}`
      : `(gongMutant(${id})?(${text}):(${original}))`,
  );
}

/**
 * Instruments the source to record which mutants would change a value. A run cannot detect a mutant
 * that always yields the original value.
 */
export function insertCoverageProbes(source: string, mutants: readonly NumberedMutation[]): string {
  return replaceMutatedCode(source, mutants, ({ id, text }, original) => {
    if (text === undefined) return `{gongPasses(${id});${original}}`;
    if (!isPure(text)) return `(gongPasses(${id}),(${original}))`;
    return `gongDiffers(${id},(${original}),()=>(${text}))`;
  });
}

/** Whether the expression has no call, await or assignment, and so can be evaluated twice. */
function isPure(text: string): boolean {
  return !/\w\(|\?\.\(|\bawait\b|\byield\b|\+\+|--|=>|(?<![=!<>])=(?!=)/.test(text);
}

function replaceMutatedCode(
  source: string,
  mutants: readonly NumberedMutation[],
  write: MutantCodeRenderer,
  from = 0,
  to = source.length,
): string {
  let text = '';
  let at = from;
  for (let i = 0; i < mutants.length;) {
    const outer = mutants[i];
    if (outer === undefined) break;
    const { start, end } = outer;
    let next = i + 1;
    while ((mutants[next]?.start ?? Infinity) < end) next += 1;
    const inner = replaceMutatedCode(source, mutants.slice(i + 1, next), write, start, end);
    text += source.slice(at, start) + write(outer, inner);
    at = end;
    i = next;
  }
  return text + source.slice(at, to);
}
