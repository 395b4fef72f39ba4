import { makeRandom } from '../../../../lib/prng.ts';
import { compileExpression } from '../expression.ts';
import { Double, EvaluationError, formatVariable, type Value } from '../values.ts';

/** Returns a function that evaluates the expression anew at each call. */
export function createEvaluator(
  text: string,
  variables: Readonly<Record<string, string>> = {},
  seed = 'expression',
): () => Value {
  const names = Object.keys(variables);
  const expression = compileExpression(text, (name) => names.indexOf(name));
  const scope = { variables: Object.values(variables), random: makeRandom(seed) };
  return () => expression(scope);
}

/** Returns the type and the value as pgbench's `debug` prints them, or `error`. */
export function describeResult(text: string, variables?: Readonly<Record<string, string>>): string {
  try {
    const value = createEvaluator(text, variables)();
    if (value === null) return 'null';
    const type =
      value instanceof Double ? 'double' : typeof value === 'boolean' ? 'boolean' : 'int';
    return `${type} ${formatVariable(value)}`;
  } catch (error) {
    if (error instanceof EvaluationError) return 'error';
    throw error;
  }
}
