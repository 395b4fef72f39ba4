import { createHash, timingSafeEqual } from 'node:crypto';
import fs from 'node:fs';
import { UserError } from '../../lib/user-error.ts';

const TOKEN_LENGTH_MIN = 16;

/** A secret that nodes and clients share. It never appears in a log, a response or a metric. */
export class SharedToken {
  readonly #text: string;
  readonly #digest: Buffer;

  /** @param text - printable ASCII without spaces, since it is sent in an HTTP header */
  constructor(text: string) {
    this.#text = text;
    this.#digest = computeSha256Digest(text);
  }

  /** Compares fixed-length digests in constant time. */
  matches(presented: string): boolean {
    return timingSafeEqual(this.#digest, computeSha256Digest(presented));
  }

  /** Checks `Authorization: Bearer TOKEN`. The scheme is case-insensitive (RFC 7235 §2.1). */
  matchesBearerHeader(authorization: string | undefined): boolean {
    const presented = /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1];
    return presented !== undefined && this.matches(presented);
  }

  /** Returns the secret, for the peer handshake. */
  revealSecret(): string {
    return this.#text;
  }
}

/** @throws UserError (`usage`) if the file is unreadable or contains no valid token */
export function readTokenFile(path: string): SharedToken {
  let text: string;
  try {
    text = fs.readFileSync(path, 'utf8').trim();
  } catch (cause) {
    throw tokenFileError(path, 'cannot be read', String(cause), cause);
  }
  if (!/^[\x21-\x7e]+$/.test(text)) {
    throw tokenFileError(
      path,
      'does not contain a valid token',
      'a token must be one line of printable ASCII without spaces',
    );
  }
  if (text.length < TOKEN_LENGTH_MIN) {
    throw tokenFileError(
      path,
      'contains a token that is too short',
      `a token must have at least ${TOKEN_LENGTH_MIN} characters`,
    );
  }
  return new SharedToken(text);
}

function tokenFileError(path: string, what: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E058',
    what: `the token file ${path} ${what}`,
    why,
    fix: 'for example: openssl rand -hex 32 > FILE; chmod 600 FILE',
    cause,
  });
}

function computeSha256Digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
