import { statSync } from 'node:fs';
import path from 'node:path';
import { ModelFault, modelOf, type Model, type ModelWatch } from '../../../checker/index.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { type LoadedModule, loadModule } from '../../lib/modules/load-module.ts';

/** Resolves `gong/checker` to this installation, wherever the model file is located. */
const PROVIDED: ReadonlyMap<string, string> = new Map([
  ['gong/checker', new URL('../../../checker/index.ts', import.meta.url).href],
]);

/**
 * Loads a custom model, as for `--model ./my-model.ts`, from the export `model` or the default
 * export.
 *
 * @throws UserError GONG-E265 if the file cannot be loaded, GONG-E266 if it exports no valid model
 */
export async function loadModelFile(word: string, watch?: ModelWatch): Promise<Model> {
  const file = path.resolve(word);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
    throw notLoaded(word, 'the file does not exist (relative to the working directory)');
  }
  let loaded: LoadedModule;
  try {
    loaded = await loadModule(file, PROVIDED);
  } catch (cause) {
    throw notLoaded(word, errorMessage(cause), cause);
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

/** Returns why the export is not a valid model, or undefined if it is valid. */
function wrongModel(exported: unknown): string | undefined {
  if (typeof exported !== 'object' || exported === null) {
    return exported === undefined
      ? 'the file exports neither "model" nor a default'
      : `the export is a ${typeof exported}, expected an object`;
  }
  const members = exported as Readonly<Record<string, unknown>>;
  const missing = REQUIRED.filter((name) => members[name] === undefined);
  if (missing.length > 0) return `the model lacks ${missing.join(', ')}`;
  const { name, functions, step } = members;
  if (typeof name !== 'string') return 'name must be a string';
  if (typeof step !== 'function') return 'step must be a function';
  const areNames = Array.isArray(functions) && functions.every((f) => typeof f === 'string');
  if (!areNames || functions.length === 0) return 'functions must be a non-empty array of strings';
  for (const [member, type] of Object.entries(OPTIONAL)) {
    const value = members[member];
    if (value !== undefined && typeof value !== type) return `${member} must be a ${type}`;
  }
  const known = [...REQUIRED, ...Object.keys(OPTIONAL)];
  const unknown = Object.keys(members).find((member) => !known.includes(member));
  // Reject unknown members, because a misspelled optional member would be silently ignored.
  return unknown === undefined
    ? undefined
    : `unknown member ${unknown}; the members of a model are ${known.join(', ')}`;
}

function notLoaded(word: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E265',
    what: `cannot load the model ${word}`,
    why,
    fix: 'pass a file that exports a model; see checker/README.md',
    cause,
  });
}

function noModel(word: string, why: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E266',
    what: `${word} does not export a valid model`,
    why,
    fix: 'export const model = { name, functions, initial, step }; see checker/README.md',
  });
}
