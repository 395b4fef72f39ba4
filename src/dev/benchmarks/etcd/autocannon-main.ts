// Sends the requests of a JSON file with unmodified autocannon, and prints the responses per second.
import { readFile } from 'node:fs/promises';
import autocannon from 'autocannon';

interface PreparedLoad {
  readonly url: string;
  readonly connections: number;
  /** The unmeasured and the measured time, in seconds. */
  readonly leadIn: number;
  readonly seconds: number;
  /** The connections take these requests in turn. */
  readonly requests: readonly autocannon.Request[];
}

const load: PreparedLoad = JSON.parse(await readFile(process.argv[2] ?? '', 'utf8'));
const { url, connections, leadIn, seconds, requests } = load;
let opened = 0;
let firstResponseMs: number | undefined;
let elapsed = 0;
let counted = 0;

const { errors, non2xx } = await autocannon({
  url,
  connections,
  headers: { 'Content-Type': 'application/json' },
  // The margin covers the time until the first response.
  duration: leadIn + seconds + 2,
  setupClient(client) {
    const connection = opened++;
    client.setRequests(requests.filter((_, i) => i % connections === connection));
    client.on('response', () => {
      const nowMs = performance.now();
      elapsed = (nowMs - (firstResponseMs ??= nowMs)) / 1000;
      if (elapsed >= leadIn && elapsed < leadIn + seconds) counted += 1;
    });
  },
});
if (errors + non2xx > 0) throw new Error(`${errors + non2xx} requests failed`);
if (elapsed < leadIn + seconds) throw new Error('the load ended within the measured interval');
process.stdout.write(`${counted / seconds}\n`);
