import { childrenIn, readString, type SourceFile, type SyntaxNode, walkSource } from '../syntax.ts';
import { formatMarkdownTable } from '../testing/markdown.ts';

const ERROR_CODE = /GONG-E\d{3}/g;

/** Errors whose message is not a literal beside the code, or says too little without its values. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {};

/** Collects the messages of every error code that the product's sources mention. */
export function collectErrors(sources: readonly SourceFile[]): ReadonlyMap<string, string[]> {
  const messages = new Map(Object.entries(DESCRIPTIONS).map(([code, text]) => [code, [text]]));
  for (const { text } of sources.filter(({ isProduct }) => isProduct)) {
    const codes = text.match(ERROR_CODE) ?? [];
    for (const code of codes) messages.set(code, messages.get(code) ?? []);
    if (codes.length === 0) continue;
    walkSource(text, (node) => {
      const [code = '', message] = readError(node) ?? [];
      const list = messages.get(code);
      const isInformative = message !== undefined && /[a-z]{3}/.test(message);
      if (isInformative && !(code in DESCRIPTIONS) && list?.includes(message) === false) {
        list.push(message);
      }
      return true;
    });
  }
  return new Map([...messages].toSorted(([a], [b]) => a.localeCompare(b)));
}

/** Recognizes `{ code, what }` and `call(code, { what })`. */
function readError(node: SyntaxNode): readonly (string | undefined)[] | undefined {
  if (node.type === 'ObjectExpression') return [readField(node, 'code'), readField(node, 'what')];
  const [code, fields] = childrenIn(node, 'arguments');
  return fields && [readString(code), readField(fields, 'what')];
}

function readField(object: SyntaxNode, name: string): string | undefined {
  const property = childrenIn(object, 'properties').find(
    (one) => childrenIn(one, 'key')[0]?.['name'] === name,
  );
  return property && readString(childrenIn(property, 'value')[0]);
}

export function formatErrorsPage(errors: ReadonlyMap<string, readonly string[]>): string {
  const escape = (text: string): string => text.replaceAll(/[\\|*_<[]/g, '\\$&');
  const rows = Array.from(errors, ([code, list]) => [code, list.map(escape).join('<br>')]);
  return `# Error codes

Gong prints an error as a code and a message, followed by the reason (\`why\`) and the remedy (\`fix\`).
Codes are stable between versions; messages may change. A usage error exits with 64, an infrastructure
error with 75, and a bug in Gong with 70. This page is generated from the source. Words in
capitals and … stand for values.

${formatMarkdownTable([['Code', 'Message'], ...rows])}
`;
}
