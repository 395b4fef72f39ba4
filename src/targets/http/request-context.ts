/** Connects Gong to the `HttpClient` objects that the code of a target file creates. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { HttpRequest } from '../../contracts/target.ts';

/** Receives every response to the requests of one task, so that Gong can explain a failed probe. */
export const responseListener: AsyncLocalStorage<(request: HttpRequest, status: number) => void> =
  new AsyncLocalStorage();

/**
 * Maps each `HOST:PORT` that a redirect may name to the URL of a node. A node may advertise an address
 * that the client cannot resolve, or that belongs to another instance of the store.
 */
export const redirectTargets: AsyncLocalStorage<ReadonlyMap<string, string>> =
  new AsyncLocalStorage();

export interface LastResponse {
  /** The origin to which the request was redirected, if it was. */
  origin?: string | undefined;
  status?: number | undefined;
  /** The response, if it has arrived and has the status 200. */
  success?:
    | { readonly body: string; readonly headers: Readonly<Record<string, string>> }
    | undefined;
}

/** Describes the response to the last request of an operation. */
export const lastResponse: AsyncLocalStorage<LastResponse> = new AsyncLocalStorage();
