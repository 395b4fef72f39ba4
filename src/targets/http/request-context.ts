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

/** Holds the origin to which the last request of an operation was redirected, if it was. */
export const lastRedirect: AsyncLocalStorage<{ origin?: string | undefined }> =
  new AsyncLocalStorage();
