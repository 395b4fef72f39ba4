import { Connection } from '../http/connection.ts';
import { type Access, headersOf, openAccess, type User } from './access.ts';
import { isDefinite, isTokenLost } from './errors.ts';

/** A record of an answer, of which nothing is known yet. */
export type Fields = Readonly<Record<string, unknown>>;

/** How one request to etcd's JSON gateway ended. */
export type GatewayResult = { readonly type: 'answer'; readonly answer: Fields } | GatewayFailure;

export interface GatewayFailure {
  /** `refused`: it certainly did not happen. `unknown`: it may have happened, or may happen later. */
  readonly type: 'refused' | 'unknown';
  readonly error: string;
  /** The node closed the connection without an answer. */
  readonly isClosedByServer?: true;
}

/**
 * One connection at a time to one node, opened when it is needed; one request at a time, never repeated. Nor
 * does the gateway, a part of the node, repeat one that etcd may have begun to do.
 */
export class Gateway implements AsyncDisposable {
  readonly #url: string;
  readonly #access: Access;
  readonly #connection: Connection;

  /** @param access - by default the node lets everybody in */
  constructor(url: string, access: Access = openAccess()) {
    this.#url = url;
    this.#access = access;
    this.#connection = new Connection(url, access.tls);
  }

  /** @param deadlineNs - from now */
  async ask(path: string, body: object, deadlineNs: number): Promise<GatewayResult> {
    const { user, tokens } = this.#access;
    if (user === undefined || tokens.has(this.#url)) return this.#ask(path, body, deadlineNs);
    const beganMs = performance.now();
    const refusal = await this.#logIn(user, deadlineNs);
    if (refusal !== undefined) return refusal;
    const leftNs = deadlineNs - (performance.now() - beganMs) * 1e6;
    if (leftNs <= 0) return { type: 'refused', error: 'not logged in in time' };
    return this.#ask(path, body, leftNs);
  }

  /** @returns why there is no token: what was to be asked was not sent then */
  async #logIn({ name, password }: User, deadlineNs: number): Promise<GatewayResult | undefined> {
    const { tokens } = this.#access;
    const result = await this.#ask('/v3/auth/authenticate', { name, password }, deadlineNs);
    if (result.type === 'answer') {
      const { token } = result.answer;
      tokens.set(this.#url, typeof token === 'string' ? token : '');
    } else if (result.error.includes('authentication is not enabled')) tokens.set(this.#url, '');
    else return { ...result, type: 'refused', error: `not logged in: ${result.error}` };
    return undefined;
  }

  async #ask(path: string, body: object, deadlineNs: number): Promise<GatewayResult> {
    const headers = headersOf(this.#access, this.#url);
    const request = { method: 'POST', path, headers, body: JSON.stringify(body) } as const;
    const result = await this.#connection.exchange(request, deadlineNs);
    if (result.type !== 'answer') {
      return { ...result, type: result.type === 'never-sent' ? 'refused' : 'unknown' };
    }
    const answer = fieldsOf(parseJson(result.body));
    if (answer === undefined) {
      return {
        type: 'unknown',
        error: `status ${result.status} with a body that is no JSON object: ${result.body.slice(0, 200).trim()}`,
      };
    }
    if (result.status === 200) return { type: 'answer', answer };
    // 3.4 and 3.5 say it twice, later ones in `message` alone.
    const text = answer['message'] ?? answer['error'];
    const error = `${result.status} ${JSON.stringify(text ?? null)}`;
    // The next request gets another one.
    if (isTokenLost(text)) this.#access.tokens.delete(this.#url);
    return { type: isDefinite(text) ? 'refused' : 'unknown', error };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }
}

/** Undefined where it is no record. */
export function fieldsOf(value: unknown): Fields | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Fields)
    : undefined;
}

/** A list of records; an absent one is empty, as in all that comes of protocol buffers. */
export function recordsOf(value: unknown): readonly Fields[] {
  if (!Array.isArray(value)) return [];
  return value.flatMap((one: unknown) => {
    const fields = fieldsOf(one);
    return fields === undefined ? [] : [fields];
  });
}

/** Whole numbers are texts here; an absent one is 0. */
export function numberOf(value: unknown): number {
  return Number(value ?? 0);
}

export function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export function fromBase64(text: unknown): string {
  return typeof text === 'string' ? Buffer.from(text, 'base64').toString() : '';
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
