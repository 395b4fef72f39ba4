import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Numbered } from './instrument.ts';
import { findMutations, type Mutation } from './mutations.ts';

const ROOT = join(import.meta.dirname, '../../..');
/** What must not be wrong anywhere. */
const FOLDERS = ['src/raft/core', 'src/raft/driver'];

/** A mutation with its place, and the number by which it is switched on. */
export interface Mutant extends Mutation {
  readonly id: number;
  /** From the repository's root. */
  readonly file: string;
  readonly line: number;
  /** All that stands in its first line. */
  readonly lineText: string;
  /** What stands there. */
  readonly original: string;
}

/** Everything that may be changed in the core and the driver. The same sources give the same numbers. */
export function readMutants(): readonly Mutant[] {
  const mutants: Mutant[] = [];
  for (const file of FOLDERS.flatMap(codeIn)) {
    const source = readFileSync(join(ROOT, file), 'utf8');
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

/** The sources of all these mutants with them in it, by the path of the file. */
export function sourcesWith(
  mutants: readonly Mutant[],
  instrument: (source: string, mutants: readonly Numbered[]) => string,
): Readonly<Record<string, string>> {
  const byFile = Object.entries(Object.groupBy(mutants, ({ file }) => file));
  return Object.fromEntries(
    byFile.map(([file, own = []]) => {
      const path = join(ROOT, file);
      return [path, instrument(readFileSync(path, 'utf8'), own)];
    }),
  );
}

function codeIn(folder: string): readonly string[] {
  return readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
    .toSorted()
    .map((name) => `${folder}/${name}`);
}
