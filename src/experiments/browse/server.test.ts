import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SAMPLE_MANIFEST } from '../../report/testing/sample-run.ts';
import { type ResultsHttpServer, serveRuns } from './server.ts';

const scratch = mkdtempSync(path.join(tmpdir(), 'gong-serve-'));
const results = path.join(scratch, 'results');
let server: ResultsHttpServer;

/** Writes a minimal run directory. */
function writeRun(name: string, config: object, verdict?: boolean): void {
  const directory = path.join(results, 'nightly', name);
  mkdirSync(directory, { recursive: true });
  const manifest = { ...SAMPLE_MANIFEST, ...config };
  writeFileSync(path.join(directory, 'manifest.json'), JSON.stringify(manifest));
  writeFileSync(path.join(directory, 'history.jsonl'), '{"index":0}\n');
  if (verdict === undefined) return;
  const keys = { total: 1, valid: 1, invalid: 0, unknown: 0 };
  const stored = { valid: verdict, keys, failures: [], stale: [], unknown: [], completed: 7 };
  writeFileSync(path.join(directory, 'verdict.json'), JSON.stringify(stored));
}

beforeAll(async () => {
  writeRun('20261220T030000Z-1', { workload: 'register', target: 'raft' }, true);
  writeRun('20261221T030000Z-2', { workload: '<script>alert(1)</script>', target: 'etcd' }, false);
  const newest = path.join(results, 'nightly', '20261221T030000Z-2');
  const policy = "default-src 'none'; script-src 'sha256-abc'";
  const meta = `<meta http-equiv="Content-Security-Policy" content="${policy}">`;
  writeFileSync(path.join(newest, 'report.html'), `<html>${meta}</html>`);
  writeFileSync(path.join(newest, 'foreign.html'), '<script>alert(1)</script>');
  writeFileSync(path.join(scratch, 'secret.txt'), 'secret');
  symlinkSync(path.join(scratch, 'secret.txt'), path.join(newest, 'link.txt'));
  symlinkSync(scratch, path.join(newest, 'logs'));
  symlinkSync('20261221T030000Z-2', path.join(results, 'nightly', 'latest'));
  server = await serveRuns(results, 0);
});

afterAll(async () => {
  await server[Symbol.asyncDispose]();
  rmSync(scratch, { recursive: true, force: true });
});

