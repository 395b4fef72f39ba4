// Sends the requests of a JSON file with unmodified autocannon, and prints the Unix time of each response.
import { readFile } from 'node:fs/promises';
import autocannon from 'autocannon';

interface PreparedLoad {
  readonly url: string;
  readonly connections: number;
  readonly seconds: number;
  /** The connections take these requests in turn. */
  readonly requests: readonly autocannon.Request[];
}

const load: PreparedLoad = JSON.parse(await readFile(process.argv[2] ?? '', 'utf8'));
const { url, connections, seconds, requests } = load;
let opened = 0;
const responseTimesMs: number[] = [];

const { errors, non2xx } = await autocannon({
  url,
  connections,
  headers: { 'Content-Type': 'application/json' },
  duration: seconds,
  setupClient(client) {
    const connection = opened++;
    client.setRequests(requests.filter((_, i) => i % connections === connection));
    client.on('response', () => responseTimesMs.push(Date.now()));
  },
});
if (errors + non2xx > 0) throw new Error(`${errors + non2xx} requests failed`);
process.stdout.write(JSON.stringify(responseTimesMs));
