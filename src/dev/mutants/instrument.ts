import type { Mutation } from './mutations.ts';

/** With the number by which it is switched on. */
export type Numbered = Mutation & { readonly id: number };

/** Writes what stands in place of the code that a mutation changes; `original` has those within it. */
type Write = (mutant: Numbered, original: string) => string;

/**
 * The same source with all mutants in it, each behind a switch, so that one process can run them one after
 * the other (mutant schemata, Untch et al. 1993). Lines stay where they are.
 *
 * @param mutants - in the order of the text, outer ones first
 */
export function withSwitches(source: string, mutants: readonly Numbered[]): string {
  return render({ source, from: 0, to: source.length, mutants }, ({ id, text }, original) =>
    text === undefined
      ? `{if(!gongMutant(${id})){${original}}}`
      : `(gongMutant(${id})?(${text}):(${original}))`,
  );
}

/**
 * The same source, which tells what mutants would make a difference at once: one that gives the value that
 * the code gives anyhow, each time, cannot be noticed in such a run.
 */
export function withWatches(source: string, mutants: readonly Numbered[]): string {
  return render({ source, from: 0, to: source.length, mutants }, ({ id, text }, original) => {
    if (text === undefined) return `{gongPasses(${id});${original}}`;
    if (!isPure(text)) return `(gongPasses(${id}),(${original}))`;
    return `gongDiffers(${id},(${original}),()=>(${text}))`;
  });
}

/** May be asked once more without any effect: it calls, awaits and assigns nothing. */
function isPure(text: string): boolean {
  return !/\w\(|\?\.\(|\bawait\b|\byield\b|\+\+|--|=>|(?<![=!<>])=(?!=)/.test(text);
}

interface Part {
  readonly source: string;
  readonly from: number;
  readonly to: number;
  readonly mutants: readonly Numbered[];
}

function render({ source, from, to, mutants }: Part, write: Write): string {
  let text = '';
  let at = from;
  for (let i = 0; i < mutants.length;) {
    const outer = mutants[i];
    if (outer === undefined) break;
    const { start, end } = outer;
    let next = i + 1;
    while ((mutants[next]?.start ?? Infinity) < end) next += 1;
    const inner = { source, from: start, to: end, mutants: mutants.slice(i + 1, next) };
    text += source.slice(at, start) + write(outer, render(inner, write));
    at = end;
    i = next;
  }
  return text + source.slice(at, to);
}
