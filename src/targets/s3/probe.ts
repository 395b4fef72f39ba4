import type { NodeStatus, ProbeFailure } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { describeEndpoint } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { ProbeConnections } from '../endpoints/probe-connections.ts';
import { explainTlsError, type TlsFixes } from '../endpoints/tls.ts';
import { KEY_PREFIX_STEM } from '../key-prefix.ts';
import { endMsOf, type S3Connection, type S3Failure } from './connection.ts';

/** A read is the cheapest request whose error has a code. In a running store, Gong never writes this object. */
const PROBE_OBJECT = `${KEY_PREFIX_STEM}probe`;
const CREATION_TIMEOUT_NS = 5 * SECOND;

const TLS_FIXES: TlsFixes = {
  'no-tls': 'use http:// for a store without TLS',
  'unknown-ca': 'name the CA file in AWS_CA_BUNDLE',
  'wrong-name': 'use the host name of the certificate',
  'client-certificate': 'use an endpoint that needs no client certificate',
};

/** Returns undefined if the store serves the bucket. */
async function readProbeObject(
  connection: S3Connection,
  endMs: number,
): Promise<S3Failure | undefined> {
  const object = `${connection.bucket.folder}${PROBE_OBJECT}`;
  const response = await connection.send({ method: 'GET', object }, endMs);
  return response.type === 'ok' || response.code === 'NoSuchKey' ? undefined : response;
}

/** Probes the nodes of a store, and creates the bucket on those that Gong has started. */
export class BucketProber {
  readonly #open: (url: string) => S3Connection;
  readonly #connections: ProbeConnections<S3Connection>;
  /** For each node, whether its last response has denied that the bucket exists. */
  readonly #lacksBucket = new Map<string, boolean>();
  #needsBucket = false;
  #creation: Promise<S3Failure | undefined> | undefined;

  constructor(open: (url: string) => S3Connection) {
    this.#open = open;
    this.#connections = new ProbeConnections(open, (url) => url.startsWith('https:'));
  }

  get hasBucketVanished(): boolean {
    return this.#lacksBucket.size > 0 && this.#lacksBucket.values().every(Boolean);
  }

  /** Lets the next probes create the bucket. A bucket that vanishes later is not created again. */
  allowCreation(): void {
    this.#needsBucket = true;
  }

  async probe(url: string, timeoutNs: number): Promise<NodeStatus | ProbeFailure> {
    if (this.#needsBucket) {
      // Of two concurrent creations, the one that fails may undo the other.
      this.#creation ??= this.#create(url).finally(() => (this.#creation = undefined));
      const refusal = await this.#creation;
      if (refusal !== undefined) return toProbeFailure(refusal);
    }
    // A connection is kept only after a defined result.
    const { failure } = await this.#connections.lend(url, timeoutNs, async (lent, limitNs) => ({
      failure: await readProbeObject(lent, endMsOf(limitNs)),
    }));
    if (failure === undefined || failure.code === 'NoSuchBucket')
      this.#lacksBucket.set(url, failure !== undefined);
    return failure === undefined ? {} : toProbeFailure(failure);
  }

  /** Also waits for two writes, because a new SeaweedFS accepts one, and then none for 15 s. */
  async #create(url: string): Promise<S3Failure | undefined> {
    await using connection = this.#open(url);
    const endMs = endMsOf(CREATION_TIMEOUT_NS);
    let response = await connection.send({ method: 'HEAD' }, endMs);
    if (response.type !== 'ok')
      response = await connection.send({ method: 'PUT', body: '' }, endMs);
    const write = { method: 'PUT', object: PROBE_OBJECT, body: '0' } as const;
    if (response.type === 'ok' || response.code === 'BucketAlreadyOwnedByYou')
      response = await connection.send(write, endMs);
    if (response.type === 'ok') response = await connection.send(write, endMs);
    this.#needsBucket = response.type !== 'ok';
    if (response.type === 'ok') return undefined;
    const isDenied = response.status === 401 || response.status === 403;
    const advice = isDenied
      ? '; docs/guides/object-stores.md names the login that the store must accept'
      : '';
    return { ...response, error: `cannot prepare the bucket: ${response.error}${advice}` };
  }
}

function toProbeFailure({ error }: S3Failure): ProbeFailure {
  return { failure: error, isTimeout: error.includes('timed out') };
}

/**
 * Checks that the login can read the bucket of a running store.
 *
 * @throws UserError (`usage`) if waiting will not help, and another error if it may
 */
export async function requireBucket(
  connection: S3Connection,
  url: string,
  timeoutNs: number,
): Promise<void> {
  const failure = await readProbeObject(connection, endMsOf(timeoutNs));
  if (failure === undefined) return;
  const { type, status, error } = failure;
  if (status === undefined || type === 'info')
    throw explainTlsError(url, error, TLS_FIXES) ?? new Error(`${describeEndpoint(url)}: ${error}`);
  throw usageError({
    code: 'GONG-E923',
    what: `${describeEndpoint(url)} does not serve the bucket ${connection.bucket.name}`,
    why: `a read of an absent object returned ${error}`,
    fix: adviseOnAccess(connection, failure),
  });
}

function adviseOnAccess({ bucket }: S3Connection, { status, code, error }: S3Failure): string {
  if (code === 'NoSuchBucket') return 'create the bucket, or correct its name';
  if (status === 301 || status === 307 || /region/i.test(error))
    return `use the host of the bucket's region, and add ?region=NAME to the URL; Gong used ${bucket.region}`;
  if (code === undefined) return 'check that the URL names the S3 port of the store';
  if (bucket.credentials === undefined)
    return 'put KEY:SECRET@ into the URL in a variable, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
  return 'check the access key, the secret and the clock of this machine; the login needs s3:GetObject and s3:ListBucket';
}
