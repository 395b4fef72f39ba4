import type { S3Connection, S3Failure, S3Request } from './connection.ts';
import { findElements, findText } from './xml.ts';

export interface ListedObject {
  readonly name: string;
  /** Present in a listing of versions. */
  readonly version?: string | undefined;
}

export type ListingResult =
  | { readonly type: 'ok'; readonly objects: readonly ListedObject[] }
  | S3Failure;

type Query = NonNullable<S3Request['query']>;

/** A request that lists a bucket. */
interface ListingApi {
  readonly query: Query;
  readonly root: string;
  readonly entries: readonly string[];
  /** For each parameter that selects the next page, the element with its value. */
  readonly cursors: Readonly<Record<string, string>>;
}

export const OBJECTS: ListingApi = {
  query: { 'list-type': '2' },
  root: 'ListBucketResult',
  entries: ['Contents'],
  cursors: { 'continuation-token': 'NextContinuationToken' },
};

export const VERSIONS: ListingApi = {
  query: { versions: '' },
  root: 'ListVersionsResult',
  entries: ['Version', 'DeleteMarker'],
  cursors: { 'key-marker': 'NextKeyMarker', 'version-id-marker': 'NextVersionIdMarker' },
};

/** The `code` of a successful response that is no listing of the requested kind. */
export const NO_LISTING_CODE = 'NoListing';

export interface ListingRequest {
  readonly prefix: string;
  readonly pageSize: number;
  /** Returns the end of the time limit for the next page. */
  readonly endMs: () => number;
}

/** Reads all pages. The result has what the store has returned, even outside the prefix. */
export async function listAllPages(
  connection: S3Connection,
  api: ListingApi,
  { prefix, pageSize, endMs }: ListingRequest,
): Promise<ListingResult> {
  const objects: ListedObject[] = [];
  const used = new Set<string>();
  for (let cursor: Query = {}; ;) {
    const query = { ...api.query, ...cursor, prefix, 'max-keys': String(pageSize) };
    const response = await connection.send({ method: 'GET', query }, endMs());
    if (response.type !== 'ok') return response;
    // SAFETY: a page that is cut short would seem to lack objects.
    const [page] = findElements(response.body, api.root);
    if (page === undefined)
      return { type: 'fail', error: `the response is no ${api.root}`, code: NO_LISTING_CODE };
    for (const entry of api.entries.flatMap((name) => findElements(page, name))) {
      const version = api === VERSIONS ? findText(entry, 'VersionId') : undefined;
      objects.push({ name: findText(entry, 'Key') ?? '', version });
    }
    if (findText(page, 'IsTruncated')?.trim().toLowerCase() !== 'true')
      return { type: 'ok', objects };
    cursor = Object.fromEntries(
      Object.entries(api.cursors).map(([name, from]) => [name, findText(page, from) || undefined]),
    );
    const id = JSON.stringify(cursor);
    if (id === '{}' || used.has(id))
      return { type: 'fail', error: 'a truncated listing names no further page' };
    used.add(id);
  }
}
