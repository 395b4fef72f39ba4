/** Compiles an expression of `\set` or `\if` to a closure. */
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  type BinaryOperator,
  exclusiveOr,
  FUNCTIONS,
  type Operand,
  OPERATOR_LEVELS,
  subtract,
} from './functions.ts';
import {
  Double,
  EvaluationError,
  isTrue,
  parseValue,
  type Value,
  type Variable,
  wrapInteger,
} from './values.ts';

/** The state of one client. */
export interface Scope {
  /** Indexed by the slots that the compiler was given. */
  readonly variables: (Variable | undefined)[];
  readonly random: SeededRandomGenerator;
}

/** @throws EvaluationError */
export type Expression = (scope: Scope) => Value;

/** A construct that Gong refuses. The caller knows the file and the line. */
export class ScriptSyntaxError extends Error {}

/** The source of a regular expression. Every character outside ASCII counts as a letter. */
export const VARIABLE_NAME: string = String.raw`[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*`;

const TOKEN_PATTERN = new RegExp(
  String.raw`:${VARIABLE_NAME}|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|\w+|<[<=>]|>[>=]|!=|\S`,
  'gi',
);
const [OR, AND, NOT, IS, COMPARISON, BITWISE] = [1, 2, 3, 4, 5, 6];
const UNARY = COMPARISON + OPERATOR_LEVELS.length;
const OPERATORS = new Map(
  OPERATOR_LEVELS.flatMap((operators, index) =>
    Object.entries(operators).map(([name, apply]) => [name, { apply, level: COMPARISON + index }]),
  ),
);
const CONSTANTS = new Map(Object.entries({ null: null, true: true, false: false }));
/** Compiling and evaluating are recursive, so the size of an expression is limited. */
const TOKENS_MAX = 2000;

/**
 * @param findSlot - returns the index of a variable in `Scope.variables`
 * @throws ScriptSyntaxError
 */
export function compileExpression(text: string, findSlot: (name: string) => number): Expression {
  return new ExpressionCompiler(text, findSlot).compileAll();
}

class ExpressionCompiler {
  readonly #tokens: readonly string[];
  readonly #findSlot: (name: string) => number;
  #position = 0;

