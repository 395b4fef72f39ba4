/** The category of a user error, which determines the exit code. */
export type UserErrorKind = 'usage' | 'infrastructure';

export interface UserErrorOptions {
  readonly kind: UserErrorKind;
  readonly code: string;
  readonly what: string;
  readonly why: string;
  readonly fix: string;
  readonly log?: string | undefined;
  readonly cause?: unknown;
}

/**
 * An error that a user can act on: a code, what happened, why, and the next step. Shells throw it;
 * the command line prints it and exits 64 (`usage`) or 75 (`infrastructure`).
 */
export class UserError extends Error {
  override readonly name = 'UserError';
  readonly kind: UserErrorKind;
  /** A stable, searchable error code such as `GONG-E031`. */
  readonly code: string;
  /** The reason, in one line. */
  readonly why: string;
  /** The suggested next step, in one line. */
  readonly fix: string;
  /** The path of a log with more details, if there is one. */
  readonly log: string | undefined;

  constructor(parts: UserErrorOptions) {
    super(parts.what, { cause: parts.cause });
    this.kind = parts.kind;
    this.code = parts.code;
    this.why = parts.why;
    this.fix = parts.fix;
    this.log = parts.log;
  }
}
