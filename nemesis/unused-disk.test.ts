import { expect, test } from 'vitest';
import { evidence } from './index.ts';

const write = { type: 'write', node: 'n1', tookNs: 1 };
const OBSERVATIONS = {
  'unsynced-lost': [{ type: 'power-failure', node: 'n1', hasSynced: true, hasUnsynced: false }],
  'disk-refused': [
    { ...write, isHealed: false, error: 'ENOSPC' },
    { ...write, isHealed: true, error: null },
  ],
};

test.each(Object.entries(OBSERVATIONS))(
  'a disk without any file of the node gives no evidence %s',
  (name, observations) => {
    const describeMissing = (isUnused: boolean) => {
      const disks = observations.map((one) => ({ ...one, isUnused }));
      const fault = { victims: ['n1'], shape: 'full', value: { trouble: 'full' }, disks };
      return evidence.get(name)?.describeMissing(fault as never, {} as never);
    };
    expect(describeMissing(false)).toBeUndefined();
    expect(describeMissing(true)).toContain('the disk held no file');
  },
);
