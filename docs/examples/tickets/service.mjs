import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const { PORT, DATA_DIR } = process.env;
const chargeCard = () => sleep(20);

function ticketsLeft(show) {
  const file = `${DATA_DIR}/${show}`;
  return existsSync(file) ? Number(readFileSync(file, 'utf8')) : 100;
}

function save(show, left) {
  writeFileSync(`${DATA_DIR}/new`, String(left));
  renameSync(`${DATA_DIR}/new`, `${DATA_DIR}/${show}`);
}

async function buy(show, count) {
  const left = ticketsLeft(show);
  if (left < count) return 409;
  await chargeCard();
  save(show, left - count);
  return 200;
}

// GET /shows/ID returns the number of tickets left, and POST /shows/ID?count=2 buys two.
async function serve({ method, url }, response) {
  const [, show, count] = /^\/shows\/([\w-]+)(?:\?count=(\d+))?$/.exec(url) ?? [];
  if (show === undefined) response.writeHead(404).end();
  else if (method === 'GET') response.end(String(ticketsLeft(show)));
  else response.writeHead(await buy(show, Number(count ?? 1))).end();
}

const server = createServer((request, response) => void serve(request, response));
server.listen(Number(PORT), '127.0.0.1');
