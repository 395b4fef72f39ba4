import type { Target } from '../contracts/target.ts';
import type { Workload } from '../contracts/workload.ts';
import { makeCockroachTarget } from './cockroachdb/index.ts';
import { makeConsulTarget } from './consul/index.ts';
import { makeEtcdTarget } from './etcd/index.ts';
import { makeKubernetesTarget } from './kubernetes/index.ts';
import { makeMariadbTarget, makeMysqlTarget, makeTidbTarget } from './mariadb/index.ts';
import { makeNatsTarget } from './nats/index.ts';
import { makePostgresTarget, makeYugabyteTarget } from './postgres/index.ts';
import { makePatroniTarget } from './postgres/patroni/index.ts';
import { makeRaftTarget } from './raft/index.ts';
import { makeRedisTarget } from './redis/index.ts';
import { makeRedlockTarget } from './redis/redlock/index.ts';
import { makeS3Target } from './s3/index.ts';
import { makeZooKeeperTarget } from './zookeeper/index.ts';
import { findWorkloadMismatch } from './workload-compatibility.ts';

/** The built-in targets, by their `--target` names. */
export const TARGETS: ReadonlyMap<string, () => Target> = new Map<string, () => Target>([
  ['raft', () => makeRaftTarget()],
  ['etcd', makeEtcdTarget],
  ['kubernetes', makeKubernetesTarget],
  ['consul', makeConsulTarget],
  ['zookeeper', makeZooKeeperTarget],
  ['nats', makeNatsTarget],
  ['redis', makeRedisTarget],
  ['valkey', () => makeRedisTarget('valkey')],
  ['redlock', makeRedlockTarget],
  ['postgres', makePostgresTarget],
  ['patroni', makePatroniTarget],
  ['mariadb', makeMariadbTarget],
  ['mysql', makeMysqlTarget],
  ['cockroachdb', makeCockroachTarget],
  ['yugabytedb', makeYugabyteTarget],
  ['tidb', makeTidbTarget],
  ['s3', makeS3Target],
]);

/** Returns the built-in targets that support a workload with their default read mode. */
export function targetsForWorkload(workload: Workload): readonly string[] {
  return [...TARGETS].flatMap(([name, make]) => {
    const target = make();
    const settings = target.resolveSettings({});
    const readMode = target.readModes[0] ?? '';
    const promise = target.promises({ readMode, settings, controlsNodes: true });
    return findWorkloadMismatch(target, promise, workload) === undefined ? [name] : [];
  });
}
