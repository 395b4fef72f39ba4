import { hash } from 'node:crypto';
import { plural } from '../../lib/text.ts';
import { endMsOf, type S3Connection, type S3Failure } from './connection.ts';
import { listAllPages, type ListedObject, NO_LISTING_CODE, OBJECTS, VERSIONS } from './listing.ts';
import { findElements, findText, formatElement } from './xml.ts';

/** S3 lists and deletes at most this many objects in one request. */
const BATCH_SIZE = 1000;
const VERSIONS_ADVICE =
  'the login needs s3:ListBucketVersions and s3:DeleteObjectVersion; a lifecycle rule can also expire them';

const isUnsupported = ({ status, code }: S3Failure): boolean =>
  status === 400 || status === 405 || status === 501 || code === NO_LISTING_CODE;

/**
 * Removes the objects whose keys start with the prefix, and their old versions. The objects go first,
 * so that a login that cannot delete versions still removes them.
 *
 * @returns the number of objects, without old versions
 * @throws if objects or versions may remain
 */
export async function removeObjects(
  connection: S3Connection,
  keyPrefix: string,
  timeoutNs: number,
): Promise<number> {
  const prefix = `${connection.bucket.folder}${keyPrefix}`;
  const request = { prefix, pageSize: BATCH_SIZE, endMs: () => endMsOf(timeoutNs) };
  // SAFETY: a faulty store may list objects outside the prefix.
  const selectOwn = (all: readonly ListedObject[]) =>
    all.filter(({ name }) => name.startsWith(prefix));
  const listOwn = async (): Promise<readonly ListedObject[]> => {
    const current = await listAllPages(connection, OBJECTS, request);
    if (current.type !== 'ok') throw new Error(`the listing failed: ${current.error}`);
    return selectOwn(current.objects);
  };
  const objects = await listOwn();
  const { hasMarkers, error } = await deleteAll(connection, objects, timeoutNs);
  if (error !== undefined) throw new Error(`a deletion failed: ${error}`);
  const left = objects.length === 0 ? [] : await listOwn();
  if (left.length > 0)
    throw new Error(
      `the store acknowledged the deletions, but still lists ${plural(left.length, 'object')}`,
    );
  const removed = `Gong removed ${plural(objects.length, 'object')}`;
  const listed = await listAllPages(connection, VERSIONS, request);
  if (listed.type !== 'ok') {
    // In a bucket with versions, each deletion leaves a marker.
    if (!hasMarkers && (objects.length > 0 || isUnsupported(listed))) return objects.length;
    throw new Error(
      `${removed}, but cannot list their old versions, which ${hasMarkers ? '' : 'may '}remain (${listed.error}); ${VERSIONS_ADVICE}`,
    );
  }
  const versions = selectOwn(listed.objects);
  const refusal = (await deleteAll(connection, versions, timeoutNs)).error;
  if (refusal === undefined) return objects.length;
  throw new Error(
    `${removed}, but up to ${plural(versions.length, 'old version')} remain (${refusal}); ${VERSIONS_ADVICE}`,
  );
}

interface Deletion {
  readonly hasMarkers: boolean;
  /** The first error, which ends the deletion. */
  readonly error?: string | undefined;
}

async function deleteAll(
  connection: S3Connection,
  objects: readonly ListedObject[],
  timeoutNs: number,
): Promise<Deletion> {
  let hasMarkers = false;
  for (let at = 0; at < objects.length; at += BATCH_SIZE) {
    const batch = objects.slice(at, at + BATCH_SIZE);
    const done =
      (await deleteBatch(connection, batch, endMsOf(timeoutNs))) ??
      (await deleteEach(connection, batch, timeoutNs));
    if (done.error !== undefined) return done;
    hasMarkers ||= done.hasMarkers;
  }
  return { hasMarkers };
}

/** Returns undefined if the store lacks the request DeleteObjects. */
async function deleteBatch(
  connection: S3Connection,
  batch: readonly ListedObject[],
  endMs: number,
): Promise<Deletion | undefined> {
  const entries = batch.map(
    ({ name, version }) =>
      `<Object>${formatElement('Key', name)}${version ? formatElement('VersionId', version) : ''}</Object>`,
  );
  const body = `<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${entries.join('')}</Delete>`;
  const headers = { 'content-md5': hash('md5', body, 'base64'), 'content-type': 'application/xml' };
  const request = { method: 'POST', query: { delete: '' }, headers, body } as const;
  const response = await connection.send(request, endMs);
  if (response.type !== 'ok')
    return isUnsupported(response) ? undefined : { hasMarkers: false, error: response.error };
  const [refused] = findElements(response.body, 'Error');
  if (refused !== undefined) return { hasMarkers: false, error: connection.describeError(refused) };
  const [result] = findElements(response.body, 'DeleteResult');
  if (result === undefined) return undefined;
  const isMarker = (entry: string): boolean => findText(entry, 'DeleteMarker') === 'true';
  return { hasMarkers: findElements(result, 'Deleted').some(isMarker) };
}

async function deleteEach(
  connection: S3Connection,
  batch: readonly ListedObject[],
  timeoutNs: number,
): Promise<Deletion> {
  let hasMarkers = false;
  for (const { name: object, version } of batch) {
    const request = { method: 'DELETE', object, query: { versionId: version } } as const;
    const response = await connection.send(request, endMsOf(timeoutNs));
    if (response.type === 'ok') hasMarkers ||= response.header('x-amz-delete-marker') === 'true';
    else if (response.code !== 'NoSuchKey') return { hasMarkers, error: response.error };
  }
  return { hasMarkers };
}
