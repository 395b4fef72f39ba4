import { expect, test } from 'vitest';
import type { InjectedFault } from '../src/contracts/evidence.ts';
import { nodeId } from '../src/contracts/names.ts';
import type { StorageObservation } from '../src/contracts/storage.ts';
import { evidence } from './index.ts';

const CONTEXT = { word: undefined, isScheduled: false, electionTimeoutNsMax: Infinity };
const HIT = { site: 'sync wal after write', moment: 'before', operation: 'sync wal' } as const;

function describeMissing(name: string, seen: Partial<StorageObservation>, value = {}) {
  const node = nodeId('n1');
  const observation = {
    type: 'storage',
    node,
    action: 'kill',
    lastOperations: [],
    writes: 9,
    ...seen,
  };
  const fault = { victims: [node], shape: 'one', value, disks: [observation] };
  return evidence.get(name)?.describeMissing(fault as unknown as InjectedFault, CONTEXT);
}

test('a fault at a site proves nothing unless a victim reached one', () => {
  expect(describeMissing('site-reached', { hit: HIT })).toBeUndefined();
  expect(describeMissing('site-reached', {})).toContain('to reach a file operation');
  expect(describeMissing('site-reached', {}, { site: 'rename x' })).toContain(
    'the site "rename x"',
  );
});

test.each([
  ['io-error', 'a file operation'],
  ['no-space', 'an operation that needs a new disk block'],
  ['short-write', 'an operation that needs a new disk block'],
] as const)('a missed %s names the operations that can fail', (action, operation) => {
  const message = describeMissing('site-reached', { action });
  expect(message).toContain(`to reach ${operation}`);
  expect(message).toContain('Linux AIO');
});

test.each(['unsynced-lost', 'disk-refused', 'disk-slowed'])(
  '%s is missing if the filter saw no write, or could not read a call',
  (name) => {
    expect(describeMissing(name, {})).toBeUndefined();
    expect(describeMissing(name, { writes: 0 })).toContain('no write call');
    expect(describeMissing(name, { unreadable: 'EPERM' })).toContain('unreadable (EPERM)');
  },
);
