/**
 * A baseline server that reads each request and returns a canned response. Comparing a store's
 * throughput with this server's shows the cost of the store itself.
 *
 * It takes `--port N`, reads `CannedResponses` as JSON from the first line of its standard input,
 * and exits when that input closes.
 */
import http from 'node:http';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import type { CannedResponses } from './ceiling.ts';

const { values } = parseArgs({ options: { port: { type: 'string' } } });

type ResponseWriter = (response: http.ServerResponse) => void;

function createResponseWriter(body: string): ResponseWriter {
  const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
  return (response) => {
    response.writeHead(200, headers);
    response.end(body);
  };
}

function serveCannedResponses(responses: CannedResponses): void {
  const replies = new Map(
    Object.entries(responses).map(([what, body]) => [what, createResponseWriter(body)]),
  );
  const empty = createResponseWriter('{}');
  const replyTo = ({ method = '', url = '' }: http.IncomingMessage): ResponseWriter =>
    replies.get(`${method} ${url}`) ?? replies.get(method) ?? empty;
  http
    .createServer((request, response) => {
      const reply = replyTo(request);
      if (request.method === 'GET') return reply(response);
      request.on('end', () => reply(response));
      request.resume();
    })
    .listen(Number(values.port), '127.0.0.1');
}

const lines = createInterface({ input: process.stdin });
// The parent process wrote this line, so it needs no validation.
lines.once('line', (line) => serveCannedResponses(JSON.parse(line) as CannedResponses));
lines.on('close', () => process.exit(0));
