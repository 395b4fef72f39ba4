import { canonicalJson } from '../history/json.ts';
import { NULL_VALUE_ID, type Values } from '../history/values.ts';
import { isRead, MICRO_OP_NAMES } from './step-buffer.ts';

const STEP_CHARACTERS_MAX = 60;

/**
 * Compares the steps of a committed transaction with those of its invocation, which need not list
 * any. The completion may fill in the results of reads, and the values of writes that had none.
 *
 * @returns a description of the first difference between the values with these ids
 */
export function findStepMismatch(
  values: Values,
  input: number,
  output: number,
): string | undefined {
  if (input === output) return undefined;
  const [invoked = [], completed = []] = [values.elements(input), values.elements(output)];
  const nameOf = (step: number): unknown =>
    values.value(values.elements(step)?.[0] ?? NULL_VALUE_ID);
  const kindOf = (step: number): 'read' | 'write' | 'append' | undefined => {
    const name = nameOf(step);
    const verb = MICRO_OP_NAMES.indexOf(name as string);
    return verb < 0 ? undefined : isRead(verb) ? 'read' : name === 'append' ? name : 'write';
  };
  const isSame = (request: number, result: number): boolean => {
    const [before, after] = [values.elements(request), values.elements(result)];
    const kind = kindOf(result);
    if (kindOf(request) !== kind || before?.[1] !== after?.[1]) return false;
    if (before?.[3] !== undefined && before[3] !== after?.[3]) return false;
    const value = before?.[2] ?? NULL_VALUE_ID;
    return kind === 'read' || value === NULL_VALUE_ID || value === after?.[2];
  };
  for (let i = 0; i < Math.max(invoked.length, completed.length); i++) {
    const [request, result] = [invoked[i], completed[i]];
    if (request === result) continue;
    if (request !== undefined && result !== undefined && isSame(request, result)) continue;
    if (!Array.from(invoked).some((step) => kindOf(step) !== undefined)) return undefined;
    const format = (step: number | undefined): string =>
      step === undefined
        ? 'missing'
        : canonicalJson(values.value(step)).slice(0, STEP_CHARACTERS_MAX);
    return `step ${i + 1} is ${format(result)} in the completion, but ${format(request)} in the invocation`;
  }
  return undefined;
}
