import { usageError } from '../../lib/failure-message.ts';
import {
  isFieldPath,
  type RequestTemplate,
  splitRequestTemplate,
} from '../../lib/request-template.ts';

/** @throws UserError (`usage`, GONG-E386) */
export function parseRequestTemplate(flag: '--read' | '--write', text: string): RequestTemplate {
  const template = splitRequestTemplate(text);
  const isRead = flag === '--read';
  const problem = findTemplateProblem(template, isRead);
  if (problem === undefined) return template;
  throw usageError({
    code: 'GONG-E386',
    what: `${flag} ${text} is not a valid request template`,
    why: problem,
    fix: isRead
      ? "for example --read 'GET /kv/{key}'"
      : "for example --write 'PUT /kv/{key} {value}'",
  });
}

function findTemplateProblem(template: RequestTemplate, isRead: boolean): string | undefined {
  const { method, path, rest } = template;
  if (method === '') return 'the template must start with a method and a path';
  const request = isRead ? path : `${path} ${rest ?? '{value}'}`;
  if (!request.includes('{key}')) return 'the template has no {key} placeholder';
  if (!isRead)
    return request.includes('{value}') ? undefined : 'the template has no {value} placeholder';
  if (rest === undefined || isFieldPath(rest)) return undefined;
  return 'the text after the path must select a field of the JSON response, such as .value';
}

/** A request for a node's status, and the fields of its JSON response, such as `.raft.state`. */
export interface StatusTemplate {
  readonly path: string;
  readonly role: string;
  readonly term: string;
}

/** @throws UserError (`usage`, GONG-E386) */
export function parseStatusTemplate(text: string): StatusTemplate {
  const [, path, role = '.role', term = '.term'] =
    /^GET\s+(\/\S*)(?:\s+((?:\.[\w$]+)+)\s+((?:\.[\w$]+)+))?$/.exec(text.trim()) ?? [];
  if (path !== undefined) return { path, role, term };
  throw usageError({
    code: 'GONG-E386',
    what: `--status ${text} is not a valid request template`,
    why: 'the template consists of GET, a path, and the JSON fields that hold the role and the term',
    fix: "for example --status 'GET /status .role .term'",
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
