import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NumberedMutation } from './instrument.ts';
import { findMutations, type Mutation } from './mutations.ts';

const REPO_ROOT = join(import.meta.dirname, '../../..');
const MUTATED_FOLDERS = ['src/raft/core', 'src/raft/driver'];

/** A mutation with its location, and the id that switches it on. */
export interface Mutant extends Mutation {
  readonly id: number;
  /** The path from the repository root. */
  readonly file: string;
  readonly line: number;
  /** The text of the first line of the mutated code. */
  readonly lineText: string;
  /** The code that the mutation replaces. */
  readonly original: string;
}

/** Lists all mutants of the Raft core and driver. Equal sources give equal ids. */
export function readMutants(): readonly Mutant[] {
  const mutants: Mutant[] = [];
  for (const file of MUTATED_FOLDERS.flatMap(listSourceFiles)) {
    const source = readFileSync(join(REPO_ROOT, file), 'utf8');
    for (const mutation of findMutations(source)) {
      const { start, end } = mutation;
      const before = source.slice(0, start).split('\n');
      mutants.push({
        ...mutation,
        id: mutants.length,
        file,
        line: before.length,
        lineText: (source.split('\n')[before.length - 1] ?? '').trim(),
        original: source.slice(start, end),
      });
    }
  }
  return mutants;
}

/** Returns the instrumented source of every file that has a mutant, by path. */
export function instrumentSources(
  mutants: readonly Mutant[],
  instrument: (source: string, mutants: readonly NumberedMutation[]) => string,
): Readonly<Record<string, string>> {
  const byPath = Map.groupBy(mutants, ({ file }) => join(REPO_ROOT, file));
  return Object.fromEntries(
    Array.from(byPath, ([path, own]) => [path, instrument(readFileSync(path, 'utf8'), own)]),
  );
}

function listSourceFiles(folder: string): readonly string[] {
  return readdirSync(join(REPO_ROOT, folder))
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .toSorted()
    .map((name) => `${folder}/${name}`);
}
