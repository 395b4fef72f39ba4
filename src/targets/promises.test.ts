import { expect, test } from 'vitest';
import { lookUpEffects } from '../../nemesis/index.ts';
import type { PromiseContext, Target } from '../contracts/target.ts';
import { makeConsulTarget } from './consul/index.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeNatsTarget } from './nats/index.ts';
import { makeRaftTarget } from './raft/index.ts';
import { makeRedisTarget } from './redis/index.ts';
import { makeRedlockTarget } from './redis/redlock/index.ts';
import { makeZooKeeperTarget } from './zookeeper/index.ts';

const TARGETS = {
  consul: makeConsulTarget(),
  etcd: makeEtcdTarget(),
  nats: makeNatsTarget(),
  raft: makeRaftTarget(),
  redis: makeRedisTarget(),
  valkey: makeRedisTarget('valkey'),
  redlock: makeRedlockTarget(),
  zookeeper: makeZooKeeperTarget(),
} satisfies Record<string, Target>;

type Name = keyof typeof TARGETS;

/** Returns the anomalies that a target's guarantee allows under this kind of fault. */
function allowedKinds(name: Name, context: PromiseContext, fault: string = 'kill'): string {
  const promise = TARGETS[name].promises(context);
  const effects = lookUpEffects({ kind: fault, shape: 'one' });
  const weaknesses = (promise.weaknesses ?? []).filter(
    ({ faults }) => faults === undefined || effects.some((effect) => faults.includes(effect)),
  );
  const all = [...(promise.consistency === 'weaker' ? [promise] : []), ...weaknesses];
  return [...new Set(all.flatMap(({ allows }): readonly string[] => allows ?? ['unnamed']))]
    .toSorted()
    .join(' ');
}

test.each<[Name, string, string, string]>([
  ['consul', 'default', 'cas-register', 'stale-read'],
  ['consul', 'stale', 'lease-lock', ''],
  ['etcd', 'serializable', 'list-append', 'stale-read'],
  ['etcd', 'serializable', 'lease-lock', ''],
  ['nats', 'direct', 'cas-register', 'stale-read'],
  ['nats', 'leader', 'queue', 'stale-read'],
  ['raft', 'stale', 'kv', 'stale-read'],
  ['raft', 'stale', 'queue', ''],
  ['raft', 'stale', 'txn-kv', ''],
  ['redis', 'any', 'counter', 'stale-read'],
  ['redis', 'any', 'queue', ''],
  ['valkey', 'any', 'queue', ''],
  ['redlock', 'default', 'lease-lock', ''],
  ['zookeeper', 'sync', 'register', 'stale-read'],
  ['zookeeper', 'local', 'queue', ''],
])('%s in read mode %s with model %s allows the anomalies "%s"', (name, readMode, model, kinds) => {
  expect(allowedKinds(name, { readMode, model, settings: {} })).toBe(kinds);
});

test.each<[Name, string, boolean]>([
  ['consul', 'default', true],
  ['consul', 'stale', false],
  ['zookeeper', 'sync', true],
  ['zookeeper', 'local', false],
])(
  'whether stale reads of %s in read mode %s require a deposed leader is %s',
  (name, readMode, needsOldLeader) => {
    expect(TARGETS[name].promises({ readMode, settings: {} })).toMatchObject({ needsOldLeader });
  },
);

test.each<[Name, string, string]>([
  ['redis', 'register', 'dirty-read lost-write'],
  ['valkey', 'queue', 'duplicate lost-write'],
  ['redlock', 'lease-lock', 'two-holders'],
])('%s may lose the data of a %s only when it restarts without fsync', (name, model, kinds) => {
  const context = { readMode: 'primary', model, settings: {} };
  const fsync = (level: string) => ({ [`${name}.fsync`]: level });
  const unsynced = { ...context, settings: fsync('never') };
  expect(allowedKinds(name, unsynced)).toBe(kinds);
  expect(allowedKinds(name, unsynced, 'partition')).toBe('');
  // With --endpoints, only the setting read from the servers counts.
  expect(allowedKinds(name, { ...context, serverSettings: {} })).toBe(kinds);
  expect(allowedKinds(name, { ...context, serverSettings: fsync('everysec') })).toBe(kinds);
  expect(allowedKinds(name, { ...context, serverSettings: fsync('always') })).toBe('');
});

test('a Redis failover may lose writes, even with Sentinels that Gong did not start', () => {
  const context = { readMode: 'primary', settings: {} };
  const serverSettings = { 'redis.fsync': 'always', 'redis.hasSentinels': 'true' };
  for (const own of [{ settings: { 'redis.sentinels': '3' } }, { serverSettings }]) {
    expect(allowedKinds('redis', { ...context, ...own }, 'partition')).toBe(
      'dirty-read lost-write stale-read',
    );
  }
});
