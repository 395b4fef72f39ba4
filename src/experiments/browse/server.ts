import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  createOverviewReader,
  renderFileListPage,
  renderIndexPage,
  type ResultsOverview,
} from './pages.ts';
import { renderReportOnDemand, renderRunComparison } from './reports.ts';
import { resolveServedFile, type ServedFile, contentType } from './run-files.ts';
import { type RunFilter, RunListingCache } from './run-index.ts';
import { renderServedRuns } from './run-table.ts';
import { renderStoredPage } from './rewrite.ts';
import { cachedPageBundle } from '../../report/html/bundle.ts';
import { cspHashSource } from '../../report/html/shell.ts';

const LISTEN_HOST = '127.0.0.1';
const RUNS_PER_PAGE = 100;
/** The policy of a page and the style of an image are searched for in this many leading bytes. */
const CSP_SEARCH_BYTES_MAX = 1 << 16;
const DEFAULT_CSP = "default-src 'none'; base-uri 'none'; frame-ancestors 'none'";
const SANDBOX_CSP = "default-src 'none'; sandbox";
const HTML_CONTENT_TYPE = 'text/html; charset=utf-8';

export interface ResultsHttpServer extends AsyncDisposable {
  readonly url: string;
}

/**
 * Serves a results directory, read-only, to browsers on this machine.
 *
 * SAFETY: the server listens only on loopback and checks the Host header, which defeats DNS
 * rebinding.
 *
 * @param port - 0 selects a free port
 * @throws UserError (`infrastructure`, GONG-E298) if it cannot listen on the port
 */
export async function serveRuns(resultsDir: string, port: number): Promise<ResultsHttpServer> {
  const site = {
    resultsDir,
    runs: new RunListingCache(resultsDir),
    readOverview: createOverviewReader(resultsDir),
  };
  const server = http.createServer((request, response) => {
    handleRequest(site, request, response).catch((error: unknown) => {
      // A browser that disconnects during a download is not an error.
      if (response.headersSent) response.destroy();
      else sendError(response, httpStatusOf(error), errorMessage(error));
    });
  });
  try {
    await once(server.listen(port, LISTEN_HOST), 'listening');
  } catch (cause) {
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E298',
      what: `cannot listen on port ${port}`,
      why: errorMessage(cause),
      fix: 'pass another port with --port, or --port 0 for any free port',
      cause,
    });
  }
  const closing = new AbortController();
  const reading = site.runs.preloadCache(closing.signal).catch(() => {});
  return {
    url: `http://${LISTEN_HOST}:${(server.address() as AddressInfo).port}/`,
    async [Symbol.asyncDispose]() {
      closing.abort();
      await reading;
      const closed = server[Symbol.asyncDispose]();
      server.closeAllConnections();
      await closed;
    },
  };
}

/** A usage error means that the requested directory contains no readable result. */
function httpStatusOf(error: unknown): number {
  return error instanceof UserError && error.kind === 'usage' ? 404 : 500;
}

interface RunServerContext {
  readonly resultsDir: string;
  readonly runs: RunListingCache;
  readonly readOverview: () => Promise<ResultsOverview>;
}

async function handleRequest(
  site: RunServerContext,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('referrer-policy', 'no-referrer');
  response.setHeader('cross-origin-resource-policy', 'same-origin');
  response.setHeader('content-security-policy', DEFAULT_CSP);
  if (!hasLocalHostHeader(request)) return sendError(response, 403, 'invalid Host header');
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD');
    return sendError(response, 405, 'method not allowed: the server is read-only');
  }
  // The path is split by hand, because `URL` would resolve `..` before it could be rejected.
  const [target = '/', query = ''] = (request.url ?? '/').split('?', 2);
  if (target === '/') return sendIndex(site, new URLSearchParams(query), response);
  if (target === '/style.css') {
    return sendText(response, 'text/css; charset=utf-8', (await cachedPageBundle()).style);
  }
  if (target === '/side-by-side') {
    return sendSideBySide(site, new URLSearchParams(query).getAll('run'), response);
  }
  const inRuns = /^\/runs\/(.+)$/.exec(target)?.[1];
  const found = inRuns === undefined ? undefined : await resolveServedFile(site.resultsDir, inRuns);
  if (found === undefined) return sendMissingPage(site, inRuns ?? '', query, response);
  if (!found.isDirectory) return sendFile(found, query === 'download', request, response);
  if (target.endsWith('/')) return sendDirectoryListing(found, target, response);
  response.writeHead(308, { location: `${target}/` }).end();
}

function hasLocalHostHeader({ headers, socket }: http.IncomingMessage): boolean {
  const names = [LISTEN_HOST, 'localhost'].map((name) => `${name}:${socket.localPort}`);
  return names.includes(headers.host ?? '');
}

