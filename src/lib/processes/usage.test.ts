import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, test, vi } from 'vitest';
import { readUsage } from './usage.ts';

test('the CPU time of a child that exits during the measurement counts', () => {
  let childTicks = 0;
  const read = vi.spyOn(fs, 'readFileSync').mockImplementation((file) => {
    if (file === '/proc/1/status') return 'VmRSS: 4 kB';
    if (file === '/proc/1/stat')
      return `1 (server) S ${'0 '.repeat(10)}100 0 ${childTicks} 0 0 0 1`;
    childTicks = 500;
    throw new Error('ENOENT');
  });
  syncBuiltinESMExports();
  const usage = readUsage([1, 2]);
  read.mockRestore();
  syncBuiltinESMExports();
  expect(usage?.cpuSeconds).toBe(6);
});
