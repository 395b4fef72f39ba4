import { expect, test } from 'vitest';
import { nemeses } from '../../nemesis/index.ts';
import { ANOMALY_KINDS } from '../contracts/anomaly.ts';
import { listChildNodes, readSources, type SyntaxNode, walkSource } from './syntax.ts';

const KINDS = [...nemeses.keys()].filter((kind) => !ANOMALY_KINDS.some((one) => one === kind));
/** Matches the source of a string or regular expression that starts with the name of a fault. */
const FAULT_NAME = new RegExp(`^(?:'|/\\^\\(?(?:\\?:)?)(?:${KINDS.join('|')})(?:['(|$/]|:\\S)`);
/** Capabilities, requests and budgets share words with faults, so the tested value decides. */
const FAULT_VARIABLE = /(?:kind|spec|word|fault|name|nemes[ie])s?$/i;
/** These lists select faults, as `--nemesis` does, or hold capabilities. */
const SELECTION = /survive|unsupported|capabilit/i;
/** The faults themselves, the simulator's own fault families, and the text of a sample suite. */
const EXEMPT_FILE = /^(?:nemesis|src\/sim\/search\/swarm)\/|^src\/experiments\/init\/suite\.ts$/;

/** Returns the comparisons with a fault name, and the lists of fault names, in a source text. */
function findFaultNameTests(text: string): readonly string[] {
  const found: string[] = [];
  const parents = new Map<SyntaxNode, SyntaxNode | undefined>();
  const source = (node: SyntaxNode): string => text.slice(node.start, node.end);
  const isName = (node: SyntaxNode): boolean => FAULT_NAME.test(source(node));
  const isVariable = (node: SyntaxNode): boolean => FAULT_VARIABLE.test(source(node));
  const follow = (node: SyntaxNode, field: string, next: string): readonly SyntaxNode[] =>
    listChildNodes(node, field).flatMap((child) => listChildNodes(child, next));
  const isInSelection = (node: SyntaxNode | undefined): boolean =>
    node !== undefined &&
    (['id', 'key', 'typeArguments'].some((field) =>
      listChildNodes(node, field).some((name) => SELECTION.test(source(name))),
    ) ||
      isInSelection(parents.get(node)));
  walkSource(text, (node, parent) => {
    parents.set(node, parent);
    const operands = [
      ...(node.type === 'BinaryExpression' ? ['left', 'right'] : ['discriminant']).flatMap(
        (field) => listChildNodes(node, field),
      ),
      ...follow(node, 'cases', 'test'),
      ...follow(node, 'callee', 'object').flatMap((object) => [
        object,
        ...listChildNodes(node, 'arguments'),
      ]),
    ];
    const elements = listChildNodes(node, 'elements');
    const isList = elements.length > 0 && elements.every(isName) && !isInSelection(node);
    if (isList || (operands.some(isName) && operands.some(isVariable))) found.push(source(node));
    return true;
  });
  return found;
}

test('product code decides by the effects of a fault, not by its name', () => {
  const mention = new RegExp(`['^(:](?:${KINDS.join('|')})\\b`);
  const found = readSources()
    .filter(
      ({ file, text, isProduct }) => isProduct && !EXEMPT_FILE.test(file) && mention.test(text),
    )
    .flatMap(({ file, text }) => findFaultNameTests(text).map((code) => `${file}: ${code}`));
  expect(found).toEqual([]);
});

test.each([
  ["fault.kind !== 'pause'", 1],
  ["switch (kind) { case 'wipe': }", 1],
  ["const CRASHES = new Set(['kill', 'power'])", 1],
  ["const weakness = { faults: ['kill:all'] }", 1],
  ["faults.includes('rolling:kill')", 1],
  ["nemeses.get('partition')", 1],
  ['/^reset(:|$)/.test(word)', 1],
  ["nemesis.requires === 'membership'", 0],
  ["const target = { survives: ['kill', 'pause'] }", 0],
])('the number of tests for a fault name in %s is %i', (code, count) => {
  expect(findFaultNameTests(code)).toHaveLength(count);
});
