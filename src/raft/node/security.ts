import { isIP } from 'node:net';
import { UserError } from '../../lib/user-error.ts';
import { readTlsIdentity, type TlsIdentity } from './tls-identity.ts';
import { readTokenFile, type SharedToken } from './token.ts';

/** The credentials with which a node authenticates peers and clients. */
export interface NodeCredentials {
  readonly token: SharedToken | undefined;
  readonly tls: TlsIdentity | undefined;
}

export interface SecurityFlags {
  readonly host: string;
  readonly tokenFile?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly tlsCa?: string | undefined;
  /** Allows listening on a non-loopback address without a token or TLS. */
  readonly insecure: boolean;
}

/** @throws UserError (`usage`) for an invalid file, or an unauthenticated node on a network */
export function readCredentials(flags: SecurityFlags): NodeCredentials {
  const token = flags.tokenFile === undefined ? undefined : readTokenFile(flags.tokenFile);
  const tls = readTlsIdentity({ cert: flags.tlsCert, key: flags.tlsKey, ca: flags.tlsCa });
  const isOpen = token === undefined && tls === undefined;
  if (isOpen && !flags.insecure && !isLoopback(flags.host)) {
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E060',
      what: `a node that listens on ${flags.host} needs --token-file or --tls-cert, --tls-key, --tls-ca`,
      why: 'anyone who can reach its ports could read, write and vote',
      fix: 'configure a token or TLS, or pass --insecure if the network is trusted',
    });
  }
  return { token, tls };
}

/** Whether only this machine can reach the host. Names other than `localhost` are not resolved. */
export function isLoopback(host: string): boolean {
  switch (isIP(host)) {
    case 4:
      return host.startsWith('127.');
    case 6:
      return /^(0*:)*0*1$/.test(host) || /^::ffff:127\./i.test(host);
    default:
      return host === 'localhost';
  }
}
