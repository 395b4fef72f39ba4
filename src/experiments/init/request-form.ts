import { usageError } from '../../lib/failure-message.ts';

/** An HTTP request template, such as `PUT /kv/{key} {value}` or `GET /get?key={key} .value`. */
export interface RequestTemplate {
  readonly method: string;
  readonly path: string;
  /** The body of a write, or the path of the value in a read's JSON response (`.value`). */
  readonly rest: string | undefined;
}

/** @throws UserError (`usage`, GONG-E386) */
export function parseRequestTemplate(flag: '--read' | '--write', text: string): RequestTemplate {
  const [, method = '', path = '', rest] =
    /^([A-Z]+)\s+(\/\S*)(?:\s+(.+))?$/s.exec(text.trim()) ?? [];
  const isRead = flag === '--read';
  const where = isRead ? path : `${path} ${rest ?? '{value}'}`;
  const problem =
    method === ''
      ? 'it must start with a method and a path'
      : !`${path} ${isRead ? '' : (rest ?? '')}`.includes('{key}')
        ? 'it has no {key} placeholder'
        : !isRead && !where.includes('{value}')
          ? 'it has no {value} placeholder'
          : isRead && rest !== undefined && !/^(\.[\w$]+)+$/.test(rest)
            ? 'the text after the path must select a field of the JSON response, such as .value'
            : undefined;
  if (problem === undefined) return { method, path, rest };
  throw usageError({
    code: 'GONG-E386',
    what: `${flag} ${text} is not a valid request template`,
    why: problem,
    fix: isRead
      ? "for example --read 'GET /kv/{key}'"
      : "for example --write 'PUT /kv/{key} {value}'",
  });
}

/** Generates a template literal that fills in key and value, each wrapped by `encode`. */
export function toTemplateLiteral(text: string, encode: (expression: string) => string): string {
  const literal = text.replaceAll(/[\\`]|\$\{/g, (found) => `\\${found}`);
  const filled = literal
    .replaceAll('{key}', `\${${encode('key')}}`)
    .replaceAll('{value}', `\${${encode('JSON.stringify(value)')}}`);
  return `\`${filled}\``;
}
