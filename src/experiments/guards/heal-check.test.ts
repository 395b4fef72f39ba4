import { expect, test } from 'vitest';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { extendCluster } from '../../clusters/extend-cluster.ts';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { HealCheck } from './heal-check.ts';

/** Each URL is the number of seconds after which its node responds. */
function createCheck(crashed?: string): HealCheck {
  let nowNs = 0;
  const probe = async (url: string) => (nowNs >= Number(url) * SECOND ? {} : { failure: 'down' });
  return new HealCheck({
    target: { probe } as Pick<Target, 'probe'>,
    clock: { now: () => nowNs, sleep: async (ns) => void (nowNs += ns) },
    signal: new AbortController().signal,
    hasCrashed: (node) => node === crashed,
  });
}

test('the error names the nodes that never respond after the last heal, except a crashed one', async () => {
  const check = createCheck('n4');
  await check.probeNodes(endpointsCluster(['0', '20', 'Infinity', 'Infinity']));
  expect(check.listErrors(undefined, [])).toMatchObject([
    { code: 'GONG-E155', message: 'n3 no longer responded at the end of the run' },
  ]);
});

test('nodes that need some time to recover cause no error', async () => {
  const check = createCheck();
  await check.probeNodes(endpointsCluster(['5', '20']));
  expect(check.listErrors(undefined, [])).toEqual([]);
});

test('a failed release is reported beside the error of the run, unless it repeats that error', async () => {
  const [check, error] = [createCheck(), new Error('n1 may be down')];
  const failing = { [Symbol.asyncDispose]: () => Promise.reject(error) };
  await check.watchRelease(extendCluster(endpointsCluster([]), failing))[Symbol.asyncDispose]();
  expect(check.listErrors(undefined, [new Error('a command failed')])).toEqual([error]);
  expect(check.listErrors(undefined, [new Error('n1 may be down')])).toEqual([]);
});
