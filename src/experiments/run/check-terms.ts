import { hash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import type { ConsistencyPromise } from '../../contracts/target.ts';
import { isModulePath } from '../../lib/module-path.ts';
import type { CheckTerms } from '../../results/manifest.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';

/** An import, or any call with the path of a module or JSON file, as with `createRequire` or `new URL`. */
const RELATIVE_IMPORT_PATTERN =
  /(?:\b(?:from|import|require)\s*\(?|\((?=\s*\S+\.(?:[cm]?[jt]s|json)['"`]))\s*['"`](\.\.?\/[^'"`\n\0]*)/g;
const MODULE_SUFFIXES = ['', '.ts', '.js', '.json', '/index.ts', '/index.js'];
/** These members of a promise decide no verdict. */
const DESCRIPTIVE_MEMBERS = ['note', 'models', 'steps', 'leaderServesReads'];

const digest = (text: string): string => hash('sha256', text).slice(0, 16);

export function digestCheckTerms(
  workloads: readonly Pick<WorkloadPlan, 'workload' | 'promise'>[],
): Readonly<Record<string, CheckTerms>> {
  return Object.fromEntries(
    workloads.map(({ workload: { name }, promise }) => {
      // A checkout on another system may change the ends of the lines.
      const texts = listWorkloadFiles(name).map((file) =>
        readFileSync(file, 'utf8').replaceAll('\r\n', '\n'),
      );
      const workloadFile = texts.length === 0 ? undefined : digest(JSON.stringify(texts));
      return [name, { promise: digest(formatPromise(promise)), workloadFile }];
    }),
  );
}

/** The order of the members and an empty list of weaknesses do not matter. */
function formatPromise(promise: ConsistencyPromise): string {
  return JSON.stringify(
    { ...promise, weaknesses: promise.weaknesses ?? [] },
    (name, value: unknown) => {
      if (DESCRIPTIVE_MEMBERS.includes(name)) return undefined;
      if (typeof value === 'bigint') return String(value);
      if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
      return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
    },
  );
}

/** Lists a workload file and the modules that it imports by relative paths; nothing for a built-in workload. */
export function listWorkloadFiles(workload: string): readonly string[] {
  const files = new Set(isModulePath(workload) ? findModule(path.resolve(workload)) : []);
  for (const file of files) {
    for (const [, name = ''] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT_PATTERN))
      for (const found of findModule(path.resolve(path.dirname(file), name))) files.add(found);
  }
  return [...files];
}

/** TypeScript lets an import of `a.js` mean `a.ts`. */
function findModule(name: string): readonly string[] {
  const candidates = [...MODULE_SUFFIXES.map((suffix) => name + suffix), name.replace(/js$/, 'ts')];
  return candidates.filter((file) => existsSync(file) && statSync(file).isFile()).slice(0, 1);
}
