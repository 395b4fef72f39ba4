import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { UserError } from '../../lib/user-error.ts';
import { filesPage, runsPage } from './pages.ts';
import { makeReport, makeSideBySide } from './reports.ts';
import { findFile, type FoundFile, typeOf } from './run-files.ts';
import { type RunFilter, RunIndex } from './run-index.ts';
import { STYLE } from '../html/style.ts';

const HOST = '127.0.0.1';
const PAGE_SIZE = 100;
/** A page says its policy, and an image its style, in its first so many bytes. */
const HEAD_BYTES = 1 << 16;
const OWN_POLICY =
  "default-src 'none'; style-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

export interface RunServer extends AsyncDisposable {
  readonly url: string;
}

/**
 * Shows the runs of a results directory to browsers of this machine. It writes nothing.
 *
 * SAFETY: it listens on loopback only, and answers only requests for that address: a page of another site whose
 * name leads here (DNS rebinding) gets nothing.
 *
 * @param port - 0 for any that is free
 * @throws UserError (`infrastructure`, GONG-E298) when it cannot listen there
 */
export async function serveRuns(resultsDir: string, port: number): Promise<RunServer> {
  const site = { resultsDir, runs: new RunIndex(resultsDir) };
  const server = http.createServer((request, response) => {
    answer(site, request, response).catch((error: unknown) => {
      // A browser that goes away while a file is sent is no failure.
      if (response.headersSent) response.destroy();
      else
        refuse(response, statusOf(error), error instanceof Error ? error.message : String(error));
    });
  });
  const listening = Promise.withResolvers<void>();
  server.once('error', listening.reject);
  server.listen(port, HOST, listening.resolve);
  try {
    await listening.promise;
  } catch (cause) {
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E298',
      what: `nothing can be served on port ${port}`,
      why: cause instanceof Error ? cause.message : String(cause),
      fix: 'pass another one with --port, or --port 0 for any that is free',
      cause,
    });
  }
  const closing = new AbortController();
  const reading = site.runs.readAhead(closing.signal).catch(() => {});
  const address = server.address();
  const actual = typeof address === 'object' && address !== null ? address.port : port;
  return {
    url: `http://${HOST}:${actual}/`,
    async [Symbol.asyncDispose]() {
      closing.abort();
      await reading;
      const closed = Promise.withResolvers<void>();
      server.close(() => closed.resolve());
      server.closeAllConnections();
      await closed.promise;
    },
  };
}

/** A directory that holds no run was asked for by mistake. */
function statusOf(error: unknown): number {
  return error instanceof UserError && error.kind === 'usage' ? 404 : 500;
}

interface Site {
  readonly resultsDir: string;
  readonly runs: RunIndex;
}

async function answer(
  site: Site,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('referrer-policy', 'no-referrer');
  response.setHeader('cross-origin-resource-policy', 'same-origin');
  response.setHeader('content-security-policy', OWN_POLICY);
  if (!isOwnHost(request)) return refuse(response, 403, 'this address is not served here');
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD');
    return refuse(response, 405, 'runs can only be looked at');
  }
  // Taken apart by hand: a URL would resolve `..` before anybody could refuse it.
  const [target = '/', query = ''] = (request.url ?? '/').split('?', 2);
  if (target === '/') return sendRuns(site, new URLSearchParams(query), response);
  if (target === '/style.css') return send(response, 'text/css; charset=utf-8', STYLE);
  if (target === '/side-by-side') {
    return sendSideBySide(site, new URLSearchParams(query).getAll('run'), response);
  }
  const inRuns = /^\/runs\/(.+)$/.exec(target)?.[1];
  const found = inRuns === undefined ? undefined : await findFile(site.resultsDir, inRuns);
  if (found === undefined && inRuns?.endsWith('/report.html') === true) {
    const run = await findFile(site.resultsDir, inRuns.slice(0, -'/report.html'.length));
    if (run?.isDirectory === true) {
      const { text, againS } = await makeReport(run.file, query !== 'still');
      if (againS !== undefined) response.setHeader('refresh', String(againS));
      return sendReport(text, response);
    }
  }
  if (found === undefined) return refuse(response, 404, 'there is no such page');
  if (!found.isDirectory) return sendFile(found, query === 'download', request, response);
  if (target.endsWith('/')) return sendDirectory(found, target, response);
  response.writeHead(308, { location: `${target}/` }).end();
}

