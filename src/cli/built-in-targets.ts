import type { Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { makeConsulTarget } from '../targets/consul/index.ts';
import { makeEtcdTarget } from '../targets/etcd/index.ts';
import { makeMariadbTarget, makeTidbTarget } from '../targets/mariadb/index.ts';
import { makeNatsTarget } from '../targets/nats/index.ts';
import {
  makeCockroachTarget,
  makePostgresTarget,
  makeYugabyteTarget,
} from '../targets/postgres/index.ts';
import { makePatroniTarget } from '../targets/postgres/patroni/index.ts';
import { makeRaftTarget } from '../targets/raft/index.ts';
import { makeRedisTarget } from '../targets/redis/index.ts';
import { makeRedlockTarget } from '../targets/redis/redlock/index.ts';
import { makeZooKeeperTarget } from '../targets/zookeeper/index.ts';
import { misfit } from './workload-fit.ts';

/** What comes with Gong, by the words of `--target`. */
export const TARGETS: ReadonlyMap<string, () => Target> = new Map<string, () => Target>([
  ['raft', () => makeRaftTarget()],
  ['etcd', makeEtcdTarget],
  ['consul', makeConsulTarget],
  ['zookeeper', makeZooKeeperTarget],
  ['nats', makeNatsTarget],
  ['redis', makeRedisTarget],
  ['valkey', () => makeRedisTarget('valkey')],
  ['redlock', makeRedlockTarget],
  ['postgres', makePostgresTarget],
  ['patroni', makePatroniTarget],
  ['mariadb', makeMariadbTarget],
  ['cockroachdb', makeCockroachTarget],
  ['yugabytedb', makeYugabyteTarget],
  ['tidb', makeTidbTarget],
]);

/** What of Gong's own targets can do a workload, with their own way to read. */
export function targetsFor(workload: Workload): readonly string[] {
  return [...TARGETS].flatMap(([name, make]) => {
    const target = make();
    const settings = target.resolveSettings({});
    const promise = target.promises({ readMode: target.readModes[0] ?? '', settings });
    return misfit(target, promise, workload) === undefined ? [name] : [];
  });
}
