import fs from 'node:fs';
import tls from 'node:tls';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';

/** The node's certificate and key, and the CA that it trusts, in PEM format. */
export interface TlsIdentity {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer;
}

/** Returns server options that require a client certificate signed by `ca`. */
export function mutualTlsOptions(identity: TlsIdentity): tls.TlsOptions {
  return { ...identity, requestCert: true, rejectUnauthorized: true, minVersion: 'TLSv1.2' };
}

/**
 * Returns why a certificate does not belong to the node, or undefined if it does. A node
 * certificate has the node id as a DNS name, so a client certificate of the same CA does not pass.
 */
export function checkNodeCertificate(
  id: string,
  certificate: tls.PeerCertificate,
): string | undefined {
  return tls.checkServerIdentity(id, certificate)?.message;
}

/** @throws UserError (`usage`) if one of the three files is missing, unreadable or invalid */
export function readTlsIdentity(files: {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly ca?: string | undefined;
}): TlsIdentity | undefined {
  const { cert, key, ca } = files;
  if (cert === undefined && key === undefined && ca === undefined) return undefined;
  if (cert === undefined || key === undefined || ca === undefined) {
    throw tlsError(
      'TLS needs all of --tls-cert, --tls-key and --tls-ca',
      'at least one of the three flags is missing',
    );
  }
  const identity = { cert: readPemFile(cert), key: readPemFile(key), ca: readPemFile(ca) };
  try {
    tls.createSecureContext(identity);
  } catch (cause) {
    const why = errorMessage(cause);
    throw tlsError(`${cert}, ${key} and ${ca} are not a valid TLS configuration`, why, cause);
  }
  return identity;
}

function readPemFile(path: string): Buffer {
  try {
    return fs.readFileSync(path);
  } catch (cause) {
    throw tlsError(`${path} cannot be read`, String(cause), cause);
  }
}

function tlsError(what: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E059',
    what,
    why,
    fix:
      'pass PEM files: a certificate chain, its private key, and the CA certificate that signs ' +
      'all certificates',
    cause,
  });
}
