import type { RequestLimit, RequestMeter } from '../contracts/footprint.ts';
import { usageError } from '../lib/failure-message.ts';
import { SharedAllowance } from '../lib/processes/shared-allowance.ts';
import { formatSize } from '../lib/size.ts';
import type { UserError } from '../lib/user-error.ts';

/** The load leaves this share of each limit to the final reads. */
const RESERVED_SHARE = 0.1;
/** The final reads do not shrink with a small limit, of which they may get half. */
const RESERVED_REQUESTS_MIN = 1000;
const NO_LIMIT: RequestLimit = { requests: Infinity, bytes: Infinity };

export function describeRequestLimit({ requests, bytes }: RequestLimit): string {
  if (requests === Infinity) return 'any number of requests';
  return `${requests.toLocaleString('en-US')} requests and ${formatSize(bytes)}`;
}

export function requestLimitError(limit: RequestLimit): UserError {
  return usageError({
    code: 'GONG-E921',
    what: 'Gong stopped sending requests, because the command has reached its request limit',
    why: `providers bill requests and traffic, so the command may use at most ${describeRequestLimit(limit)}`,
    fix: 'raise the limit, as in --request-limit 1000000,10GiB, or pass --request-limit none; or lower the duration or the rate',
  });
}

/** Counts the requests of a target's clients, and the bytes of their bodies. It has no limit until `enforce`. */
export class SharedRequestMeter implements RequestMeter {
  readonly defaultLimit: RequestLimit;
  readonly #ended = new AbortController();
  #limit = NO_LIMIT;
  #requests = new SharedAllowance('requests', Infinity);
  #bytes = new SharedAllowance('bytes', Infinity);
  #bodyBytesMax = 0;

  constructor(defaultLimit: RequestLimit) {
    this.defaultLimit = defaultLimit;
  }

  get loadEnd(): AbortSignal {
    return this.#ended.signal;
  }

  enforce(limit: RequestLimit): void {
    this.#limit = limit;
    this.#requests = new SharedAllowance('requests', limit.requests);
    this.#bytes = new SharedAllowance('bytes', limit.bytes);
  }

  isLoadSpent(): boolean {
    this.#requests.refresh();
    this.#bytes.refresh();
    this.#checkReserves();
    return this.loadEnd.aborted;
  }

  /**
   * Pays for a request before it is sent. Its response is assumed to be as large as the largest body so
   * far, until the returned function receives its size.
   *
   * @throws UserError (`usage`, GONG-E921) if the request must not be sent
   */
  admit(sentBytes: number): (receivedBytes: number) => void {
    const expected = sentBytes === 0 ? this.#bodyBytesMax : 0;
    this.#bodyBytesMax = Math.max(this.#bodyBytesMax, sentBytes);
    const isAdmitted =
      this.#bytes.left >= 0 && this.#requests.take(1) && this.#bytes.take(sentBytes + expected);
    this.#checkReserves();
    if (!isAdmitted) throw requestLimitError(this.#limit);
    return (receivedBytes) => {
      this.#bodyBytesMax = Math.max(this.#bodyBytesMax, receivedBytes);
      this.#bytes.refund(expected);
      this.#bytes.take(receivedBytes);
    };
  }

  #checkReserves(): void {
    const { requests, bytes } = this.#limit;
    const reserved = Math.max(
      RESERVED_SHARE * requests,
      Math.min(RESERVED_REQUESTS_MIN, requests / 2),
    );
    if (this.#requests.left < reserved || this.#bytes.left < RESERVED_SHARE * bytes)
      this.#ended.abort();
  }
}
