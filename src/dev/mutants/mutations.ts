import { parseAst } from 'vitest/node';
import { isSyntaxNode, type SyntaxNode } from '../syntax.ts';

export type MutationOperator =
  | 'comparison turned'
  | 'condition never holds'
  | 'condition always holds'
  | 'constant shifted'
  | 'call dropped';

/** One small change to a source file. `start` and `end` are offsets in its text. */
export interface Mutation {
  readonly operator: MutationOperator;
  readonly start: number;
  readonly end: number;
  /** The replacement code; undefined if a statement is removed. */
  readonly text: string | undefined;
}

const SWAPPED_OPERATORS: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
  '===': '!==',
  '!==': '===',
  '&&': '||',
  '||': '&&',
};

/** Only code inside these nodes runs after module loading, so only that code can be switched. */
const FUNCTION_OR_FIELD_PATTERN =
  /^(Arrow)?Function(Expression|Declaration)?$|^PropertyDefinition$/;
/** These TypeScript nodes contain runtime code; all others are types. */
const RUNTIME_TS_NODE_TYPES = new Set([
  'TSAsExpression',
  'TSSatisfiesExpression',
  'TSNonNullExpression',
]);

/**
 * Lists the possible mutations in source order, outer ones first. Assertions and `throw` statements
 * are not mutated.
 */
export function findMutations(source: string): readonly Mutation[] {
  const found: Mutation[] = [];
  const add = (
    operator: MutationOperator,
    { start, end }: SyntaxNode,
    text: string | undefined,
  ): void => void found.push({ operator, start, end, text });

  const turn = (node: SyntaxNode): void => {
    const operator = String(node['operator']);
    const turned = SWAPPED_OPERATORS[operator];
    if (turned === undefined) return;
    const at = source.indexOf(operator, requireChildNode(node, 'left').end);
    const rest = source.slice(at + operator.length, node.end);
    add('comparison turned', node, source.slice(node.start, at) + turned + rest);
  };

  const visit = (node: SyntaxNode, runsLater: boolean): void => {
    if (isExemptFromMutation(node)) return;
    if (runsLater) {
      if (node.type === 'IfStatement') {
        const test = requireChildNode(node, 'test');
        add('condition never holds', test, 'false');
        add('condition always holds', test, 'true');
      } else if (node.type === 'BinaryExpression' || node.type === 'LogicalExpression') {
        turn(node);
      } else if (node.type === 'Literal' && typeof node['value'] === 'number') {
        add('constant shifted', node, String(node['value'] + 1));
      } else if (
        node.type === 'ExpressionStatement' &&
        isSideEffectCall(requireChildNode(node, 'expression'))
      ) {
        add('call dropped', node, undefined);
      }
    }
    const isLater = runsLater || FUNCTION_OR_FIELD_PATTERN.test(node.type);
    for (const [key, value] of Object.entries(node)) {
      // A numeric property name is not a constant.
      if (key === 'key' && node['computed'] !== true) continue;
      for (const one of Array.isArray(value) ? value : [value])
        if (isSyntaxNode(one)) visit(one, isLater);
    }
  };
  for (const statement of parseAst(source, { lang: 'ts' }).body) {
    if (isSyntaxNode(statement)) visit(statement, false);
  }
  return found.toSorted((a, b) => a.start - b.start || b.end - a.end);
}

function requireChildNode(node: SyntaxNode, key: string): SyntaxNode {
  const found = node[key];
  if (!isSyntaxNode(found)) throw new Error(`a ${node.type} without ${key}`);
  return found;
}

function isExemptFromMutation(node: SyntaxNode): boolean {
  if (node.type.startsWith('TS')) return !RUNTIME_TS_NODE_TYPES.has(node.type);
  if (node.type === 'ThrowStatement') return true;
  if (node.type !== 'CallExpression') return false;
  const callee = requireChildNode(node, 'callee');
  return callee.type === 'Identifier' && String(callee['name']).startsWith('assert');
}

function isSideEffectCall(expression: SyntaxNode): boolean {
  switch (expression.type) {
    case 'CallExpression':
      return (
        !isExemptFromMutation(expression) && requireChildNode(expression, 'callee').type !== 'Super'
      );
    case 'ChainExpression':
      return isSideEffectCall(requireChildNode(expression, 'expression'));
    case 'AwaitExpression':
    case 'UnaryExpression':
      return isSideEffectCall(requireChildNode(expression, 'argument'));
    default:
      return false;
  }
}
