import { expect, test } from 'vitest';
import type { FileEvent } from './file-event.ts';
import { SpaceReclaimWatch } from './growth.ts';

const MIB = 1024 ** 2;
const FLAGS = { fd: 3, isPositional: true, isDirect: false, isSynchronous: false };
const write = (at: number | undefined, file = 'log'): FileEvent => ({
  op: 'write',
  file,
  write: { ...FLAGS, at, length: MIB },
});
const appends = (count: number) => Array.from({ length: count }, (_, i) => write(i * MIB));

test.each<[string, readonly FileEvent[], boolean]>([
  ['appends and new files', [...appends(20), write(undefined), write(0, 'other')], false],
  ['a truncation at the start', [{ op: 'truncate', file: 'log' }, ...appends(20)], false],
  ['a rewritten last block', [...appends(20), write(20 * MIB - 4096)], false],
  ['a log that starts again', [...appends(20), write(0)], true],
  ['a truncation', [...appends(20), { op: 'truncate', file: 'log' }], true],
  ['a removal', [...appends(20), { op: 'remove', file: 'log' }], true],
  ['a rename', [...appends(20), { op: 'rename', file: 'new', to: 'log' }], true],
])('%s reclaims space: $2', (_, events, reclaims) => {
  const watch = new SpaceReclaimWatch();
  expect(events.some((one) => watch.reclaims(one))).toBe(reclaims);
});
