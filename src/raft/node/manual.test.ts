import fs from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { formatMarkdownTable, replaceMarkedSection } from '../../dev/testing/markdown.ts';
import { SETTING_DEFINITIONS } from './config.ts';
import { NodeMetrics } from './metrics.ts';
import { ROUTES } from './routes/index.ts';

const DOCS = path.join(import.meta.dirname, '../../../docs');
const NODE_PAGE = path.join(DOCS, 'raft/node.md');
const API = fs.readFileSync(path.join(DOCS, 'raft/api.md'), 'utf8');

test('the settings table in docs/raft/node.md matches the node (vitest -u updates it)', async () => {
  const settings = formatMarkdownTable([
    ['setting', 'default', 'takes', 'meaning'],
    ...SETTING_DEFINITIONS.map(({ name, fallback, form, meaning }) => [
      `\`${name}\``,
      `\`${fallback}\``,
      form,
      meaning,
    ]),
  ]);
  const page = fs.readFileSync(NODE_PAGE, 'utf8');
  await expect(replaceMarkedSection(page, 'settings', settings)).toMatchFileSnapshot(NODE_PAGE);
});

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
