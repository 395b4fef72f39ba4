/** The headers of `--header`, and the secrets in queries. Only a worker that sends them reads their variables. */
import { VARIABLE_PREFIX } from '../../../lib/endpoint.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { registerSecret } from '../../../lib/secrets.ts';
import type { UserError } from '../../../lib/user-error.ts';

/** The value may contain `env:NAME`, and holds no secret. */
export type HeaderSpec = readonly [name: string, value: string];

const HEADER_PATTERN = /^([\w!#$%&'*+.^`|~-]+):(.*)$/s;
const VARIABLE_PATTERN = new RegExp(`\\b${VARIABLE_PREFIX}([A-Za-z_]\\w*)`, 'g');
const VALUE_PATTERN = /^[\t\x20-\x7e]*$/;
const SECRET_NAME_PATTERN =
  /auth|cookie|token|secret|passw|credential|signature|(?:api|access|subscription)-?key/i;
const QUERY_VARIABLE_PATTERN = new RegExp(`(?<=[?&][^=&]+=)${VARIABLE_PREFIX}([A-Za-z_]\\w*)`, 'g');
/** A parameter with a literal secret. Names such as `author` and `page_token` are ordinary. */
const QUERY_SECRET_PATTERN =
  /[?&]((?:api|access)[-_]?key|(?:api|access|auth)?[-_]?token|(?:client[-_]?)?secret|password)=(?!env:|\{|&|$)/i;
const EXPOSED_SECRET = 'the secret would be visible in the process list, and stored in the results';
const FRAMING_HEADERS = ['host', 'content-length', 'transfer-encoding'];

/**
 * SAFETY: an error never repeats a value, which may be a secret.
 *
 * @throws UserError (`usage`, GONG-E976)
 */
export function parseHeaders(texts: readonly string[]): readonly HeaderSpec[] {
  const headers = texts.map((text, i): HeaderSpec => {
    const [, name, value = ''] = HEADER_PATTERN.exec(text.trim()) ?? [];
    if (name === undefined)
      throw headerError(`number ${i + 1}`, 'a header consists of a name, a colon and a value');
    if (FRAMING_HEADERS.includes(name.toLowerCase()))
      throw headerError(name, 'Gong sets this header itself', 'remove the header');
    if (SECRET_NAME_PATTERN.test(name) && value.search(VARIABLE_PATTERN) === -1)
      throw headerError(
        name,
        EXPOSED_SECRET,
        `put the secret into an environment variable, and pass its name without a $: --header '${name}: env:TOKEN' or --header '${name}: Bearer env:TOKEN'`,
      );
    return [name, value.trim()];
  });
  const names = headers.map(([name]) => name.toLowerCase());
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined)
    throw headerError(twice, 'the header is given twice', 'join the values in one header');
  resolveHeaders(headers);
  return headers;
}

/** @throws UserError (`usage`, GONG-E976) */
export function resolveHeaders(headers: readonly HeaderSpec[]): Readonly<Record<string, string>> {
  const resolved = headers.map(([name, text]): HeaderSpec => {
    const value = text.replaceAll(VARIABLE_PATTERN, (_, variable: string) =>
      readSecret(variable, `--header ${name}`),
    );
    if (VALUE_PATTERN.test(value)) return [name, value];
    throw headerError(name, 'the value must be one line of ASCII text', 'correct the value');
  });
  return Object.fromEntries(resolved);
}

/** @throws UserError (`usage`, GONG-E976) for a secret in the query of a request, or a missing variable */
export function checkQuerySecrets(request: string): void {
  const name = QUERY_SECRET_PATTERN.exec(request)?.[1];
  if (name === undefined) return void resolveQuerySecrets(request);
  throw usageError({
    code: 'GONG-E976',
    what: `invalid parameter ${name} in --request`,
    why: EXPOSED_SECRET,
    fix: `put the secret into an environment variable, and pass its name without a $: ${name}=env:TOKEN`,
  });
}

/** @throws UserError (`usage`, GONG-E976) */
export function resolveQuerySecrets(path: string): string {
  return path.replaceAll(QUERY_VARIABLE_PATTERN, (_, variable: string) =>
    encodeURIComponent(readSecret(variable, '--request')),
  );
}

function readSecret(variable: string, flag: string): string {
  const secret = process.env[variable]?.trim() ?? '';
  if (secret === '') {
    const why = `the environment variable ${variable} is empty or not set`;
    throw usageError({
      code: 'GONG-E976',
      what: `invalid ${flag}`,
      why,
      fix: `export ${variable}='…'`,
    });
  }
  registerSecret(secret);
  return secret;
}

function headerError(
  subject: string,
  why: string,
  fix = "for example --header 'Authorization: Bearer env:TOKEN'",
): UserError {
  return usageError({ code: 'GONG-E976', what: `invalid --header ${subject}`, why, fix });
}
