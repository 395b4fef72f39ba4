import { parseAst } from 'vitest/node';

/** What is done to the code. */
export type Operator =
  | 'comparison turned'
  | 'condition never holds'
  | 'condition always holds'
  | 'constant shifted'
  | 'call dropped';

/** One small change of a source; `start` and `end` are offsets in its text. */
export interface Mutation {
  readonly operator: Operator;
  readonly start: number;
  readonly end: number;
  /** What stands there instead; undefined when a statement is left out. */
  readonly text: string | undefined;
}

/** A node of the syntax tree (ESTree, with types of TypeScript), as far as mutations look at it. */
interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [key: string]: unknown;
}

const TURNED: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
  '===': '!==',
  '!==': '===',
  '&&': '||',
  '||': '&&',
};

/** Code that runs each time, not once when its module is loaded: only that can be switched. */
const RUNS_LATER = /^(Arrow)?Function(Expression|Declaration)?$|^PropertyDefinition$/;
/** Of TypeScript's own nodes these hold code; the others are types. */
const HOLDS_CODE = new Set(['TSAsExpression', 'TSSatisfiesExpression', 'TSNonNullExpression']);

/**
 * Everything that may be changed in a source, in the order of its text, outer changes first. Assertions and what is thrown are
 * left alone: they say what must not happen, in words.
 */
export function findMutations(source: string): readonly Mutation[] {
  const found: Mutation[] = [];
  const add = (operator: Operator, { start, end }: SyntaxNode, text: string | undefined): void =>
    void found.push({ operator, start, end, text });

  const turn = (node: SyntaxNode): void => {
    const operator = String(node['operator']);
    const turned = TURNED[operator];
    if (turned === undefined) return;
    const at = source.indexOf(operator, child(node, 'left').end);
    const rest = source.slice(at + operator.length, node.end);
    add('comparison turned', node, source.slice(node.start, at) + turned + rest);
  };

  const visit = (node: SyntaxNode, runsLater: boolean): void => {
    if (isLeftAlone(node)) return;
    if (runsLater) {
      if (node.type === 'IfStatement') {
        const test = child(node, 'test');
        add('condition never holds', test, 'false');
        add('condition always holds', test, 'true');
      } else if (node.type === 'BinaryExpression' || node.type === 'LogicalExpression') {
        turn(node);
      } else if (node.type === 'Literal' && typeof node['value'] === 'number') {
        add('constant shifted', node, String(node['value'] + 1));
      } else if (node.type === 'ExpressionStatement' && isCall(child(node, 'expression'))) {
        add('call dropped', node, undefined);
      }
    }
    const isLater = runsLater || RUNS_LATER.test(node.type);
    for (const [key, value] of Object.entries(node)) {
      // The name of a property is no constant.
      if (key === 'key' && node['computed'] !== true) continue;
      for (const one of Array.isArray(value) ? value : [value])
        if (isNode(one)) visit(one, isLater);
    }
  };
  for (const statement of parseAst(source, { lang: 'ts' }).body) {
    if (isNode(statement)) visit(statement, false);
  }
  return found.toSorted((a, b) => a.start - b.start || b.end - a.end);
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value && 'start' in value;
}

function child(node: SyntaxNode, key: string): SyntaxNode {
  const found = node[key];
  if (!isNode(found)) throw new Error(`a ${node.type} without ${key}`);
  return found;
}

function isLeftAlone(node: SyntaxNode): boolean {
  if (node.type.startsWith('TS')) return !HOLDS_CODE.has(node.type);
  if (node.type === 'ThrowStatement') return true;
  if (node.type !== 'CallExpression') return false;
  const callee = child(node, 'callee');
  return callee.type === 'Identifier' && String(callee['name']).startsWith('assert');
}

/** A call whose result nobody takes: it is there for what it does. */
function isCall(expression: SyntaxNode): boolean {
  switch (expression.type) {
    case 'CallExpression':
      return !isLeftAlone(expression) && child(expression, 'callee').type !== 'Super';
    case 'ChainExpression':
      return isCall(child(expression, 'expression'));
    case 'AwaitExpression':
    case 'UnaryExpression':
      return isCall(child(expression, 'argument'));
    default:
      return false;
  }
}