/** Whether the request names this machine and this port. */
function isOwnHost({ headers, socket }: http.IncomingMessage): boolean {
  const names = [HOST, 'localhost'].map((name) => `${name}:${socket.localPort}`);
  return names.includes(headers.host ?? '');
}

async function sendRuns(
  { resultsDir, runs }: Site,
  query: URLSearchParams,
  response: http.ServerResponse,
): Promise<void> {
  const from = Number(query.get('from') ?? 0);
  const filter: RunFilter = {
    verdict: query.get('verdict') ?? '',
    text: query.get('text') ?? '',
    from: Number.isSafeInteger(from) && from > 0 ? from : 0,
  };
  const found = await runs.page(filter, PAGE_SIZE);
  const hasNights = existsSync(path.join(resultsDir, 'nights'));
  send(
    response,
    'text/html; charset=utf-8',
    runsPage(found, filter, { size: PAGE_SIZE, hasNights }),
  );
}

/** A page that says itself what may run in it. */
function sendReport(text: string, response: http.ServerResponse): void {
  response.setHeader('content-security-policy', policyIn(text));
  send(response, 'text/html; charset=utf-8', text);
}

async function sendSideBySide(
  { resultsDir }: Site,
  names: readonly string[],
  response: http.ServerResponse,
): Promise<void> {
  if (names.length !== 2) {
    return refuse(response, 400, `tick two runs in the list, not ${names.length}`);
  }
  const text = await makeSideBySide(resultsDir, names);
  if (text === undefined) refuse(response, 404, 'one of these runs is not there');
  else sendReport(text, response);
}

async function sendDirectory(
  { file }: FoundFile,
  address: string,
  response: http.ServerResponse,
): Promise<void> {
  const names = (await readdir(file)).toSorted();
  const files: { readonly name: string; readonly bytes: number | undefined }[] = [];
  for (const name of names) {
    const found = await findFile(file, encodeURIComponent(name));
    if (found === undefined) continue;
    files.push({ name, bytes: found.isDirectory ? undefined : found.bytes });
  }
  send(response, 'text/html; charset=utf-8', filesPage(decodeURI(address), files));
}

async function sendFile(
  { file, bytes }: FoundFile,
  isDownload: boolean,
  { method }: http.IncomingMessage,
  response: http.ServerResponse,
): Promise<void> {
  const type = typeOf(file);
  response.setHeader('content-security-policy', await policyOf(file));
  if (isDownload) {
    const run = path.basename(path.dirname(file));
    const name = encodeURIComponent(`${run}-${path.basename(file)}`);
    response.setHeader('content-disposition', `attachment; filename*=UTF-8''${name}`);
  }
  response.writeHead(200, { 'content-type': type, 'content-length': bytes });
  if (method === 'HEAD') return void response.end();
  // A run that goes on may have grown since: no more than was announced.
  if (bytes === 0) return void response.end();
  await pipeline(createReadStream(file, { end: bytes - 1 }), response);
}

/**
 * What a file may do in a browser. A report says itself which of its scripts are its own, by their hashes; an image
 * has its style. Everything else only shows.
 */
async function policyOf(file: string): Promise<string> {
  const extension = path.extname(file);
  if (extension !== '.html' && extension !== '.svg') return "default-src 'none'; sandbox";
  await using handle = await open(file);
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  const head = buffer.toString('utf8', 0, bytesRead);
  if (extension === '.html') return policyIn(head);
  const hashes = Array.from(
    head.matchAll(/<style>([^<]*)<\/style>/g),
    ([, style = '']) => `'sha256-${createHash('sha256').update(style).digest('base64')}'`,
  );
  return `default-src 'none'; style-src ${hashes.join(' ') || "'none'"}; sandbox`;
}

/** The policy that a report names itself. */
function policyIn(text: string): string {
  const own = /<meta http-equiv="Content-Security-Policy" content="([^"<>]*)"\s*\/?>/i.exec(
    text,
  )?.[1];
  return own === undefined || /unsafe|https?:|\*/.test(own) ? "default-src 'none'; sandbox" : own;
}

function send(response: http.ServerResponse, type: string, text: string): void {
  response.writeHead(200, {
    'content-type': type,
    'content-length': Buffer.byteLength(text),
    'cache-control': 'no-cache',
  });
  response.end(text);
}

function refuse(response: http.ServerResponse, status: number, why: string): void {
  const text = `${why}\n`;
  response.writeHead(status, {
    'content-type': 'text/plain; charset=utf-8',
    'content-length': Buffer.byteLength(text),
  });
  response.end(text);
}
