/** Finds out at once why a running server will never serve Gong's clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describeEndpoint, variableOf } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { explainTlsError, loadTls, type TlsFixes } from '../endpoints/tls.ts';
import { Connection, type RequestResult } from './connection.ts';
import { isErrorReply, type Reply } from './reply.ts';
import { findRedisLogin, PASSWORD_ENV_VAR } from './url.ts';

/** A server without TLS ignores a handshake, so Gong tries plain text after this time. */
const SILENCE_MS = 250;
/** Redis Enterprise refuses plain text with an error, whereas Redis closes the connection. */
const NEEDS_TLS_PATTERN = /unencrypted connection/;

const DENIAL_PATTERN =
  /^(?:(?:AUTH|SELECT): )?(?:NOAUTH|NOPERM|WRONGPASS) |^AUTH: .*(?:password|auth)|^SELECT: .*(?:DB index|SELECT)/i;

const TLS_FIXES: TlsFixes = {
  'no-tls': "use the server's TLS port, or the scheme redis://",
  'unknown-ca': "add the file of the provider's CA to the URL: cacert=FILE",
  'wrong-name': 'use a host that the certificate names, or add ssl_check_hostname=false to the URL',
  'client-certificate': 'add cert=FILE&key=FILE to the URL',
};

/**
 * Sends the first request of a connection, and returns the reply.
 *
 * @throws UserError (`usage`): GONG-E467 if the server denies access, GONG-E485 if TLS fails. Any other
 *   error means that the server may respond later
 */
export async function requireAccess(
  url: string,
  connection: Connection,
  timeoutNs: number,
  command: readonly string[],
): Promise<Reply> {
  await using others = new AsyncDisposableStack();
  const first = connection.sendAndReadReply(command, timeoutNs);
  const ping = () => others.use(connectTheOtherWay(url)).sendAndReadReply(['PING'], timeoutNs);
  const hasTls = findRedisLogin(url).tls !== undefined;
  if (hasTls && (await ignoresHandshake(connection, first, ping))) throw wrongTransportError(url);
  const result = await first;
  const error = explainResult(url, result);
  if (error !== undefined) throw error;
  if (result.type === 'reply') return result.reply;
  // The other kind of connection explains only a failed handshake, or a refusal of plain text.
  const answer = connection.hasConnected === hasTls ? undefined : await ping();
  // Only a server with TLS asks for a client certificate.
  if (answer?.type === 'reply' || answer?.error.includes('alert certificate required') === true)
    throw wrongTransportError(url);
  throw new Error(`${new URL(url).host}: ${result.error}`);
}

/** A port may serve both kinds of connection, so the handshake gets more time than the plain request took. */
async function ignoresHandshake(
  connection: Connection,
  request: Promise<unknown>,
  ping: () => Promise<RequestResult>,
): Promise<boolean> {
  const ended = request.then(() => undefined);
  const isStillShaking = async (waitMs: number): Promise<boolean> =>
    (await Promise.race([ended, sleep(waitMs, true, { ref: false })])) === true &&
    !connection.hasConnected;
  if (!(await isStillShaking(SILENCE_MS))) return false;
  const startMs = performance.now();
  if ((await Promise.race([ended, ping()]))?.type !== 'reply') return false;
  return isStillShaking(SILENCE_MS + 2 * (performance.now() - startMs));
}

/** SAFETY: this connection has no login, so it sends no secret. */
function connectTheOtherWay(url: string): Connection {
  const hasTls = findRedisLogin(url).tls !== undefined;
  const tls = hasTls ? undefined : loadTls(url, { verification: 'none' });
  return new Connection(url, { user: undefined, password: undefined, database: 0, tls });
}

function explainResult(url: string, result: RequestResult): UserError | undefined {
  const refusal = result.type === 'reply' && isErrorReply(result.reply) ? result.reply.refusal : '';
  const why = result.type === 'reply' ? refusal : result.error;
  if (NEEDS_TLS_PATTERN.test(why)) return wrongTransportError(url);
  // Other errors, such as "max number of clients reached", may pass.
  return DENIAL_PATTERN.test(why) ? deniedError(url, why) : explainTlsError(url, why, TLS_FIXES);
}

function deniedError(url: string, why: string): UserError {
  const variable = variableOf(url);
  const deny = (predicate: string, fix: string): UserError =>
    usageError({ code: 'GONG-E467', what: `${describeEndpoint(url)} ${predicate}`, why, fix });
  if (why.startsWith('NOPERM') || why.startsWith('SELECT: NOPERM'))
    return deny(
      'denied a command',
      'grant the user +@read +@write +@scripting +@connection +info ~gong-*',
    );
  if (/^SELECT: (?!NOAUTH)/.test(why))
    return deny('refused the database', 'correct the number in the path of the URL');
  return deny(
    why.includes('NOAUTH') ? 'requires a password' : 'denied access for the user or password',
    variable === undefined
      ? `put redis://USER:PASSWORD@HOST:PORT into an environment variable and pass --endpoints env:NAME, or set ${PASSWORD_ENV_VAR}`
      : `correct the login in ${variable}, and percent-encode special characters of the password`,
  );
}

function wrongTransportError(url: string): UserError {
  const [predicate, why, fix] =
    findRedisLogin(url).tls === undefined
      ? ['requires TLS', 'the port responds only with TLS', 'use the scheme rediss://']
      : ['does not offer TLS', 'the port responds only in plain text', TLS_FIXES['no-tls']];
  return usageError({ code: 'GONG-E485', what: `${describeEndpoint(url)} ${predicate}`, why, fix });
}
