import { errorMessageOrName, OperationError } from '../stepwise/client.ts';
import { encodePacket, PacketReader } from './jute.ts';
import { type ParsedResponse, CLOSE_SESSION_REQUEST, type Request } from './requests.ts';
import { ServerSocket } from './wire.ts';

/** The client sends no pings. When an idle session expires, the next request opens a new one. */
export const SESSION_TIMEOUT_MS = 30_000;

/** The fields are: protocol version, last zxid, timeout, session id, password and read-only. */
const NEW_SESSION_PACKET = encodePacket([0, 0n, SESSION_TIMEOUT_MS, 0n, '\0'.repeat(16), false]);

export type ValueOrConflict<T> = { readonly value: T } | ZnodeConflict;

/** Sends one request within its operation's deadline. */
export type SendRequest = <T>(request: Request<T>) => Promise<ValueOrConflict<T>>;

/** A lazily opened session with one server. It sends one request at a time and never retries. */
export class Session implements AsyncDisposable {
  readonly #url: string;
  #wire: ServerSocket | undefined;
  #xid = 0;
  #isIdle = false;
  #isDisposed = false;

  constructor(url: string) {
    this.#url = url;
  }

  /** @throws OperationError for anything but a result or a conflict */
  async send<T>(request: Request<T>, endMs: number): Promise<ValueOrConflict<T>> {
    this.#isIdle = false;
    const wire = this.#wire?.isOpen === true ? this.#wire : await this.#openSession(endMs);
    if (performance.now() >= endMs) throw new OperationError('fail', 'timed out before sending');
    const unanswered = request.isChange ? 'info' : 'fail';
    const response = await this.#sendAndReceive(wire, request, endMs).catch((error: unknown) => {
      wire[Symbol.dispose]();
      throw new OperationError(unanswered, errorMessageOrName(error));
    });
    this.#isIdle = true;
    if ('value' in response) return response;
    const conflict = CONFLICT_BY_ERROR_CODE.get(response.code);
    if (conflict !== undefined) return conflict;
    if (DEFINITE_ERRORS.has(response.code))
      throw new OperationError('fail', errorName(response.code));
    wire[Symbol.dispose]();
    throw new OperationError(unanswered, errorName(response.code));
  }

  /** Does not wait for the server, because an unclosed session expires anyway. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    if (this.#isIdle && this.#wire?.isOpen === true) this.#send(this.#wire, CLOSE_SESSION_REQUEST);
    this.#wire?.[Symbol.dispose]();
    return Promise.resolve();
  }

  /** No request is sent before the session is granted, so every failure here is definite. */
  async #openSession(endMs: number): Promise<ServerSocket> {
    if (this.#isDisposed) throw new OperationError('fail', 'the client is closed');
    const wire = new ServerSocket(this.#url);
    this.#wire = wire;
    this.#xid = 0;
    try {
      wire.send(NEW_SESSION_PACKET);
      const grantedTimeoutMs = (await wire.readPacket(endMs)).readInt32BE(4);
      if (grantedTimeoutMs <= 0) throw new Error('the server rejected the session');
      return wire;
    } catch (error) {
      wire[Symbol.dispose]();
      throw new OperationError('fail', `could not open a session: ${errorMessageOrName(error)}`);
    }
  }

  async #sendAndReceive<T>(
    wire: ServerSocket,
    request: Request<T>,
    endMs: number,
  ): Promise<ParsedResponse<T>> {
    this.#send(wire, request);
    const reader = new PacketReader(await wire.readPacket(endMs));
    if (reader.readInt() !== this.#xid) throw new Error('the response belongs to another request');
    // Skip the server's last transaction id.
    reader.readBytes(8);
    const code = reader.readInt();
    return code === 0 ? request.read(reader) : { code };
  }

  #send(wire: ServerSocket, { opCode, fields }: Request<unknown>): void {
    wire.send(encodePacket([++this.#xid, opCode, ...fields]));
  }
}

/** @throws OperationError (`fail`) for a conflict, because the request changed nothing */
export function unwrapOrThrowConflict<T>(result: ValueOrConflict<T>): T {
  if (typeof result !== 'string') return result.value;
  throw new OperationError('fail', `another client changed the znode first: ${result}`);
}

/** ZooKeeper's error codes. Source: `KeeperException.Code` of ZooKeeper 3.8. */

/** The leader found that the request conflicts with the tree, and committed this error instead. */
type ZnodeConflict = 'NoNode' | 'BadVersion' | 'NodeExists';

const CONFLICT_BY_ERROR_CODE: ReadonlyMap<number, ZnodeConflict> = new Map<number, ZnodeConflict>([
  [-101, 'NoNode'],
  [-103, 'BadVersion'],
  [-110, 'NodeExists'],
]);

/** Errors that prove that a request did not take effect. */
const DEFINITE_ERRORS: ReadonlyMap<number, string> = new Map([
  // The server does not know the request type and does not forward the request.
  [-6, 'Unimplemented'],
  // The leader checks path, permissions and quota before it proposes a change.
  [-8, 'BadArguments'],
  [-102, 'NoAuth'],
  [-114, 'InvalidACL'],
  [-125, 'QuotaExceeded'],
  // A read-only server has no leader to forward the request to.
  [-119, 'NotReadOnly'],
]);

/** After these errors, and after any unlisted code, the request may have taken effect. */
const INDEFINITE_ERRORS: ReadonlyMap<number, string> = new Map([
  // The server may have failed after the commit, while building the response.
  [-1, 'SystemError'],
  [-5, 'MarshallingError'],
  // These errors describe the connection or session, not the request.
  [-4, 'ConnectionLoss'],
  [-7, 'OperationTimeout'],
  [-112, 'SessionExpired'],
  [-118, 'SessionMoved'],
]);

function errorName(code: number): string {
  return DEFINITE_ERRORS.get(code) ?? INDEFINITE_ERRORS.get(code) ?? `error ${code}`;
}
