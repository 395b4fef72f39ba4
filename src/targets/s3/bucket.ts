/** Finds the bucket and the login for a URL. */
import { isIP } from 'node:net';
import { addressOf, variableOf, withVariable } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { registerSecret } from '../../lib/secrets.ts';
import { UrlParameters } from '../endpoints/parameters.ts';
import { loadTls } from '../endpoints/tls.ts';
import { endpointError, parseEndpointUrl } from '../endpoints/url.ts';
import type { TlsOptions } from '../http/connection.ts';
import { BUCKET_PATTERN, type S3Settings } from './settings.ts';
import { type Credentials, encodePath } from './signature.ts';

export interface Bucket {
  readonly name: string;
  /** Precedes the name of every object. It is empty, or ends with a slash. */
  readonly folder: string;
  readonly region: string;
  /** True if the bucket is a part of the host name instead of the path. */
  readonly isVirtualHost: boolean;
  /** Undefined for anonymous requests. */
  readonly credentials: Credentials | undefined;
  readonly tls: TlsOptions;
}

export interface Endpoint {
  /** See `AcceptedEndpoints.urls`. It names the bucket, so that a stored run shows where its objects are. */
  readonly url: string;
  readonly bucket: Bucket;
}

const DEFAULT_REGION = 'us-east-1';
const TEST_BUCKET = 'gong';
const TEST_CREDENTIALS: Credentials = { accessKey: 'gong-test', secretKey: 'gong-test-secret' };
const URL_FORM = 'https://KEY:SECRET@HOST/BUCKET?region=REGION';

const unlessEmpty = (text: string | undefined): string | undefined => text?.trim() || undefined;

/** A proxy or a store may resolve such a name to one outside its prefix. */
export function hasDotSegment(name: string): boolean {
  return /(?:^|[/\\])\.\.?(?:[/\\]|$)/.test(name);
}

/** Returns the bucket on nodes that Gong starts. @throws UserError (`usage`) */
export function chooseTestBucket({ bucket, credentials }: S3Settings): Bucket {
  const isTest = credentials === 'test';
  return {
    name: bucket || TEST_BUCKET,
    folder: '',
    region: (isTest ? undefined : readRegion()) ?? DEFAULT_REGION,
    isVirtualHost: false,
    credentials: isTest ? TEST_CREDENTIALS : readEnvironmentCredentials(),
    tls: {},
  };
}

/** Parses the URLs of `--endpoints`. @throws UserError (`usage`, GONG-E484) */
export function parseEndpoints(urls: readonly string[], settings: S3Settings): readonly Endpoint[] {
  const all = urls.map((url) => parseEndpoint(url, settings));
  const places = all.map(({ bucket }) => `${bucket.name}/${bucket.folder}`);
  const other = urls.find((_, i) => places[i] !== places[0]);
  if (other === undefined) return all;
  throw endpointError(
    other,
    'names another bucket or folder than the first endpoint',
    'the endpoints must serve the same objects, or every write would seem lost',
    'use the same path in all URLs',
  );
}

function parseEndpoint(url: string, settings: S3Settings): Endpoint {
  const { scheme, user, password, host, path, parameters } = parseEndpointUrl(url);
  const refuse = (problem: string, why: string, fix = `use the form ${URL_FORM}`): Error =>
    endpointError(url, problem, why, fix);
  if (scheme !== 'http' && scheme !== 'https')
    throw refuse('is not an HTTP URL', 'the s3 target needs the address of the server');
  const [name = '', ...folders] = (path || settings.bucket).split('/');
  if (!BUCKET_PATTERN.test(name))
    throw refuse(
      name === '' ? 'names no bucket' : 'has an invalid bucket name',
      'the path of the URL must start with an existing bucket',
      `use the form ${URL_FORM}, or pass --set s3.bucket=NAME`,
    );
  if (settings.bucket !== '' && settings.bucket !== name)
    throw refuse('names another bucket than s3.bucket', 'a run has one bucket', 'remove s3.bucket');
  if (folders.includes('') || hasDotSegment(path))
    throw refuse('has an empty folder, or a folder . or ..', 'stores disagree on their meaning');
  if (user !== undefined && !(user && password))
    throw refuse('has an incomplete login', 'a login is an access key and its secret');
  const query = new UrlParameters(url, parameters);
  const region = query.read('region') ?? readRegion() ?? DEFAULT_REGION;
  if (!/^[\w.-]+$/.test(region))
    throw refuse('has an invalid region', 'the region of the URL or of AWS_REGION is no name');
  const isVirtualHost = query.choose('addressing', { path: false, virtual: true }) ?? false;
  if (isVirtualHost && (isIP(host) !== 0 || !/^[a-z\d.-]+$/.test(name)))
    throw refuse(
      'cannot have addressing=virtual',
      'the bucket and the host do not form a host name',
      'remove the parameter',
    );
  query.finish();
  const caFile = scheme === 'https' ? unlessEmpty(process.env['AWS_CA_BUNDLE']) : undefined;
  const bucket: Bucket = {
    name,
    folder: folders.map((one) => `${one}/`).join(''),
    region,
    isVirtualHost,
    credentials:
      user && password
        ? checkCredentials({ accessKey: user, secretKey: password })
        : readEnvironmentCredentials(),
    tls: caFile === undefined ? {} : loadTls(url, { verification: 'name', caFile }),
  };
  const variable = variableOf(url);
  const located = `${new URL(addressOf(url)).origin}/${encodePath([name, ...folders].join('/'))}`;
  return { url: variable === undefined ? url : withVariable(located, variable), bucket };
}

function readRegion(): string | undefined {
  return unlessEmpty(process.env['AWS_REGION']) ?? unlessEmpty(process.env['AWS_DEFAULT_REGION']);
}

function readEnvironmentCredentials(): Credentials | undefined {
  const [accessKey, secretKey] = [
    process.env['AWS_ACCESS_KEY_ID'],
    process.env['AWS_SECRET_ACCESS_KEY'],
  ].map(unlessEmpty);
  if (accessKey === undefined && secretKey === undefined) return undefined;
  if (accessKey === undefined || secretKey === undefined)
    throw invalidLoginError('only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set');
  const sessionToken = unlessEmpty(process.env['AWS_SESSION_TOKEN']);
  return checkCredentials({ accessKey, secretKey, sessionToken });
}

function checkCredentials(credentials: Credentials): Credentials {
  const { accessKey, secretKey, sessionToken = '' } = credentials;
  registerSecret(secretKey);
  registerSecret(sessionToken);
  if (/^[\x20-\x7e]*$/.test(accessKey + sessionToken)) return credentials;
  throw invalidLoginError('the access key or the session token is not printable ASCII');
}

function invalidLoginError(why: string): Error {
  const fix = `set both AWS variables, or put a URL of the form ${URL_FORM} into a variable`;
  return usageError({ code: 'GONG-E923', what: 'the login for S3 is invalid', why, fix });
}
