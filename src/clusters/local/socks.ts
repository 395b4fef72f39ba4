/**
 * The result of parsing a SOCKS5 client message (RFC 1928, with the login of RFC 1929) from the
 * bytes received so far. It is undefined while the message is incomplete.
 */
type ParseResult<T> = (T & { readonly bytes: number }) | 'malformed' | undefined;

const SOCKS_VERSION = 5;
const PASSWORD_AUTH_VERSION = 1;
const PASSWORD_AUTH_METHOD = 2;
const CONNECT_COMMAND = 1;
const IPV4_ADDRESS_TYPE = 1;
const DOMAIN_ADDRESS_TYPE = 3;

type SocksResponse =
  | 'useLogin'
  | 'noMethod'
  | 'loginAccepted'
  | 'loginRefused'
  | 'connected'
  | 'unreachable';

/** The server's responses. */
export const SOCKS_RESPONSES: Readonly<Record<SocksResponse, Buffer>> = {
  useLogin: Buffer.from([SOCKS_VERSION, PASSWORD_AUTH_METHOD]),
  noMethod: Buffer.from([SOCKS_VERSION, 0xff]),
  loginAccepted: Buffer.from([PASSWORD_AUTH_VERSION, 0]),
  loginRefused: Buffer.from([PASSWORD_AUTH_VERSION, 1]),
  /** Reports the bound address as 0.0.0.0:0, which clients ignore. */
  connected: Buffer.from([SOCKS_VERSION, 0, 0, IPV4_ADDRESS_TYPE, 0, 0, 0, 0, 0, 0]),
  unreachable: Buffer.from([SOCKS_VERSION, 4, 0, IPV4_ADDRESS_TYPE, 0, 0, 0, 0, 0, 0]),
};

export function readSocksGreeting(from: Buffer): ParseResult<{ readonly supportsLogin: boolean }> {
  const [version, methods] = from;
  if (version !== undefined && version !== SOCKS_VERSION) return 'malformed';
  if (methods === undefined || from.length < 2 + methods) return undefined;
  const bytes = 2 + methods;
  return { supportsLogin: from.subarray(2, bytes).includes(PASSWORD_AUTH_METHOD), bytes };
}

export function readSocksLogin(from: Buffer): ParseResult<{ readonly user: string }> {
  const [version, userBytes] = from;
  if (version !== undefined && version !== PASSWORD_AUTH_VERSION) return 'malformed';
  if (userBytes === undefined) return undefined;
  const passwordBytes = from[2 + userBytes];
  if (passwordBytes === undefined) return undefined;
  const bytes = 3 + userBytes + passwordBytes;
  if (from.length < bytes) return undefined;
  return { user: from.toString('utf8', 2, 2 + userBytes), bytes };
}

export function readSocksRequest(from: Buffer): ParseResult<{ readonly host: string }> {
  const [version, command, , type, first] = from;
  if (version !== undefined && version !== SOCKS_VERSION) return 'malformed';
  if (command !== undefined && command !== CONNECT_COMMAND) return 'malformed';
  if (type !== undefined && type !== IPV4_ADDRESS_TYPE && type !== DOMAIN_ADDRESS_TYPE)
    return 'malformed';
  if (type === undefined || first === undefined) return undefined;
  const [start, end] = type === IPV4_ADDRESS_TYPE ? [4, 8] : [5, 5 + first];
  const bytes = end + 2;
  if (from.length < bytes) return undefined;
  const host =
    type === IPV4_ADDRESS_TYPE
      ? from.subarray(start, end).join('.')
      : from.toString('utf8', start, end);
  return { host, bytes };
}
