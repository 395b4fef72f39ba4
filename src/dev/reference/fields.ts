import { assert, defined } from '../../lib/assert.ts';
import { listChildNodes, type SyntaxNode, walkSource } from '../syntax.ts';

export interface DocumentedField {
  readonly name: string;
  /** The name with its type or parameters, on one line and without `readonly`. */
  readonly signature: string;
  /** The TSDoc comment. Each paragraph, list item and tag is one line. */
  readonly about: string;
}

const nameOf = (node: SyntaxNode, field: string): string =>
  String(listChildNodes(node, field)[0]?.['name']);

/**
 * Lists the fields of an interface or a type alias in a source text, followed by those of the
 * interfaces in that text that it extends.
 *
 * @throws if a field has no TSDoc comment
 */
export function listDocumentedFields(text: string, type: string): readonly DocumentedField[] {
  const fields = collectFields(text, type);
  assert(fields.length > 0, `the file has no interface ${type}`);
  return fields;
}

function collectFields(text: string, type: string): readonly DocumentedField[] {
  const fields: DocumentedField[] = [];
  const bases: string[] = [];
  walkSource(text, (node) => {
    if (node.type === 'TSInterfaceHeritage') {
      bases.push(nameOf(node, 'expression'));
      return false;
    }
    if (node.type === 'ExportNamedDeclaration') return true;
    if (/(?:Declaration|Statement)$/.test(node.type)) return nameOf(node, 'id') === type;
    if (node.type !== 'TSInterfaceBody' && node.type !== 'TSTypeLiteral') return true;
    let end = node.start;
    for (const member of [...listChildNodes(node, 'body'), ...listChildNodes(node, 'members')]) {
      const name = nameOf(member, 'key');
      const comment = /\/\*\*([^]*)\*\//.exec(text.slice(end, member.start))?.[1];
      const lines = defined(comment, `${type}.${name} needs a TSDoc comment for the manual`);
      const signature = formatSignature(text.slice(member.start, member.end));
      fields.push({ name, signature, about: unwrapComment(lines) });
      end = member.end;
    }
    return false;
  });
  return [...fields, ...bases.flatMap((base) => collectFields(text, base))];
}

function unwrapComment(comment: string): string {
  return comment
    .replaceAll(/^ *\*? */gm, '')
    .trim()
    .split(/\n\n|\n(?=- |@)/)
    .map((block) => block.replaceAll('\n', ' '))
    .join('\n');
}

function formatSignature(source: string): string {
  return source
    .replaceAll(/\/\*\*[^]*?\*\/|\breadonly |(?<=\()\s+|,\s+(?=\))|;$/g, '')
    .replaceAll(/Readonly<(Record<[^<>]*>)>/g, '$1')
    .replaceAll(/\s+/g, ' ')
    .replace(/^(\w+\?:.*) \| undefined$/, '$1');
}
