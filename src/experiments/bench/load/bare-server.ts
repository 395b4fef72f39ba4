/**
 * Does nothing but HTTP: reads a request to its end, and gives the answer that it was told. What a store reaches
 * under the same load, as a share of what this reaches, says what the store itself costs.
 *
 * `--port N`; the first line of its standard input is an `Answers` as JSON. It ends when that input does.
 */
import http from 'node:http';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import type { Answers } from './ceiling.ts';

const { values } = parseArgs({ options: { port: { type: 'string' } } });

type Reply = (response: http.ServerResponse) => void;

function prepare(body: string): Reply {
  const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) };
  return (response) => {
    response.writeHead(200, headers);
    response.end(body);
  };
}

function listen(answers: Answers): void {
  const replies = new Map(Object.entries(answers).map(([what, body]) => [what, prepare(body)]));
  const empty = prepare('{}');
  const replyTo = ({ method = '', url = '' }: http.IncomingMessage): Reply =>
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
// Whoever started it wrote the line.
lines.once('line', (line) => listen(JSON.parse(line) as Answers));
lines.on('close', () => process.exit(0));