async function sendIndex(
  { runs, readOverview }: RunServerContext,
  query: URLSearchParams,
  response: http.ServerResponse,
): Promise<void> {
  const from = Number(query.get('from') ?? 0);
  const filter: RunFilter = {
    verdict: query.get('verdict') ?? '',
    text: query.get('text') ?? '',
    from: Number.isSafeInteger(from) && from > 0 ? from : 0,
  };
  const found = await runs.listFilteredRunPage(filter, RUNS_PER_PAGE);
  const content = renderServedRuns(found, filter, RUNS_PER_PAGE);
  sendReport(
    await renderIndexPage(await readOverview(), { total: found.total, content }),
    response,
  );
}

/** Renders the page of a result that has none, without writing it. */
async function sendMissingPage(
  { resultsDir }: RunServerContext,
  requested: string,
  query: string,
  response: http.ServerResponse,
): Promise<void> {
  const [, parent = '', name = ''] = /^(.+)\/([^/]+\.html)$/.exec(requested) ?? [];
  const found = await resolveServedFile(resultsDir, parent);
  if (found?.isDirectory !== true) return sendError(response, 404, 'page not found');
  const { text, refreshS } =
    name === 'report.html'
      ? await renderReportOnDemand(found.file, query !== 'still')
      : { text: await renderStoredPage(found.file, name), refreshS: undefined };
  if (text === undefined) return sendError(response, 404, 'page not found');
  if (refreshS !== undefined) response.setHeader('refresh', String(refreshS));
  sendReport(text, response);
}

/** Sends a report with the content security policy that it declares. */
function sendReport(text: string, response: http.ServerResponse): void {
  response.setHeader('content-security-policy', `${readDeclaredCsp(text)}; frame-ancestors 'none'`);
  sendText(response, HTML_CONTENT_TYPE, text);
}

async function sendSideBySide(
  { resultsDir }: RunServerContext,
  names: readonly string[],
  response: http.ServerResponse,
): Promise<void> {
  if (names.length !== 2) {
    return sendError(response, 400, `select exactly two runs, not ${names.length}`);
  }
  const text = await renderRunComparison(resultsDir, names);
  if (text === undefined) sendError(response, 404, 'one of the selected runs does not exist');
  else sendReport(text, response);
}

async function sendDirectoryListing(
  { file }: ServedFile,
  address: string,
  response: http.ServerResponse,
): Promise<void> {
  const names = (await readdir(file)).toSorted();
  const files: { readonly name: string; readonly bytes: number | undefined }[] = [];
  for (const name of names) {
    const found = await resolveServedFile(file, encodeURIComponent(name));
    if (found === undefined) continue;
    files.push({ name, bytes: found.isDirectory ? undefined : found.bytes });
  }
  sendReport(await renderFileListPage(decodeURI(address), files), response);
}

async function sendFile(
  { file, bytes }: ServedFile,
  isDownload: boolean,
  { method }: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  const type = contentType(file);
  response.setHeader('content-security-policy', await chooseCspHeader(file));
  if (isDownload) {
    const run = path.basename(path.dirname(file));
    const name = encodeURIComponent(`${run}-${path.basename(file)}`);
    response.setHeader('content-disposition', `attachment; filename*=UTF-8''${name}`);
  }
  response.writeHead(200, { 'content-type': type, 'content-length': bytes });
  if (method === 'HEAD' || bytes === 0) return void response.end();
  // A run in progress may have grown since, so the response is limited to the announced length.
  await pipeline(createReadStream(file, { end: bytes - 1 }), response);
}

/**
 * Returns the content security policy for a file. A report declares its own scripts by hash, an SVG
 * image may use its inline styles, and all other files are sandboxed.
 */
async function chooseCspHeader(file: string): Promise<string> {
  const extension = path.extname(file);
  if (extension !== '.html' && extension !== '.svg') return SANDBOX_CSP;
  const head = (await buffer(createReadStream(file, { end: CSP_SEARCH_BYTES_MAX - 1 }))).toString();
  if (extension === '.html') return readDeclaredCsp(head);
  const hashes = Array.from(head.matchAll(/<style>([^<]*)<\/style>/g), ([, style = '']) =>
    cspHashSource(style),
  );
  return `default-src 'none'; style-src ${hashes.join(' ') || "'none'"}; sandbox`;
}

/** Returns the policy that a page declares, or a sandbox if it declares none or an unsafe one. */
function readDeclaredCsp(text: string): string {
  const own = /<meta http-equiv="Content-Security-Policy" content="([^"<>]*)"\s*\/?>/i.exec(
    text,
  )?.[1];
  return own === undefined || /unsafe|https?:|\*/.test(own) ? SANDBOX_CSP : own;
}

function sendText(response: http.ServerResponse, type: string, text: string): void {
  response.writeHead(200, {
    'content-type': type,
    'content-length': Buffer.byteLength(text),
    'cache-control': 'no-cache',
  });
  response.end(text);
}

function sendError(response: http.ServerResponse, status: number, why: string): void {
  const text = `${why}\n`;
  response.writeHead(status, {
    'content-type': 'text/plain; charset=utf-8',
    'content-length': Buffer.byteLength(text),
  });
  response.end(text);
}
