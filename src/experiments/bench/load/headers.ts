/** The headers of `--header`. Only a worker that sends them reads their variables. */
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
        'the secret would be visible in the process list, and stored in the results',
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
    const value = text.replaceAll(VARIABLE_PATTERN, (_, variable: string) => {
      const secret = process.env[variable]?.trim() ?? '';
      if (secret === '') {
        const why = `the environment variable ${variable} is empty or not set`;
        throw headerError(name, why, `export ${variable}='…'`);
      }
      registerSecret(secret);
      return secret;
    });
    if (VALUE_PATTERN.test(value)) return [name, value];
    throw headerError(name, 'the value must be one line of ASCII text', 'correct the value');
  });
  return Object.fromEntries(resolved);
}

function headerError(
  subject: string,
  why: string,
  fix = "for example --header 'Authorization: Bearer env:TOKEN'",
): UserError {
  return usageError({ code: 'GONG-E976', what: `invalid --header ${subject}`, why, fix });
}