interface Reply {
  readonly status: number | undefined;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

/** Sends the request unchanged. `fetch` would resolve `..` and set the Host header itself. */
function sendRequest(target: string, options: http.RequestOptions = {}): Promise<Reply> {
  const { promise, resolve, reject } = Promise.withResolvers<Reply>();
  const { hostname, port } = new URL(server.url);
  const request = http.request({ hostname, port, path: target, ...options }, (response) => {
    let body = '';
    response.setEncoding('utf8');
    response.on('data', (text: string) => (body += text));
    response.on('end', () => {
      resolve({ status: response.statusCode, headers: response.headers, body });
    });
  });
  request.on('error', reject).end();
  return promise;
}

const RUN = '/runs/nightly/20261221T030000Z-2';

describe('the run list of gong serve', () => {
  test('shows every run, newest first, and escapes recorded text', async () => {
    const { status, body } = await sendRequest('/');
    expect(status).toBe(200);
    expect(body.indexOf('20261221T030000Z-2')).toBeLessThan(body.indexOf('20261220T030000Z-1'));
    expect(body).toContain('&lt;script&gt;alert(1)&lt;/script&gt;');
    expect(body).not.toContain('<script>alert');
  });

  test.for([
    ['verdict=valid', ['-1']],
    ['verdict=invalid', ['-2']],
    ['text=ETCD+nightly', ['-2']],
    ['text=nowhere', []],
    ['from=1', ['-1']],
    ['from=x&verdict=%3Cb%3E', ['-2', '-1']],
  ] as const)('shows the runs that match the filter %s', async ([query, seeds]) => {
    const { body } = await sendRequest(`/?${query}`);
    const shown = Array.from(
      body.matchAll(/Z(-\d)\/report\.html">\s*nightly/g),
      ([, seed]) => seed,
    );
    expect(shown).toEqual(seeds);
  });
});

test('gong serve lists the files of a run and offers them for download', async () => {
  const history = await sendRequest(`${RUN}/history.jsonl?download`);
  expect(history).toMatchObject({ status: 200, body: '{"index":0}\n' });
  expect(history.headers['content-disposition']).toContain('20261221T030000Z-2-history.jsonl');
  expect((await sendRequest(`${RUN}/`)).body).toContain('history.jsonl');
  expect((await sendRequest(RUN)).headers.location).toBe(`${RUN}/`);
  expect(await sendRequest(`${RUN}/history.jsonl`, { method: 'HEAD' })).toMatchObject({ body: '' });
});

test('gong serve renders a missing report on demand without writing it', async () => {
  const older = '/runs/nightly/20261220T030000Z-1';
  const { status, headers, body } = await sendRequest(`${older}/report.html`);
  expect(status).toBe(200);
  expect(headers['content-security-policy']).toContain("script-src 'sha256-");
  expect(body).toContain('<script type="application/json" id="data">');
  expect((await sendRequest(`${older}/`)).body).not.toContain('report.html');
});

test('the page of a run in progress reloads automatically unless ?still is given', async () => {
  const running = 'running/20261221T040000Z-3';
  const directory = path.join(results, running);
  mkdirSync(directory, { recursive: true });
  writeFileSync(path.join(directory, 'manifest.json'), JSON.stringify(SAMPLE_MANIFEST));
  const address = `/runs/${running}/report.html`;
  const followed = await sendRequest(address);
  expect(followed.body).toContain('"IN PROGRESS"');
  expect(Number(followed.headers['refresh'])).toBeGreaterThanOrEqual(2);
  expect((await sendRequest(`${address}?still`)).headers['refresh']).toBeUndefined();
  // An old modification time means that the run was killed.
  const then = new Date('2026-01-01');
  utimesSync(path.join(directory, 'manifest.json'), then, then);
  const ended = await sendRequest(address);
  expect(ended.headers['refresh']).toBeUndefined();
  expect(ended.body).not.toContain('"IN PROGRESS"');
  rmSync(path.join(results, 'running'), { recursive: true });
});

describe('the side-by-side page', () => {
  const first = 'run=nightly/20261220T030000Z-1';

  test('shows two runs and allows only its own script', async () => {
    const { status, headers, body } = await sendRequest(
      `/side-by-side?${first}&run=nightly/20261221T030000Z-2`,
    );
    expect(status).toBe(200);
    expect(headers['content-security-policy']).toContain("script-src 'sha256-");
    expect(body).toContain('/runs/nightly/20261221T030000Z-2/report.html');
  });

  test.each([
    ['', 400],
    [first, 400],
    [`${first}&${first}&${first}`, 400],
    [`${first}&run=nightly/nothing`, 404],
    [`${first}&run=../../etc`, 404],
    [`${first}&run=%2e%2e/%2e%2e/etc`, 404],
    [`${first}&run=nightly`, 404],
  ])('rejects the query "%s"', async (query, status) => {
    expect((await sendRequest(`/side-by-side?${query}`)).status).toBe(status);
  });
});

test('a report may run its own scripts, and no other file may run any', async () => {
  const policyOf = async (name: string) =>
    (await sendRequest(`${RUN}/${name}`)).headers['content-security-policy'];
  expect(await policyOf('report.html')).toContain("script-src 'sha256-abc'");
  expect(await policyOf('foreign.html')).toBe("default-src 'none'; sandbox");
  expect((await sendRequest('/')).headers['content-security-policy']).not.toContain(
    'unsafe-inline',
  );
});

test.each([
  `${RUN}/../../../../secret.txt`,
  `${RUN}/%2e%2e/%2e%2e/%2e%2e/%2e%2e/secret.txt`,
  `${RUN}/..%2f..%2f..%2f..%2fsecret.txt`,
  `${RUN}/%252e%252e/secret.txt`,
  `${RUN}/..%5c..%5csecret.txt`,
  `${RUN}/link.txt`,
  `${RUN}/logs/secret.txt`,
  `${RUN}/history.jsonl%00.txt`,
  `${RUN}//history.jsonl`,
  `${RUN}/%zz`,
  '/runs/',
  '/runs/nowhere',
  '/etc/passwd',
])('gong serve responds with 404 to the unsafe or unknown path %s', async (target) => {
  const { status, body } = await sendRequest(target);
  expect(status).toBe(404);
  expect(body).not.toContain('secret\n');
});

test('gong serve follows a symbolic link inside the results directory', async () => {
  expect((await sendRequest('/runs/nightly/latest/history.jsonl')).status).toBe(200);
});

test.each(['example.com', 'example.com:80', '127.0.0.1', 'localhost.example.com'])(
  'gong serve rejects a request with the Host header "%s"',
  async (host) => {
    expect(await sendRequest('/', { headers: { host } })).toMatchObject({ status: 403 });
  },
);

test.each(['POST', 'PUT', 'DELETE', 'OPTIONS'])(
  'gong serve rejects the method %s',
  async (method) => {
    const { status, headers } = await sendRequest('/', { method });
    expect({ status, allow: headers.allow }).toEqual({ status: 405, allow: 'GET, HEAD' });
  },
);

test('a port that is in use gives an error that suggests --port', async () => {
  const port = Number(new URL(server.url).port);
  await expect(serveRuns(results, port)).rejects.toMatchObject({
    kind: 'infrastructure',
    code: 'GONG-E298',
    fix: expect.stringContaining('--port') as unknown,
  });
});
