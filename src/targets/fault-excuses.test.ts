import { expect, test } from 'vitest';
import { lookUpEffects } from '../../nemesis/index.ts';
import { wasFaultInjected } from '../analysis/anomalies/excuses.ts';
import type { Weakness } from '../contracts/anomaly.ts';
import { makeMariadbTarget } from './mariadb/index.ts';
import { durabilityWeaknesses } from './postgres/index.ts';
import { restartWeaknesses } from './redis/promises.ts';

const MACHINE_CRASHES = ['power:one', 'power:all', 'exec:./reboot.sh'];
const CRASHES = [
  ...MACHINE_CRASHES,
  'kill:one',
  'kill:all',
  'rolling:kill',
  'memory:all',
  'disk:full',
];
const RESTARTS = [...CRASHES, 'rolling:stop', 'rolling:upgrade'];
const FAULTS = [...RESTARTS, 'disk:slow', 'pause:all', 'partition:one'];

function redis(fsync: string): readonly Weakness[] {
  const context = { readMode: 'primary', settings: { 'redis.fsync': fsync } };
  return restartWeaknesses('redis', context, ['lost-write'], '');
}

function mariadb(flush?: string): readonly Weakness[] {
  const target = makeMariadbTarget();
  const servers = flush !== undefined && {
    serverSettings: {
      'mariadb.syncedBinlog': 'true',
      'mariadb.innodb_flush_log_at_trx_commit': flush,
    },
  };
  const settings = target.resolveSettings({});
  return target.promises({ readMode: 'sync', settings, nodes: 3, ...servers }).weaknesses ?? [];
}

test.each([
  ['Redis that always syncs', redis('always'), []],
  ['Redis that syncs every second', redis('everysec'), CRASHES],
  ['Redis without an append-only file', redis('never'), RESTARTS],
  [
    'PostgreSQL with asynchronous commits',
    durabilityWeaknesses({ synchronous_commit: 'off' }),
    CRASHES,
  ],
  ['PostgreSQL without fsync', durabilityWeaknesses({ fsync: 'off' }), MACHINE_CRASHES],
  ['InnoDB that buffers its log', mariadb('0'), CRASHES],
  ['InnoDB that writes its log without a sync', mariadb('2'), MACHINE_CRASHES],
  ['Galera', mariadb(), ['power:all', 'kill:all']],
])('only faults that can lose its data excuse %s', (_, weaknesses, expected) => {
  const excusing = FAULTS.filter((name) => {
    const [kind = '', shape = ''] = name.split(':');
    const fault = { kind, shape, effects: lookUpEffects({ kind, shape }) };
    return weaknesses.some(({ faults }) => wasFaultInjected(faults, [fault]));
  });
  expect(excusing).toEqual(expected);
});

test('noise activates the excuses for resets and for delays, but not the other way round', () => {
  const listExcusing = (kind: string, shape = 'all'): readonly string[] => {
    const fault = { kind, shape, effects: lookUpEffects({ kind, shape }) };
    const names = 'noise reset slow:all slow:one slows-links resets-connections partition';
    return names.split(' ').filter((name) => wasFaultInjected([name], [fault]));
  };
  expect(listExcusing('noise').join(' ')).toBe(
    'noise reset slow:all slows-links resets-connections',
  );
  expect(listExcusing('noise', 'custom')).toEqual(['noise']);
  expect(listExcusing('reset').join(' ')).toBe('reset resets-connections');
});
