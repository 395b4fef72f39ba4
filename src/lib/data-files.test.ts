import { expect, test } from 'vitest';
import { mayHoldData } from './data-files.ts';

const unreadable = () => Promise.reject(new Error('EIO'));

test.each(['k1', 'log', '/db/000003.log', '/db/kv.log', '/logs/wal-7.log', '/db/log/current'])(
  '%s may hold data',
  async (file) => expect(await mayHoldData(file, unreadable)).toBe(true),
);

test.each(['server.log', 'db.pid', '/logs/pd0.log', '/var/log/db/x', '/tmp/hsperfdata_root/1'])(
  '%s holds no data',
  async (file) => expect(await mayHoldData(file, unreadable)).toBe(false),
);

test.each([
  ['/srv/store.log', '2024/05/06 10:11:12 became leader\n', false],
  ['/srv/store.log', 'PUT /keys/a\nGET /keys/a\n', false],
  ['/srv/raft.log', '[WARN] heartbeat missed\n', false],
  ['/srv/server.log', 'a request\n', false],
  ['/logs/old.gz', '\u0003', false],
  ['/srv/store.log', 'set a 1\n', true],
  ['/srv/store.log', '{"at":"2024-05-06T10:11:12Z","key":"a","error":null}\n', true],
  ['/srv/wal.log', '10:11:12 set a 1\n', true],
  ['/srv/node1.log', '\u0001info', true],
  ['/var/log/store/a', '17', true],
])('whether %s with the contents %j may hold data is %s', async (file, head, expected) => {
  expect(await mayHoldData(file, async () => Buffer.from(head))).toBe(expected);
});
