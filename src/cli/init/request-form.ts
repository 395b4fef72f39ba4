import { usageError } from '../../lib/failure-message.ts';

/** How a store is asked over HTTP: `PUT /kv/{key} {value}`, `GET /get?key={key} .value`. */
export interface RequestForm {
  readonly method: string;
  readonly path: string;
  /** Of a write: its body. Of a read: where in the answer's JSON the value stands, as `.value`. */
  readonly rest: string | undefined;
}

/** @throws UserError (`usage`, GONG-E386) */
export function requestForm(flag: '--read' | '--write', text: string): RequestForm {
  const [, method = '', path = '', rest] =
    /^([A-Z]+)\s+(\/\S*)(?:\s+(.+))?$/s.exec(text.trim()) ?? [];
  const isRead = flag === '--read';
  const where = isRead ? path : `${path} ${rest ?? '{value}'}`;
  const problem =
    method === ''
      ? 'it has no method and no path'
      : !`${path} ${isRead ? '' : (rest ?? '')}`.includes('{key}')
        ? 'it does not say where the key stands: {key}'
        : !isRead && !where.includes('{value}')
          ? 'it does not say where the value stands: {value}'
          : isRead && rest !== undefined && !/^(\.[\w$]+)+$/.test(rest)
            ? 'what follows the path names a member of a JSON answer, such as .value'
            : undefined;
  if (problem === undefined) return { method, path, rest };
  throw usageError({
    code: 'GONG-E386',
    what: `${flag} ${text} is no request`,
    why: problem,
    fix: isRead
      ? "for example --read 'GET /kv/{key}'"
      : "for example --write 'PUT /kv/{key} {value}'",
  });
}

/** A template of TypeScript that fills in the key and the value. @param encode - around each inserted text */
export function templateOf(text: string, encode: (expression: string) => string): string {
  const literal = text.replaceAll(/[\\`]|\$\{/g, (found) => `\\${found}`);
  const filled = literal
    .replaceAll('{key}', `\${${encode('key')}}`)
    .replaceAll('{value}', `\${${encode('JSON.stringify(value)')}}`);
  return `\`${filled}\``;
}