  constructor(text: string, findSlot: (name: string) => number) {
    this.#tokens = (text.match(TOKEN_PATTERN) ?? []).map((token) =>
      token.startsWith(':') ? token : token.toLowerCase(),
    );
    this.#findSlot = findSlot;
  }

  compileAll(): Expression {
    if (this.#tokens.length > TOKENS_MAX)
      throw new ScriptSyntaxError(`the expression has more than ${TOKENS_MAX} tokens`);
    const expression = this.#compile();
    if (this.#position < this.#tokens.length) throw this.#unexpected();
    return expression;
  }

  /** Precedence climbing: consumes the operators that bind more tightly than the level `above`. */
  #compile(above = 0): Expression {
    let left = this.#compileOperand();
    for (;;) {
      const operator = OPERATORS.get(this.#next);
      if (operator !== undefined && operator.level > above) {
        this.#position++;
        left = strict(operator.apply, left, this.#compile(operator.level));
        if (operator.level === COMPARISON && OPERATORS.get(this.#next)?.level === COMPARISON)
          throw this.#unexpected();
      } else if (above < OR && this.#accept('or')) left = lazy(true, left, this.#compile(OR));
      else if (above < AND && this.#accept('and')) left = lazy(false, left, this.#compile(AND));
      else if (above < IS && this.#accept('isnull')) left = identical(left, null, true);
      else if (above < IS && this.#accept('notnull')) left = identical(left, null, false);
      else if (above < IS && this.#accept('is')) {
        const isExpected = !this.#accept('not');
        const constant = CONSTANTS.get(this.#next);
        if (constant === undefined) throw this.#unexpected();
        this.#position++;
        left = identical(left, constant, isExpected);
      } else return left;
    }
  }

  #compileOperand(): Expression {
    if (this.#accept('+')) return this.#compile(UNARY);
    if (this.#accept('-')) {
      // The lowest integer has no positive counterpart.
      if (this.#accept(String(2n ** 63n))) return () => -(2n ** 63n);
      return strict(subtract, () => 0, this.#compile(UNARY));
    }
    if (this.#accept('~')) return strict(exclusiveOr, () => -1, this.#compile(BITWISE));
    if (this.#accept('not')) return negate(this.#compile(NOT));
    if (this.#accept('case')) return this.#compileCase();
    if (this.#accept('(')) {
      const inner = this.#compile();
      this.#expect(')');
      return inner;
    }
    const token = this.#next;
    if (!/^(?:\w|[:.].)/.test(token)) throw this.#unexpected();
    this.#position++;
    if (token.startsWith(':')) return this.#compileVariable(token.slice(1));
    const constant = /^[\d.]/.test(token) ? parseNumber(token) : CONSTANTS.get(token);
    return constant === undefined ? this.#compileCall(token) : () => constant;
  }

  #compileVariable(name: string): Expression {
    const slot = this.#findSlot(name);
    return ({ variables }) => {
      const variable = variables[slot];
      if (variable === undefined) throw new EvaluationError(`the variable ${name} is not set`);
      const value = typeof variable === 'string' ? parseValue(variable) : variable;
      if (value === undefined) throw new EvaluationError(`the variable ${name} is not a number`);
      return value;
    };
  }

  #compileCase(): Expression {
    const branches: { readonly condition: Expression; readonly result: Expression }[] = [];
    this.#expect('when');
    do {
      const condition = this.#compile();
      this.#expect('then');
      branches.push({ condition, result: this.#compile() });
    } while (this.#accept('when'));
    const otherwise = this.#accept('else') ? this.#compile() : () => null;
    this.#expect('end');
    return (scope) =>
      (branches.find(({ condition }) => isTrue(condition(scope)))?.result ?? otherwise)(scope);
  }

  #compileCall(name: string): Expression {
    const called = FUNCTIONS.get(name);
    if (called === undefined)
      throw new ScriptSyntaxError(
        this.#next === '(' ? `unknown function ${name}` : `unexpected ${name} in the expression`,
      );
    const parameters: Expression[] = [];
    this.#expect('(');
    while (!this.#accept(')')) {
      if (parameters.length > 0) this.#expect(',');
      parameters.push(this.#compile());
    }
    const { argumentsMin: min, argumentsMax: max, apply } = called;
    if (parameters.length < min || parameters.length > max)
      throw new ScriptSyntaxError(
        `the number of arguments of ${name} must be ${min === max ? min : `from ${min} to ${max}`}`,
      );
    if (called.isSeeded && parameters.length < max)
      parameters.push(this.#compileVariable('default_seed'));
    return (scope) => {
      const operands: Operand[] = [];
      for (const parameter of parameters) {
        const value = parameter(scope);
        if (value !== null) operands.push(value);
      }
      return operands.length < parameters.length ? null : apply(scope.random, ...operands);
    };
  }

  get #next(): string {
    return this.#tokens[this.#position] ?? '';
  }

  #accept(token: string): boolean {
    if (this.#next !== token) return false;
    this.#position++;
    return true;
  }

  #expect(token: string): void {
    if (!this.#accept(token)) throw this.#unexpected();
  }

  #unexpected(): ScriptSyntaxError {
    return new ScriptSyntaxError(
      this.#next === ''
        ? 'the expression is incomplete'
        : `unexpected ${this.#next} in the expression`,
    );
  }
}

function parseNumber(token: string): Value {
  if (/^\d+$/.test(token)) {
    if (BigInt(token) < 2n ** 63n) return wrapInteger(BigInt(token));
  } else if (Number.isFinite(Number(token))) return new Double(Number(token));
  throw new ScriptSyntaxError(`the number ${token} is out of range`);
}

function strict(apply: BinaryOperator, left: Expression, right: Expression): Expression {
  return (scope) => {
    const a = left(scope);
    const b = right(scope);
    return a === null || b === null ? null : apply(a, b);
  };
}

/** AND or OR. Unlike in SQL, the result is NULL whenever the left operand is NULL. */
function lazy(decisive: boolean, left: Expression, right: Expression): Expression {
  return (scope) => {
    const a = left(scope);
    if (a === null) return null;
    if (isTrue(a) === decisive) return decisive;
    const b = right(scope);
    return b === null ? null : isTrue(b);
  };
}

function negate(operand: Expression): Expression {
  return (scope) => {
    const value = operand(scope);
    return value === null ? null : !isTrue(value);
  };
}

function identical(operand: Expression, constant: Value, isExpected: boolean): Expression {
  return (scope) => (operand(scope) === constant) === isExpected;
}
