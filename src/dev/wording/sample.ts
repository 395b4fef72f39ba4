// Draws comments, test names, identifiers and messages for a readability review:
// npm run wording-sample -- SEED
import { makeRandom } from '../../lib/prng.ts';
import {
  listChildNodes,
  readSources,
  renderStringExpression,
  type SyntaxNode,
  walkSource,
} from '../syntax.ts';

const SAMPLE_SIZE = 60;
const COMMENT_PATTERN = /^ *\/\*\*[\s\S]*?\*\/|(?:^ *\/\/ (?!oxlint|prettier).*\n)+/gm;
const DECLARATION_TYPE_PATTERN =
  /^(Function|Class|TSInterface|TSTypeAlias)Declaration$|^MethodDefinition$|^TSMethodSignature$/;
/** A message is a product string with at least four words in a row. */
const MESSAGE_STRING_PATTERN = /(?:[a-z][a-z',:;]* [A-Z_ …]*){3}[a-z]/;

const items = { comments: [], 'test names': [], identifiers: [], messages: [] } as Record<
  'comments' | 'test names' | 'identifiers' | 'messages',
  string[]
>;

for (const { file, text, isProduct } of readSources()) {
  const add = (list: string[], item: string): void =>
    void list.push(`${file}: ${item.replaceAll(/\s+/g, ' ').trim()}`);
  for (const [comment] of text.matchAll(COMMENT_PATTERN)) {
    add(items.comments, comment.replaceAll(/^ *(\/\*\*|\*(?!\/)|\/\/)|\*\/$/gm, ''));
  }
  const suites: SyntaxNode[] = [];
  let owner = '';
  walkSource(text, (node) => {
    const source = text.slice(node.start, node.start + 20);
    if (node.type === 'CallExpression' && readTestTitle(node) !== undefined) {
      if (/^describe\b/.test(source)) suites.push(node);
      const titles = [...suites.filter(({ end }) => end >= node.end), node].map(readTestTitle);
      if (/^test\b/.test(source)) add(items['test names'], titles.join(' > '));
    }
    if (!file.endsWith('.test.ts')) {
      const name = readDeclaredName(node);
      if (/^(Class|TSInterface|TSTypeAlias)[DE]/.test(node.type)) owner = name ? `${name}.` : '';
      // A method is named together with its class or interface.
      const prefix = node.type.includes('Method') ? owner : '';
      if (name !== undefined) add(items.identifiers, prefix + name);
    }
    const string = renderStringExpression(node);
    if (isProduct && string !== undefined && MESSAGE_STRING_PATTERN.test(string))
      add(items.messages, string);
    return string === undefined;
  });
}

const random = makeRandom(process.argv[2] ?? '1');
for (const [kind, all] of Object.entries(items)) {
  const sample = random.fork(kind).shuffle(all).slice(0, SAMPLE_SIZE);
  const lines = sample.map((item, i) => `${i + 1}. ${item}`);
  process.stdout.write(`## ${SAMPLE_SIZE} of ${all.length} ${kind}\n\n${lines.join('\n')}\n\n`);
}

function readTestTitle(call: SyntaxNode): string | undefined {
  const [title, body] = listChildNodes(call, 'arguments');
  return body === undefined ? undefined : renderStringExpression(title);
}

/** Returns the name of a function, type, class, method or constant in capitals. */
function readDeclaredName(node: SyntaxNode): string | undefined {
  const [id] = [...listChildNodes(node, 'id'), ...listChildNodes(node, 'key')];
  const name = id?.['name'];
  if (typeof name !== 'string' || name === 'constructor') return undefined;
  const isConstant = node.type === 'VariableDeclarator' && /^[A-Z][A-Z_\d]+$/.test(name);
  return isConstant || DECLARATION_TYPE_PATTERN.test(node.type) ? name : undefined;
}
