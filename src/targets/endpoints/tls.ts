/** The TLS configuration of an endpoint, and the errors of its handshake. */
import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import { describeEndpoint } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { errorMessage } from '../../lib/text.ts';
import type { UserError } from '../../lib/user-error.ts';
import { endpointError } from './url.ts';

/** The checks of a server's certificate. `name` includes `chain`. */
export type Verification = 'none' | 'chain' | 'name';

export interface TlsRequest {
  readonly verification: Verification;
  /** If absent, Node's default authorities apply. */
  readonly caFile?: string | undefined;
  /** Whether the authorities of the operating system are trusted too. */
  readonly trustsSystem?: boolean;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly passphrase?: string | undefined;
  readonly crlFile?: string | undefined;
  readonly minVersion?: tls.SecureVersion | undefined;
  readonly maxVersion?: tls.SecureVersion | undefined;
}

/**
 * The options of `tls.connect`, which all connections to an endpoint share. mysql2 reads
 * `verifyIdentity` instead of `checkServerIdentity`, and builds one context of its own for each object.
 */
export type TlsSetup = tls.ConnectionOptions & { readonly verifyIdentity: boolean };

export const TLS_VERSIONS: Readonly<Record<string, tls.SecureVersion>> = {
  'TLSv1.2': 'TLSv1.2',
  'TLSv1.3': 'TLSv1.3',
};

const setups = new Map<string, TlsSetup>();

/** Reads the files of a request, once for each endpoint. @throws UserError (`usage`, GONG-E484) */
export function loadTls(url: string, request: TlsRequest): TlsSetup {
  return getOrCreate(setups, JSON.stringify([url, request]), () => buildSetup(url, request));
}

function buildSetup(url: string, request: TlsRequest): TlsSetup {
  const { verification, passphrase, minVersion, maxVersion } = request;
  if ((request.certFile === undefined) !== (request.keyFile === undefined)) {
    const why = 'a client certificate needs its key';
    const fix = 'name both files; the CA file has a parameter of its own';
    throw endpointError(url, 'names only one of the client certificate and its key', why, fix);
  }
  const ca = request.trustsSystem === true ? listSystemAuthorities() : undefined;
  const options = {
    ca: ca ?? readPemFile(url, 'CA file', request.caFile),
    cert: readPemFile(url, 'client certificate', request.certFile),
    key: readPemFile(url, 'client key', request.keyFile),
    crl: readPemFile(url, 'revocation list', request.crlFile),
    ...(passphrase !== undefined && { passphrase }),
    ...(minVersion !== undefined && { minVersion }),
    ...(maxVersion !== undefined && { maxVersion }),
  };
  try {
    return {
      ...options,
      secureContext: tls.createSecureContext(options),
      rejectUnauthorized: verification !== 'none',
      verifyIdentity: verification === 'name',
      checkServerIdentity: verification === 'name' ? tls.checkServerIdentity : () => undefined,
    };
  } catch (error) {
    const fix = 'check that the key belongs to the certificate, and whether it needs a passphrase';
    throw endpointError(url, 'names TLS files that are unusable', errorMessage(error), fix);
  }
}

function listSystemAuthorities(): string[] {
  return [...tls.getCACertificates('default'), ...tls.getCACertificates('system')];
}

function readPemFile(url: string, purpose: string, file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  const refuse = (why: string): UserError =>
    endpointError(url, `names an unusable ${purpose}`, why, 'pass the path of a PEM file');
  // A parameter may mistakenly hold the key itself.
  if (file.includes('-----BEGIN')) throw refuse('the parameter holds the contents of a file');
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw refuse(errorMessage(error));
  }
  // Node would ignore such a CA file.
  if (!text.includes('-----BEGIN')) throw refuse(`${file} is not in PEM format`);
  return text;
}

/** The ways in which a handshake can fail for good. */
export type TlsProblem = 'no-tls' | 'unknown-ca' | 'wrong-name' | 'invalid' | 'client-certificate';

/** The remedies in the terms of one store's URLs. */
export type TlsFixes = Readonly<Record<Exclude<TlsProblem, 'invalid'>, string>>;

/** Matches the messages of OpenSSL, Node, pg, mysql2 and PostgreSQL. mysql2 overwrites the codes. */
const PROBLEMS: readonly (readonly [TlsProblem, RegExp, string])[] = [
  [
    'no-tls',
    /server does not support (?:SSL|secure connection|TLS)|wrong version number/i,
    'does not offer TLS',
  ],
  [
    'unknown-ca',
    /self[- ]signed certificate|unable to (?:verify the first|get (?:local )?issuer) certificate|certificate signature failure/,
    'has a certificate from an unknown CA',
  ],
  ['wrong-name', /does not match certificate's altnames/, 'has a certificate for another name'],
  [
    'client-certificate',
    /alert (?:certificate (?:required|expired|revoked|unknown)|bad certificate|unknown ca)|requires a valid client certificate/,
    'requires a client certificate that it trusts',
  ],
  [
    'invalid',
    /certificate (?:has expired|is not yet valid|revoked|purpose)/,
    'has a certificate that is not valid',
  ],
];

/** Returns the error GONG-E485 if a connection has failed because of TLS, so that a retry is useless. */
export function explainTlsError(
  url: string,
  message: string,
  fixes: TlsFixes,
): UserError | undefined {
  const [problem, , predicate] = PROBLEMS.find(([, pattern]) => pattern.test(message)) ?? [];
  if (problem === undefined) return undefined;
  return usageError({
    code: 'GONG-E485',
    what: `${describeEndpoint(url)} ${predicate}`,
    // OpenSSL surrounds its reason with codes and a source file, and Node appends advice on its own flags.
    why: message.replace(/^.*:SSL routines:[^:]*:([^:]*):.*$|; if the root CA .*$/s, '$1'),
    fix:
      problem === 'invalid'
        ? "renew the server's certificate, or correct this machine's clock"
        : fixes[problem],
  });
}
