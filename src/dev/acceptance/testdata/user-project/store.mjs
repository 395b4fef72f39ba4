import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

writeFileSync(new URL('store-node-version', import.meta.url), process.version);

const values = new Map();
// oxlint-disable-next-line typescript/no-misused-promises -- an error should end this test store
createServer(async (request, response) => {
  let body = '';
  for await (const chunk of request) body += chunk;
  if (request.method === 'PUT') values.set(request.url, body);
  response.end(values.get(request.url) ?? 'null');
}).listen(Number(process.argv[2]), '127.0.0.1');
