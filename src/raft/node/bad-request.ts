/** An invalid HTTP request, rejected before it had any effect. */
export class BadRequest extends Error {
  readonly status: number;
  /** The value of the `Allow` header, which every 405 response needs (RFC 9110 §15.5.6). */
  readonly allow: string | undefined;

  constructor(status: number, message: string, allow?: string) {
    super(message);
    this.status = status;
    this.allow = allow;
  }
}

/** The supported HTTP methods. `HEAD` is allowed wherever `GET` is. */
export type Method = 'GET' | 'PUT' | 'POST' | 'DELETE';

export function methodNotAllowed(method: string, allowed: readonly Method[]): BadRequest {
  const allow = allowed.map((each) => (each === 'GET' ? 'GET, HEAD' : each)).join(', ');
  return new BadRequest(405, `method ${method} is not allowed for this path`, allow);
}
