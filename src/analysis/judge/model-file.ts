import { statSync } from 'node:fs';
import path from 'node:path';
import {
  ModelFault,
  modelOf,
  type Model,
  type ModelWatch,
  type OwnModel,
} from '../../../checker/index.ts';
import { isOwnCounter, toStrictModel } from '../../../checker/internal.ts';
import { errorMessage } from '../../lib/text.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { type LoadedModule, loadModule } from '../../lib/modules/load-module.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { findModel } from './choose-model.ts';
import type { InvariantRules } from '../invariants/judge.ts';
import { readInvariantRules } from '../invariants/rules.ts';

/** Loads the model of a run: a built-in one by its name, or that of a workload file. */
export async function loadRunModel(model: string, watch?: ModelWatch): Promise<Model> {
  return isModulePath(model) ? loadModelFile(model, watch) : findModel(model);
}

/**
 * Loads a custom model, as for `--model ./my-model.ts`, from the export `workload` or `model`, or
 * from the default export.
 *
 * @throws UserError GONG-E265 if the file cannot be loaded, GONG-E266 if it exports no valid model
 */
export async function loadModelFile(modelPath: string, watch?: ModelWatch): Promise<Model> {
  const { model } = await loadCheckFile(modelPath, watch);
  if (model === undefined) throw invalidModelError(modelPath, 'the workload has only invariants');
  return model;
}

/** Like `loadModelFile`, with the invariants of a workload file. Such a file may lack a model. */
export async function loadCheckFile(
  modelPath: string,
  watch?: ModelWatch,
): Promise<{ readonly model?: Model; readonly rules?: InvariantRules }> {
  const file = path.resolve(modelPath);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
    throw modelLoadError(modelPath, 'the file does not exist (relative to the working directory)');
  }
  let loaded: LoadedModule;
  try {
    loaded = await loadModule(file);
  } catch (cause) {
    throw modelLoadError(modelPath, errorMessage(cause), cause);
  }
  const workload = [loaded['workload'], loaded['default']].find(
    (one) => typeof one === 'object' && one !== null && 'operations' in one,
  );
  if (workload === undefined || !('model' in workload || 'invariants' in workload))
    return { model: toModel(modelPath, loaded['model'] ?? loaded['default'], watch) };
  const rules = readInvariantRules(modelPath, workload);
  if (typeof rules === 'string') throw invalidModelError(modelPath, rules, 'workload');
  const exported: unknown = Reflect.get(workload, 'model');
  if (exported === undefined) {
    if (rules.invariants.size > 0) return { rules };
    throw invalidModelError(
      modelPath,
      'the workload has neither a model nor an invariant',
      'workload',
    );
  }
  const model = toWorkloadModel(modelPath, exported, watch);
  return rules.invariants.size > 0 ? { model, rules } : { model };
}

/**
 * Converts the `model` of a workload file. A custom model is named by the path of that file, so that
 * no report takes it for a built-in model of the same name.
 *
 * @throws UserError GONG-E105 for an unknown name, GONG-E266 for an invalid model
 */
export function toWorkloadModel(file: string, exported: unknown, watch?: ModelWatch): Model {
  if (typeof exported === 'string') return findModel(exported);
  const model = toModel(file, exported, watch, toStrictModel);
  if (model.keyOf === undefined) return { ...model, name: file };
  throw invalidModelError(
    file,
    'the model of a workload must not have keyOf, because Gong supplies the keys; the state is that of one key',
  );
}

function toModel(
  modelPath: string,
  exported: unknown,
  watch: ModelWatch | undefined,
  adapt = (own: OwnModel<unknown>) => own,
): Model {
  const wrong = validateModelExport(exported);
  if (wrong !== undefined) throw invalidModelError(modelPath, wrong);
  try {
    return modelOf(adapt(exported as OwnModel<unknown>), watch);
  } catch (cause) {
    if (cause instanceof ModelFault) throw invalidModelError(modelPath, cause.message);
    throw cause;
  }
}

const OPTIONAL_MODEL_MEMBERS = {
  about: 'string',
  isNondeterministic: 'boolean',
  seesProcess: 'boolean',
  seesOutput: 'boolean',
  equal: 'function',
  hash: 'function',
  describe: 'function',
  keyOf: 'function',
  isReadOnly: 'function',
  commutes: 'function',
} as const;
const REQUIRED_MODEL_MEMBERS = ['name', 'functions', 'initial', 'step'];

/** Returns why the export is not a valid model, or undefined if it is valid. */
function validateModelExport(exported: unknown): string | undefined {
  if (typeof exported !== 'object' || exported === null) {
    return exported === undefined
      ? 'the file exports neither "model" nor a default'
      : `the export is a ${typeof exported}, expected an object`;
  }
  const members = exported as Readonly<Record<string, unknown>>;
  const missing = REQUIRED_MODEL_MEMBERS.filter((name) => members[name] === undefined);
  if (missing.length > 0) return `the model lacks ${missing.join(', ')}`;
  const { name, functions, step } = members;
  if (typeof name !== 'string') return 'the member "name" must be a string';
  if (typeof step !== 'function') return 'the member "step" must be a function';
  const areNames = Array.isArray(functions) && functions.every((f) => typeof f === 'string');
  if (!areNames || functions.length === 0)
    return 'the member "functions" must be a non-empty array of strings';
  for (const [member, type] of Object.entries(OPTIONAL_MODEL_MEMBERS)) {
    const value = members[member];
    if (value !== undefined && typeof value !== type)
      return `the member "${member}" must be a ${type}`;
  }
  if (members['counter'] !== undefined && !isOwnCounter(members['counter']))
    return 'the member "counter" must have the functions "of" and "seenBy"';
  const known = [...REQUIRED_MODEL_MEMBERS, ...Object.keys(OPTIONAL_MODEL_MEMBERS), 'counter'];
  const unknown = Object.keys(members).find((member) => !known.includes(member));
  // Reject unknown members, because a misspelled optional member would be silently ignored.
  return unknown === undefined
    ? undefined
    : `unknown member ${unknown}; the members of a model are ${known.join(', ')}`;
}

function modelLoadError(modelPath: string, why: string, cause?: unknown): UserError {
  return usageError({
    code: 'GONG-E265',
    what: `cannot load the model ${modelPath}`,
    why,
    fix: 'pass a file that exports a model; see checker/README.md',
    cause,
  });
}

const EXPORT_FIXES = {
  model: 'export const model = { name, functions, initial, step }; see checker/README.md',
  workload: 'correct the workload; see docs/guides/services.md',
};

function invalidModelError(
  modelPath: string,
  why: string,
  kind: keyof typeof EXPORT_FIXES = 'model',
): UserError {
  return usageError({
    code: 'GONG-E266',
    what: `${modelPath} does not export a valid ${kind}`,
    why,
    fix: EXPORT_FIXES[kind],
  });
}
