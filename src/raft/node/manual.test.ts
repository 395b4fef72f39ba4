import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { NodeMetrics } from './metrics.ts';
import { ROUTES } from './routes/index.ts';

const DOCS = path.join(import.meta.dirname, '../../../docs');
const API = fs.readFileSync(path.join(DOCS, 'raft/api.md'), 'utf8');

test('docs/raft/api.md documents every API route', () => {
  const rows = API.split('\n').filter((line) => /^\| `(GET|POST|PUT|DELETE) /.test(line));
  const routeRows = rows.join('\n');
  for (const name of [...ROUTES.keys(), 'cluster/members', 'status', 'config', 'metrics']) {
    expect(routeRows).toContain(` /${name}`);
  }
});

test('docs/raft/api.md documents exactly the metrics that the node exports', () => {
  const metrics = new NodeMetrics();
  const never = (): never => {
    throw new Error('the status must not be read before a scrape');
  };
  metrics.registerSources({
    status: never,
    peers: { connections: { open: 0, closed: closedNone }, queuedBytes: new Map() },
    clients: { counts: { malformed: 0, unauthorized: 0, overloaded: 0, dropped: 0 }, pending: 0 },
  });
  const names = [...API.matchAll(/`(gong_raft_[a-z_]+)/g)].map(([, name]) => name);
  expect(new Set(names)).toEqual(new Set(metrics.names));
});

const closedNone = {
  malformed: 0,
  foreign: 0,
  unauthorized: 0,
  'handshake-timeout': 0,
  crowded: 0,
  contradiction: 0,
};
