// A mailer with registers, which keeps its log in its working directory. Arguments: PORT BUG.
// With DATABASE_URL, it needs that database at its start, and exits when it loses the connection.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [port, bug] = process.argv.slice(2);
if (process.env.DATABASE_URL) {
  const { Client } = await import('pg');
  const db = new Client(process.env.DATABASE_URL);
  await db.connect();
  await db.query('CREATE TABLE IF NOT EXISTS outbox (LIKE mails); SELECT pg_sleep(0.3)');
}
const log = existsSync('log') && bug !== 'forget' ? readFileSync('log', 'utf8') : '';
const data = new Map(
  log
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line)),
);
function write(key, value) {
  data.set(key, value);
  appendFileSync('log', `${JSON.stringify([key, value])}\n`);
}
const deliver = (key, id) => write(key, [...(data.get(key) ?? []), id]);
const handlers = {
  read: (key) => data.get(key) ?? null,
  write,
  inbox: (key) => data.get(key) ?? [],
  mail(key, id) {
    if (bug !== 'drop' || id !== 0) deliver(key, id);
    if (bug === 'resend') setTimeout(deliver, 4000, key, id);
  },
};

let requests = 0;
createServer((request, response) => {
  if (request.url === '/exit') process.exit(9);
  if (request.method === 'GET') return response.end();
  if (bug === 'hang' && ++requests > 40) return appendFileSync(process.env.HANG_FILE, '.');
  const respond = ({ f, key, value }) => {
    const result = JSON.stringify({ value: handlers[f](key, value) });
    // The delay lets operations overlap at a low rate.
    setTimeout(() => response.end(result), 30);
  };
  return void json(request).then(respond, () => {});
}).listen(Number(port), '127.0.0.1');
