// A correct store of one node, with the HTTP interface that `gong init` assumes.
// node file-store.mjs PORT DATA_DIRECTORY
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [port, directory] = process.argv.slice(2);

function respond({ method, url }, body, response) {
  const file = `${directory}/${encodeURIComponent(url)}`;
  if (!url.startsWith('/kv/')) return response.end();
  if (method === 'PUT') {
    writeFileSync(`${directory}/next`, body);
    renameSync(`${directory}/next`, file);
    return response.end();
  }
  return existsSync(file) ? response.end(readFileSync(file)) : response.writeHead(404).end();
}

createServer((request, response) => {
  text(request).then(
    (body) => respond(request, body, response),
    () => response.destroy(),
  );
}).listen(Number(port), '127.0.0.1');
