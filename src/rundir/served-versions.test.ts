import { expect, test } from 'vitest';
import type { FaultRecord } from '../contracts/fault-record.ts';
import { servedVersions } from './served-versions.ts';

const changed = (node: string, after: string, atNs: number) =>
  ({
    outcome: 'injected',
    seen: [{ type: 'restart', node, version: { after, atNs } }],
  }) as unknown as FaultRecord;
const history = { first: 'old', faults: [changed('n2', 'new', 100), changed('n2', 'old', 200)] };

test.each([
  ['before the upgrade', 10, ['n2 old', 'n1 old']],
  ['across the upgrade', 95, ['n2 old', 'n2 new', 'n1 old']],
  ['after the upgrade', 150, ['n2 new', 'n1 old']],
  ['after the downgrade', 250, ['n2 old', 'n1 old']],
])('an operation %s names the versions that its nodes ran then', (_, invokeTime, expected) => {
  const operation = { node: 'n1', servedBy: 'n2', invokeTime, returnTime: invokeTime + 10 };
  const versions = servedVersions([operation, operation], history);
  expect(versions.map(({ node, version }) => `${node} ${version}`)).toEqual(expected);
});
