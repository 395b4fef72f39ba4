import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { RunLog } from './run-log.ts';

test.skipIf(!existsSync('/dev/full'))('a log on a full disk throws GONG-E041 only once', () => {
  expect(() => {
    using log = new RunLog('/dev/full');
    log.appendEntry('exit 1');
  }).toThrow(expect.objectContaining({ code: 'GONG-E041' }));
});
