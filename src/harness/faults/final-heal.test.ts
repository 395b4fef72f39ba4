import { expect, test } from 'vitest';
import type { Cluster } from '../../contracts/cluster.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { UserError } from '../../lib/user-error.ts';
import { healEverything } from './final-heal.ts';
import { FakeStore } from '../testing/fake-store.ts';
import { SimulatedClock } from '../testing/simulated-clock.ts';

function setUp() {
  const healed: string[] = [];
  const nemesis = (kind: string, requires: Nemesis['requires'], error?: Error): Nemesis => ({
    kind,
    requires,
    effects: [],
    about: '',
    band: { label: '', light: '', dark: '' },
    shapes: [],
    inject: () => Promise.reject(new Error('this nemesis only heals')),
    async healAll() {
      healed.push(kind);
      if (error !== undefined) throw error;
    },
  });
  const { disks: _disks, ...cluster } = new FakeStore(new SimulatedClock(), 3).cluster();
  return { healed, nemesis, cluster: cluster as Cluster };
}

test('the final heal skips nemeses that the cluster does not support', async () => {
  const { healed, nemesis, cluster } = setUp();
  await healEverything(cluster, [nemesis('a', 'links'), nemesis('b', 'disks')]);
  expect(healed).toEqual(['a']);
});

test('when a nemesis fails to heal, the others still heal and the errors are reported', async () => {
  const { healed, nemesis, cluster } = setUp();
  const healing = healEverything(cluster, [
    nemesis('a', 'links', new Error('the proxy is gone')),
    nemesis('b', 'processes'),
    nemesis('c', 'links', new Error('no such link')),
  ]);
  await expect(healing).rejects.toMatchObject({
    kind: 'infrastructure',
    code: 'GONG-E128',
    why: 'a: the proxy is gone; c: no such link',
  });
  expect(healed).toEqual(['a', 'b', 'c']);
});

test('a UserError thrown while healing is passed on unchanged', async () => {
  const { nemesis, cluster } = setUp();
  const fields = {
    kind: 'infrastructure',
    code: 'GONG-E999',
    what: 'x',
    why: 'y',
    fix: 'z',
  } as const;
  const own = new UserError(fields);
  await expect(healEverything(cluster, [nemesis('a', 'links', own)])).rejects.toBe(own);
});
