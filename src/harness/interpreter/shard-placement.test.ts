import { expect, test } from 'vitest';
import { visibility } from '../../../workloads/visibility.ts';
import { nodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { ReadRoutingMode } from './placement.ts';
import { createShardChooser } from './shard-placement.ts';

const SHARDS = [['n1', 'n3', 'n4'], ['n2']].map((names, i) => {
  const nodes = names.map(nodeId);
  return { keySuffix: `{${i}}`, primary: nodeId(`n${i + 1}`), members: nodes, nodes };
});

/** Returns the distinct operations of the probe, each with its node. */
function listOperations(
  readFrom: ReadRoutingMode,
  primaries: readonly string[],
): readonly string[] {
  const polling = defined(visibility.polling, 'the workload does not poll');
  const concurrency = polling.countClients(4, 1);
  const generator = visibility.generator(
    {
      keyOps: 1,
      values: undefined,
      concurrency,
      polling: { nodes: 4, writesPerSecond: 10, shards: SHARDS },
    },
    makeRandom('1'),
  );
  const choose = createShardChooser({
    shards: SHARDS,
    route: (client, f) => polling.route(client, f),
    readFrom,
    isPrimary: (node) => primaries.includes(node),
  });
  const seen = new Set<string>();
  for (let turn = 0; turn < 10 * concurrency; turn++) {
    const client = turn % concurrency;
    const step = generator.next({ client, process: client, nowNs: turn * SECOND });
    if (step.type === 'invoke')
      seen.add(`${step.invocation.f} ${step.invocation.key} ${choose(client, step.invocation)}`);
  }
  return [...seen].toSorted();
}

test('each node reads the key of its shard, which its primary writes', () => {
  expect(listOperations('any', [])).toEqual([
    'read k0{0} n1',
    'read k0{0} n3',
    'read k0{0} n4',
    'read k0{1} n2',
    'write k0{0} n1',
    'write k0{1} n2',
  ]);
});

test('after a failover, the new primary gets the writes, and the old one counts as a follower', () => {
  expect(listOperations('follower', ['n2', 'n3'])).toEqual([
    'read k0{0} n1',
    'read k0{0} n4',
    'read k0{1} n2',
    'write k0{0} n3',
    'write k0{1} n2',
  ]);
});
