import { EvaluationError, formatVariable, type Variable } from './values.ts';

/** The place of a `:name` in a statement. */
export interface VariableUse {
  readonly name: string;
  readonly offset: number;
  readonly slot: number;
  /** If false, the text `:name` stays while the variable is not set, as in pgbench. */
  readonly isRequired: boolean;
}

type Variables = readonly (Variable | undefined)[];

/** An SQL statement of a script, whose variables become text or parameters. */
export class Statement {
  /** The statement with `$1`, `$2` and so on for its variables. */
  readonly parameterized: string;
  readonly #start: string;
  readonly #uses: readonly (VariableUse & { readonly textAfter: string })[];

  constructor(text: string, uses: readonly VariableUse[]) {
    this.#start = text.slice(0, uses[0]?.offset);
    this.#uses = uses.map((use, index) => ({
      ...use,
      textAfter: text.slice(use.offset + 1 + use.name.length, uses[index + 1]?.offset),
    }));
    this.parameterized =
      this.#start + this.#uses.map(({ textAfter }, index) => `$${index + 1}${textAfter}`).join('');
  }

  /** Inserts the values without quoting, as pgbench does. @throws EvaluationError */
  interpolate(variables: Variables): string {
    let text = this.#start;
    for (const use of this.#uses) text += formatVariable(read(use, variables)) + use.textAfter;
    return text;
  }

  /** Returns the parameters of `parameterized`. @throws EvaluationError */
  bind(variables: Variables): (string | null)[] {
    return this.#uses.map((use) => {
      const variable = read(use, variables);
      return variable === null ? null : formatVariable(variable);
    });
  }
}

function read({ name, slot, isRequired }: VariableUse, variables: Variables): Variable {
  const variable = variables[slot];
  if (variable !== undefined) return variable;
  if (isRequired) throw new EvaluationError(`the variable ${name} is not set`);
  return `:${name}`;
}
