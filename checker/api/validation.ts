import { unlikeOperations } from '../check.ts';
import { WRITE_FUNCTIONS } from '../format/functions.ts';
import type { Operation } from '../history/history.ts';
import { findNonJson } from '../history/non-json.ts';
import { Table } from '../history/table.ts';
import { MODELS } from '../models/index.ts';
import { kv } from '../models/kv.ts';
import type { Model } from '../models/model.ts';
import { casRegister, parseCasArguments, register } from '../models/register.ts';

/** @throws TypeError that names the first operation that the model cannot check */
export function requireValidHistory(
  history: Table | readonly Operation[],
  model: Model | undefined,
): void {
  if (typeof model?.malformed !== 'function')
    throw new TypeError(
      `expected a model from modelOf, or from MODELS (${[...MODELS.keys()].join(', ')})`,
    );
  const operations =
    history instanceof Table ? (history.source ?? unlikeOperations(history.columns)) : history;
  if (!(history instanceof Table || Array.isArray(history)))
    throw new TypeError('expected an array of operations, as in pair(events).history.operations');
  for (const operation of operations) {
    if (operation.outcome !== 'ok' && operation.outcome !== 'info')
      throw new TypeError(
        'expected operations with the outcome ok or info; convert events with pair',
      );
    const problem = describeProblem(operation, model);
    if (problem !== undefined)
      throw new TypeError(
        `operation ${operation.id} (${operation.f} by process ${operation.process}): ${problem}`,
      );
  }
}

/** Failed operations never affect the verdict, so the invalid ones are only left out. */
export function selectValid(
  failed: readonly Operation[] | undefined,
  model: Model,
): readonly Operation[] | undefined {
  return failed?.filter((operation) => describeProblem(operation, model) === undefined);
}

function describeProblem(operation: Operation, model: Model): string | undefined {
  return (
    describeInvalidField(operation, model) ??
    (isRegisterUpdate(operation, model) ? undefined : model.malformed(operation))
  );
}

/** The register models check these correctly, even a write of null, or a CAS in `register`. */
function isRegisterUpdate({ f, input, applied }: Operation, model: Model): boolean {
  if (model !== register && model !== casRegister && model !== kv) return false;
  if (f === 'cas') return parseCasArguments(input) !== undefined;
  return f === (model === kv ? 'put' : 'write') && applied;
}

/** Describes a field that would be compared wrongly. */
export function describeInvalidField(
  { f, key, input, output, applied }: Operation,
  model: Model,
): string | undefined {
  if (typeof key === 'object' && key !== null) return 'the key is an object, expected a string';
  if (typeof applied !== 'boolean' && typeof applied !== 'number')
    return `applied has the type ${typeof applied}, expected true or false`;
  const inInput = findNonJson(input);
  if (inInput !== undefined)
    return `the argument contains ${inInput}, expected JSON (null for no value)`;
  const isBuiltIn = MODELS.get(model.name) === model;
  if (
    isBuiltIn &&
    f === 'cas' &&
    applied &&
    output === false &&
    !(Array.isArray(input) && input.includes(false))
  )
    return 'the result is false, expected applied: false for a comparison that failed';
  const inOutput = findNonJson(output);
  if (inOutput === undefined) return undefined;
  const isIgnored = isBuiltIn && WRITE_FUNCTIONS.includes(f);
  return isIgnored ? undefined : `the result contains ${inOutput}, expected JSON`;
}
