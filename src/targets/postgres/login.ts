/** Logs in with the driver pg, which lacks libpq's optional TLS and its required channel binding. */
import type { Socket } from 'node:net';
import type { Client } from 'pg';
import { errorMessage } from '../../lib/text.ts';
import type { TlsSetup } from '../endpoints/tls.ts';
import type { LoginFunction } from '../sql/wire.ts';

type Login = Parameters<LoginFunction>[1];

/** The client has ended a login that cannot succeed. */
export class LoginRefusal extends Error {}

const MISSING_PASSWORD = 'the server requires a password, but neither a URL nor PGPASSWORD has one';
const MISSING_BINDING =
  'the URL has channel_binding=require, but the server does not authenticate with SCRAM-SHA-256-PLUS';

/** For each endpoint with optional TLS: whether its last session had TLS. This saves the failing attempt. */
const hadTls = new WeakMap<TlsSetup, boolean>();

/** With optional TLS, the second kind of connection follows if the server refuses the first. */
export async function logIn(
  Driver: typeof Client,
  ...[socket, login, reopen]: Parameters<LoginFunction>
): Promise<Client> {
  const { tls, fallback } = login;
  if (tls === undefined || fallback === undefined) return connect(Driver, socket, login);
  const startsWithTls = hadTls.get(tls) ?? fallback === 'to-plain';
  const plain = { ...login, tls: undefined };
  try {
    return await connect(Driver, socket, startsWithTls ? login : plain);
  } catch (first) {
    if (!lacksTls(first) && !mayRefuseTransport(first)) throw first;
    try {
      const client = await connect(Driver, reopen(), startsWithTls ? plain : login);
      hadTls.set(tls, !startsWithTls);
      return client;
    } catch (second) {
      const [withTls, without] = startsWithTls ? [first, second] : [second, first];
      throw lacksTls(withTls) ? without : withTls;
    }
  }
}

function lacksTls(error: unknown): boolean {
  return errorMessage(error) === 'The server does not support SSL connections';
}

/** PostgreSQL refuses a kind of connection with 28000, and poolers with a general code. */
function mayRefuseTransport(error: unknown): boolean {
  if (!(error instanceof Error && 'severity' in error && 'code' in error)) return false;
  return error.code === '28000' || /\b(?:SSL|TLS|insecure)\b/.test(error.message);
}

async function connect(Driver: typeof Client, socket: Socket, login: Login): Promise<Client> {
  const { host, port, user, database, password, tls } = login;
  const { options, channelBinding = 'disable', isDirect = false } = login.postgres ?? {};
  let isBindingOffered = false;
  let isVerified = false;
  const config = {
    host,
    port,
    user,
    database,
    options,
    // The driver calls this on demand, and then does not look for a password elsewhere.
    async password() {
      if (channelBinding === 'require' && !isBindingOffered)
        throw new LoginRefusal(MISSING_BINDING);
      if (password === '') throw new LoginRefusal(MISSING_PASSWORD);
      return password;
    },
    ssl: tls ?? false,
    sslnegotiation: isDirect ? ('direct' as const) : ('postgres' as const),
    enableChannelBinding: tls !== undefined && channelBinding !== 'disable',
    // No `application_name` is sent, because PgBouncer passes it on to the clients without one.
    stream: () => socket,
  };
  const client = new Driver(config);
  client.on('error', () => socket.destroy());
  client.connection
    .on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
      isBindingOffered = tls !== undefined && mechanisms.includes('SCRAM-SHA-256-PLUS');
    })
    .on('authenticationSASLFinal', () => (isVerified = true));
  await client.connect();
  if (channelBinding === 'require' && !isVerified) throw new LoginRefusal(MISSING_BINDING);
  return client;
}
