/** Loads and checks a file such as `--workload ./seats.ts`. */
import { createContext, Script } from 'node:vm';
import {
  checkModel,
  type Model,
  type ModelProblem,
  type Operation,
  type OwnModel,
} from '../../../checker/index.ts';
import { copyAsJson, toStrictModel } from '../../../checker/internal.ts';
import {
  buildCustomWorkload,
  type CustomWorkloadSpec,
  drawSampleOperations,
  WEIGHT_BOUNDS,
} from '../../../workloads/custom.ts';
import {
  exploreCustomModel,
  type ModelTraits,
  readBuiltInTraits,
} from '../../../workloads/model-traits.ts';
import { evaluateInvariant } from '../../../workloads/invariants.ts';
import type { InvariantRules } from '../../analysis/invariants/judge.ts';
import { readInvariantRules } from '../../analysis/invariants/rules.ts';
import { toWorkloadModel } from '../../analysis/judge/model-file.ts';
import type { InvariantContext, WorkloadDefinition } from '../../contracts/custom-workload.ts';
import type { Workload } from '../../contracts/workload.ts';
import { usageError } from '../../lib/failure-message.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatError, formatValue } from '../../targets/file/error-text.ts';
import { loadUserExport } from '../../targets/file/load.ts';
import type { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { isRecord } from '../../targets/responses.ts';

const MEMBERS = ['model', 'operations', 'weights', 'finalRead', 'invariants'];
const CHECK_TIMEOUT_MS = 10_000;
const GUIDE = 'see docs/guides/custom-workloads.md';

export interface LoadedWorkload {
  readonly workload: Workload;
  readonly code: UserCodeBoundary;
  /** True if the file has neither a model nor invariants. */
  readonly isUnchecked: boolean;
}

/**
 * @param needsCheck - false for a benchmark
 * @throws UserError (`usage`): the errors of `loadUserExport`, GONG-E780 for an invalid definition or
 *   model, GONG-E781 if the file's code throws or hangs
 */
export async function loadWorkloadFile(
  file: string,
  scope?: string,
  needsCheck = true,
): Promise<LoadedWorkload> {
  const { exported, code } = await loadUserExport(file, 'workload', scope);
  const problem = findDefinitionProblem(exported);
  if (problem !== undefined) throw invalidWorkloadError(file, problem);
  const definition = exported as WorkloadDefinition;
  const isUnchecked =
    definition.model === undefined && Object.keys(definition.invariants ?? {}).length === 0;
  if (isUnchecked && needsCheck)
    throw invalidWorkloadError(
      file,
      'the workload lacks a model and invariants, which only the load of a benchmark may: that of gong bench, or of a comparison with --connections',
    );
  const rules = readInvariantRules(file, definition);
  if (typeof rules === 'string') throw invalidWorkloadError(file, rules);
  const check = (): Workload => code.run(() => buildCheckedWorkload(definition, rules, code));
  try {
    const options = { timeout: CHECK_TIMEOUT_MS };
    return {
      workload: new Script('check()').runInNewContext({ check }, options),
      code,
      isUnchecked,
    };
  } catch (error) {
    if (error instanceof UserError) throw error;
    const isLate = isRecord(error) && error['code'] === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    const why = isLate
      ? `the sample operations did not finish within ${CHECK_TIMEOUT_MS / 1000} s; look for an endless loop`
      : withErrorLocation(formatError(error), error, file);
    throw codeError(file, 'the model failed on a sample operation', why, error);
  }
}

function findDefinitionProblem(exported: unknown): string | undefined {
  if (!isRecord(exported)) return 'the export must be the result of defineWorkload({ … })';
  const unknown = Object.keys(exported).find((name) => !MEMBERS.includes(name));
  if (unknown !== undefined)
    return `unknown member ${unknown}; the members of a workload are ${MEMBERS.join(', ')}`;
  const { operations, weights = {} } = exported;
  const entries = isRecord(operations) ? Object.entries(operations) : [];
  if (entries.length === 0 || entries.some(([, draw]) => typeof draw !== 'function'))
    return 'operations must be an object of functions, such as { list: () => null }';
  if (!isRecord(weights)) return 'weights must be an object of numbers, such as { list: 3 }';
  const names: readonly unknown[] = entries.map(([f]) => f);
  const stranger = Object.keys(weights).find((f) => !names.includes(f));
  if (stranger !== undefined)
    return `weights names ${formatValue(stranger)}, but the operations are ${names.join(', ')}`;
  const { min, max } = WEIGHT_BOUNDS;
  const isWeight = (value: unknown): boolean =>
    typeof value === 'number' && (value === 0 || (value >= min && value <= max));
  return Object.values(weights).every(isWeight)
    ? undefined
    : `each weight must be 0, or a number from ${min} to ${max}`;
}

function buildCheckedWorkload(
  definition: WorkloadDefinition,
  rules: InvariantRules,
  code: UserCodeBoundary,
): Workload {
  const [{ file }, { operations, weights, model }, { finalRead }] = [code, definition, rules];
  const weightOf = new Map(Object.entries(weights ?? {}));
  const load = Object.keys(operations).map((f) => [f, weightOf.get(f) ?? 1] as const);
  const spec: CustomWorkloadSpec = {
    name: file,
    model: model === undefined ? undefined : toWorkloadModel(file, model),
    weights: new Map(load.filter(([, weight]) => weight > 0)),
    finalRead,
    invariants:
      rules.invariants.size === 0
        ? undefined
        : {
            withinNs: rules.withinNs,
            waitNs: rules.waitNs,
            isSettled: createSettlementTest(rules, code),
          },
    drawInput(f, context) {
      const input = callOperation(code, f, () => operations[f]?.(context) ?? null);
      const { value, nonJson } = copyAsJson(input);
      if (nonJson === undefined) return value;
      const why = `the result contains ${nonJson}, but an input must be JSON`;
      throw codeError(file, `operations.${f} returned an invalid input`, why);
    },
  };
  const samples = drawSampleOperations(spec);
  const others = [...spec.weights.keys()].filter((f) => f !== finalRead);
  if (others.length === 0)
    throw invalidWorkloadError(file, 'the load needs an operation other than finalRead');
  if (spec.model === undefined || model === undefined) {
    const resultFunctions = finalRead === undefined ? [] : [finalRead];
    const assumed = { mutations: new Set(others), firstWrite: undefined, observesState: true };
    return buildCustomWorkload(spec, { ...assumed, resultFunctions });
  }
  requireWellFormed(file, spec.model, samples);
  const found =
    typeof model === 'string'
      ? readBuiltInTraits(spec.model, samples)
      : exploreCheckedModel(file, model, samples);
  const isInvariant =
    typeof model !== 'string' && found.mutations.size === 0 && found.observesState;
  const traits = isInvariant
    ? { ...found, mutations: guessMutations(spec.model, finalRead, samples, found) }
    : found;
  if (traits.mutations.size === 0)
    throw invalidWorkloadError(
      file,
      'no operation changes the state, so a run would prove nothing',
    );
  if (traits.observesState || spec.invariants !== undefined)
    return buildCustomWorkload(spec, traits);
  throw invalidWorkloadError(
    file,
    'no result depends on the state, so a run would prove nothing; add a read, whose output is the state',
  );
}

/** An invariant that hangs ends the repetition of the final reads. One that throws may only lack late data. */
function createSettlementTest(
  { invariants }: InvariantRules,
  code: UserCodeBoundary,
): (context: InvariantContext) => boolean {
  const [script, sandbox] = [new Script('test()'), createContext({})];
  let hasMistake = false;
  return (context) => {
    sandbox['test'] = () =>
      code.run(() => invariants.values().every((one) => !evaluateInvariant(one, context)));
    try {
      return hasMistake || script.runInContext(sandbox, { timeout: CHECK_TIMEOUT_MS }) === true;
    } catch (error) {
      return (hasMistake = isRecord(error) && error['code'] === 'ERR_SCRIPT_EXECUTION_TIMEOUT');
    }
  };
}

/**
 * A model that only states an invariant keeps one state. Its mutations are the functions whose
 * results it ignores, or else all functions that are not known to be reads.
 */
function guessMutations(
  model: Model,
  finalRead: string | undefined,
  samples: readonly Operation[],
  { resultFunctions = [] }: ModelTraits,
): ReadonlySet<string> {
  const others = samples.filter((one) => one.f !== finalRead && !model.isReadOnly(one));
  const unchecked = others.filter(({ f }) => !resultFunctions.includes(f));
  const knowsReads = others.length < samples.length;
  return new Set((unchecked.length === 0 && knowsReads ? others : unchecked).map(({ f }) => f));
}

function callOperation(code: UserCodeBoundary, f: string, draw: () => unknown): unknown {
  try {
    return code.run(draw);
  } catch (error) {
    const why = withErrorLocation(formatError(error), error, code.file);
    throw codeError(code.file, `operations.${f} threw an error`, why, error);
  }
}

function requireWellFormed(file: string, model: Model, samples: readonly Operation[]): void {
  const foreign = samples.find(({ f }) => !model.functions.includes(f));
  const problem =
    foreign === undefined
      ? samples.map((one) => model.malformed(one)).find((one) => one !== undefined)
      : `the workload has ${foreign.f}, but the functions of the model are ${model.functions.join(', ')}`;
  if (problem !== undefined) throw invalidWorkloadError(file, problem);
}

function exploreCheckedModel(
  file: string,
  own: OwnModel<unknown>,
  samples: readonly Operation[],
): ModelTraits {
  const calls = samples.map(({ f, input, process }) => ({
    f,
    input,
    process: own.seesProcess === true ? process : undefined,
  }));
  const copies = calls.map(({ f, input, process }) => ({
    f,
    input: structuredClone(input),
    ...(process !== undefined && { process }),
  }));
  // A workload may use only some functions of its model.
  const problems = checkModel(own, copies).filter(({ law }) => law !== 'functions');
  const isThrown = ({ law, message }: ModelProblem): boolean =>
    law === 'step' && / throws/.test(message);
  const explore = (): ModelTraits => exploreCustomModel(toStrictModel(own), calls);
  // The exploration repeats an exception with its stack trace.
  if (problems.length > 0 && problems.every(isThrown)) explore();
  if (problems[0] === undefined) return explore();
  throw invalidWorkloadError(file, `in the model, ${problems[0].message}`);
}

function invalidWorkloadError(file: string, why: string): UserError {
  const what = `${file} does not export a valid workload`;
  return usageError({ code: 'GONG-E780', what, why, fix: `correct the file; ${GUIDE}` });
}

function codeError(file: string, what: string, why: string, cause?: unknown): UserError {
  const fix = `correct the function; ${GUIDE}`;
  return usageError({ code: 'GONG-E781', what: `${file}: ${what}`, why, fix, cause });
}
