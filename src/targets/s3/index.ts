import type { Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { variableOf } from '../../lib/endpoint.ts';
import { UserError } from '../../lib/user-error.ts';
import { BASIC_FOOTPRINT, extendFullStorePattern } from '../footprint.ts';
import { SharedRequestMeter } from '../request-meter.ts';
import { type Bucket, chooseTestBucket, type Endpoint, parseEndpoints } from './bucket.ts';
import { S3Client, type StoreBehaviour, SUPPORTED_MODELS } from './client.ts';
import { S3Connection } from './connection.ts';
import { BucketProber, requireBucket } from './probe.ts';
import { removeObjects } from './remove-objects.ts';
import { s3Settings } from './settings.ts';

/** At Amazon's prices, a command then costs less than one US dollar. */
const DEFAULT_REQUEST_LIMIT = { requests: 100_000, bytes: 2 ** 30 };

/** Creates the target for any store with the API of Amazon S3. */
export function makeS3Target(): Target {
  const meter = new SharedRequestMeter(DEFAULT_REQUEST_LIMIT);
  const store: StoreBehaviour = { conditions: new Set() };
  let settings = s3Settings.parse({});
  /** Empty if Gong starts the nodes. */
  let endpoints: readonly Endpoint[] = [];

  function findBucket(url: string): Bucket {
    if (endpoints.length === 0) return chooseTestBucket(settings);
    // A restarted container may have another address.
    const found =
      endpoints.find((one) => one.url === url) ??
      endpoints.find((one) => variableOf(one.url) === variableOf(url));
    return defined(found ?? endpoints[0], 'no endpoint').bucket;
  }
  const open = (url: string) => new S3Connection(url, findBucket(url), meter);
  const prober = new BucketProber(open);

  return {
    name: 's3',
    readModes: ['default'],
    functions: ['read', 'write', 'cas', 'delete', 'upload', 'list'],
    clientSettings: Object.keys(s3Settings.resolve({})),
    meter,
    resolveSettings: s3Settings.resolve,
    promises: ({ settings: resolved }) => ({
      consistency: 'linearizable',
      models: SUPPORTED_MODELS.filter(
        (model) => resolved['s3.conditions'] !== 'none' || ['register', 'listing'].includes(model),
      ),
    }),
    acceptEndpoints(urls, given) {
      endpoints = parseEndpoints(urls, s3Settings.parse(selectOwn(given)));
      const accepted = endpoints.map(({ url }) => url);
      return { urls: accepted, warnings: [], replacedSettings: ['s3.bucket', 's3.credentials'] };
    },
    async readServerSettings({ timeoutNs }) {
      for (const { url } of endpoints) {
        await using connection = open(url);
        await requireBucket(connection, url, timeoutNs);
      }
      return {};
    },
    attach(context) {
      settings = s3Settings.parse(selectOwn(context.settings));
      // SAFETY: Gong creates no bucket in a running store.
      if (endpoints.length === 0 && context.storesNothing !== true) prober.allowCreation();
      return {
        watchData: () => () =>
          prober.hasBucketVanished ? `the bucket ${findBucket('').name}` : undefined,
        [Symbol.asyncDispose]: async () => {},
      };
    },
    attachAsServer(given) {
      settings = s3Settings.parse(selectOwn(given));
      prober.allowCreation();
    },
    probe: (url, timeoutNs) =>
      prober.probe(url, timeoutNs).catch((error: unknown) => {
        // The clients report the request limit. The node must not seem to be down.
        if (error instanceof UserError && meter.loadEnd.aborted) return {};
        throw error;
      }),
    connect: (url, { model }) => new S3Client(open(url), { model, settings, store }),
    footprint: {
      ...BASIC_FOOTPRINT,
      describe(keyPrefix) {
        const { name, folder } = findBucket('');
        return `objects in the bucket ${name} whose names start with ${folder}${keyPrefix}`;
      },
      fullStorePattern: extendFullStorePattern(/^507 |^4\d\d \w*QuotaExceeded/),
      async removeKeys({ urls: [url = ''], timeoutNs }, keyPrefix) {
        await using connection = open(url);
        return await removeObjects(connection, keyPrefix, timeoutNs);
      },
    },
  };
}

/** The settings of a run also include those of a target file or a driver. */
function selectOwn(all: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(all).filter(([name]) => name.startsWith('s3.')));
}
