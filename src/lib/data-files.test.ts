import { expect, test } from 'vitest';
import { mayHoldData } from './data-files.ts';

test.each(['k1', 'log', '/db/000003.log', '/db/kv.log', '/logs/wal-7.log', '/db/log/current'])(
  '%s may hold data',
  (file) => expect(mayHoldData(file)).toBe(true),
);

test.each(['server.log', 'db.pid', '/logs/pd0.log', '/var/log/db/x', '/tmp/hsperfdata_root/1'])(
  '%s holds no data',
  (file) => expect(mayHoldData(file)).toBe(false),
);
