/** The operators and functions of pgbench that return NULL if an argument is NULL. */
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  type Distribution,
  drawInteger,
  exponential,
  gaussian,
  uniform,
  zipfian,
} from './distributions.ts';
import { hashFnv1a, hashMurmur2, permute } from './hashes.ts';
import {
  checkInteger,
  Double,
  EvaluationError,
  type Integer,
  toDouble,
  toInteger,
  type Value,
  wrapInteger,
} from './values.ts';

export type Operand = NonNullable<Value>;
export type BinaryOperator = (left: Operand, right: Operand) => Operand;

export interface BuiltInFunction {
  readonly argumentsMin: number;
  readonly argumentsMax: number;
  /** Whether the last argument is optional, and defaults to `:default_seed`. */
  readonly isSeeded: boolean;
  readonly apply: (random: SeededRandomGenerator, ...operands: Operand[]) => Operand;
}

const ARGUMENTS_MAX = 16;

/** The result is a double if an operand is one. Integers use `onBigInts` only beyond 53 bits. */
function arithmetic(
  onDoubles: (a: number, b: number) => number,
  onBigInts: (a: bigint, b: bigint) => bigint,
  onSafeIntegers = onDoubles,
): BinaryOperator {
  return (left, right) => {
    if (typeof left === 'number' && typeof right === 'number') {
      const result = onSafeIntegers(left, right);
      if (Number.isSafeInteger(result)) return result + 0;
    }
    return left instanceof Double || right instanceof Double
      ? new Double(onDoubles(toDouble(left), toDouble(right)))
      : checkInteger(onBigInts(BigInt(toInteger(left)), BigInt(toInteger(right))));
  };
}

function comparison(compare: (a: Integer, b: Integer) => boolean): BinaryOperator {
  return (left, right) =>
    left instanceof Double || right instanceof Double
      ? compare(toDouble(left), toDouble(right))
      : compare(toInteger(left), toInteger(right));
}

function bitwise(combine: (a: bigint, b: bigint) => bigint): BinaryOperator {
  return (left, right) => wrapInteger(combine(BigInt(toInteger(left)), BigInt(toInteger(right))));
}

function checkDivisor(divisor: bigint): bigint {
  if (divisor === 0n) throw new EvaluationError('division by zero');
  return divisor;
}

const modulo: BinaryOperator = (left, right) => {
  const [a, b] = [toInteger(left), toInteger(right)];
  return typeof a === 'number' && typeof b === 'number' && b !== 0
    ? (a % b) + 0
    : wrapInteger(BigInt(a) % checkDivisor(BigInt(b)));
};

export const subtract: BinaryOperator = arithmetic(
  (a, b) => a - b,
  (a, b) => a - b,
);
export const exclusiveOr: BinaryOperator = bitwise((a, b) => a ^ b);

/** Each level binds more tightly than the one before it. */
export const OPERATOR_LEVELS: readonly Readonly<Record<string, BinaryOperator>>[] = [
  {
    '=': comparison((a, b) => a === b),
    '<>': comparison((a, b) => a !== b),
    '!=': comparison((a, b) => a !== b),
    '<': comparison((a, b) => a < b),
    '<=': comparison((a, b) => a <= b),
    '>': comparison((a, b) => a > b),
    '>=': comparison((a, b) => a >= b),
  },
  // pgbench's manual lists these one by one, but the program gives them the same precedence.
  {
    '|': bitwise((a, b) => a | b),
    '#': exclusiveOr,
    '&': bitwise((a, b) => a & b),
    '<<': bitwise((a, b) => a << (b & 63n)),
    '>>': bitwise((a, b) => a >> (b & 63n)),
  },
  {
    '+': arithmetic(
      (a, b) => a + b,
      (a, b) => a + b,
    ),
    '-': subtract,
  },
  {
    '*': arithmetic(
      (a, b) => a * b,
      (a, b) => a * b,
    ),
    '/': arithmetic(
      (a, b) => a / b,
      (a, b) => a / checkDivisor(b),
      (a, b) => (a - (a % b)) / b,
    ),
    '%': modulo,
  },
];

function fixed(count: number, apply: BuiltInFunction['apply']): BuiltInFunction {
  return { argumentsMin: count, argumentsMax: count, isSeeded: false, apply };
}

function ofDouble(apply: (value: number) => number): BuiltInFunction {
  return fixed(1, (_, value) => new Double(apply(toDouble(value))));
}

function seeded(count: number, apply: (...integers: Integer[]) => Integer): BuiltInFunction {
  return {
    argumentsMin: count - 1,
    argumentsMax: count,
    isSeeded: true,
    apply: (_, ...operands) => apply(...operands.map(toInteger)),
  };
}

function extreme(keepsFirst: (a: Integer, b: Integer) => boolean): BuiltInFunction {
  const pick = <T extends Integer>(all: T[]): T => all.reduce((a, b) => (keepsFirst(a, b) ? a : b));
  return {
    argumentsMin: 1,
    argumentsMax: ARGUMENTS_MAX,
    isSeeded: false,
    apply: (_, ...operands) =>
      operands.some((one) => one instanceof Double)
        ? new Double(pick(operands.map(toDouble)))
        : pick(operands.map(toInteger)),
  };
}

function skewed(distribution: Distribution): BuiltInFunction {
  return fixed(3, (random, min, max, parameter) =>
    drawInteger(random, toInteger(min), toInteger(max), distribution, toDouble(parameter)),
  );
}

function absolute(value: Operand): Operand {
  if (value instanceof Double) return new Double(Math.abs(value.value));
  const integer = toInteger(value);
  if (typeof integer === 'number') return Math.abs(integer);
  return wrapInteger(integer < 0n ? -integer : integer);
}

const power = fixed(2, (_, left, right) => {
  const [base, exponent] = [toDouble(left), toDouble(right)];
  // C defines these cases as 1, and JavaScript as NaN.
  const isOne = base === 1 || (base === -1 && Math.abs(exponent) === Infinity);
  return new Double(isOne ? 1 : base ** exponent);
});

export const FUNCTIONS: ReadonlyMap<string, BuiltInFunction> = new Map(
  Object.entries({
    abs: fixed(1, (_, value) => absolute(value)),
    // pgbench also prints the value, which a load generator has no terminal for.
    debug: fixed(1, (_, value) => value),
    double: ofDouble((value) => value),
    exp: ofDouble(Math.exp),
    greatest: extreme((a, b) => a > b),
    hash: seeded(2, hashMurmur2),
    hash_fnv1a: seeded(2, hashFnv1a),
    hash_murmur2: seeded(2, hashMurmur2),
    int: fixed(1, (_, value) => toInteger(value)),
    least: extreme((a, b) => a < b),
    ln: ofDouble(Math.log),
    mod: fixed(2, (_, left, right) => modulo(left, right)),
    permute: seeded(3, permute),
    pi: fixed(0, () => new Double(Math.PI)),
    pow: power,
    power,
    random: fixed(2, (random, min, max) =>
      drawInteger(random, toInteger(min), toInteger(max), uniform, 0),
    ),
    random_exponential: skewed(exponential),
    random_gaussian: skewed(gaussian),
    random_zipfian: skewed(zipfian),
    sqrt: ofDouble(Math.sqrt),
  }),
);
