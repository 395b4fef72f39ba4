// A single node with GET and PUT on /kv/KEY. Usage: journal-store.mjs PORT [DATA_DIRECTORY]
// Scenarios plant bugs by editing the constants.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

/** The share of the starts that ignore the journal. */
const FORGETFUL_STARTS = 0;
/** The share of the writes that are refused, although they take effect. */
const FALSE_REFUSALS = 0;

const [port, directory] = process.argv.slice(2);
const journal = directory === undefined ? undefined : `${directory}/journal`;
const values = new Map();
if (journal !== undefined && existsSync(journal) && Math.random() >= FORGETFUL_STARTS) {
  for (const line of readFileSync(journal, 'utf8').split('\n').slice(0, -1))
    values.set(...JSON.parse(line));
}

createServer((request, response) => {
  let body = '';
  request.on('data', (chunk) => (body += chunk));
  request.on('end', () => {
    const { method, url: key } = request;
    if (method === 'GET')
      return response.writeHead(values.has(key) ? 200 : 404).end(values.get(key));
    if (journal !== undefined) appendFileSync(journal, `${JSON.stringify([key, body])}\n`);
    values.set(key, body);
    return response.writeHead(Math.random() < FALSE_REFUSALS ? 409 : 200).end();
  });
}).listen(Number(port), '127.0.0.1');
