import { statSync } from 'node:fs';
import path from 'node:path';
import { ModelFault, modelOf, type Model, type ModelWatch } from '../../../checker/index.ts';
import { UserError } from '../../lib/user-error.ts';
import { type LoadedModule, loadModule } from '../../lib/modules/load-module.ts';

/** Model files can import `gong/checker` from any directory, and get the one of this Gong. */
const PROVIDED: ReadonlyMap<string, string> = new Map([
  ['gong/checker', new URL('../../../checker/index.ts', import.meta.url).href],
]);

/**
 * Loads a model from a file, as for `--model ./my-model.ts`. The file exports it as `model` or as
 * its default. It can import `gong/checker` from any directory.
 *
 * @throws UserError (`usage`): GONG-E265 the file cannot be loaded, GONG-E266 it exports no model
 */
export async function loadModelFile(word: string, watch?: ModelWatch): Promise<Model> {
  const file = path.resolve(word);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
    throw notLoaded(word, 'there is no such file (as seen from here)');
  }
  let loaded: LoadedModule;
  try {
    loaded = await loadModule(file, PROVIDED);
  } catch (cause) {
    throw notLoaded(word, cause instanceof Error ? cause.message : String(cause), cause);
  }
  const exported = loaded['model'] ?? loaded['default'];
  const wrong = wrongModel(exported);
  if (wrong !== undefined) throw noModel(word, wrong);
  try {
    return modelOf(exported as Parameters<typeof modelOf>[0], watch);
  } catch (cause) {
    if (cause instanceof ModelFault) throw noModel(word, cause.message);
    throw cause;
  }
}

const OPTIONAL = {
  about: 'string',
  isNondeterministic: 'boolean',
  seesProcess: 'boolean',
  equal: 'function',
  hash: 'function',
  describe: 'function',
  keyOf: 'function',
  isReadOnly: 'function',
  commutes: 'function',
} as const;
const REQUIRED = ['name', 'functions', 'initial', 'step'];

/** Says what is missing or wrong. Undefined when the export is a model. */
function wrongModel(exported: unknown): string | undefined {
  if (typeof exported !== 'object' || exported === null) {
    return exported === undefined
      ? 'it exports neither "model" nor a default'
      : `what it exports is a ${typeof exported}, expected an object`;
  }
  const members = exported as Readonly<Record<string, unknown>>;
  const missing = REQUIRED.filter((name) => members[name] === undefined);
  if (missing.length > 0) return `it has no ${missing.join(', no ')}`;
  const { name, functions, step } = members;
  if (typeof name !== 'string') return 'name is no text';
  if (typeof step !== 'function') return 'step is no function';
  const areNames = Array.isArray(functions) && functions.every((f) => typeof f === 'string');
  if (!areNames || functions.length === 0) return 'functions is no list of names';
  for (const [member, type] of Object.entries(OPTIONAL)) {
    const value = members[member];
    if (value !== undefined && typeof value !== type) return `${member} is no ${type}`;
  }
  const known = [...REQUIRED, ...Object.keys(OPTIONAL)];
  const unknown = Object.keys(members).find((member) => !known.includes(member));
  // Refuse unknown members: a misspelt optional one would otherwise be ignored silently.
  return unknown === undefined
    ? undefined
    : `${unknown} is not known, a model has ${known.join(', ')}`;
}

function notLoaded(word: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E265',
    what: `the model ${word} cannot be loaded`,
    why,
    fix: 'name a file that exports a model; see "Models of your own" in checker/README.md',
    cause,
  });
}

function noModel(word: string, why: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E266',
    what: `${word} exports no model`,
    why,
    fix: 'export const model = { name, functions, initial, step }; see checker/README.md',
  });
}
