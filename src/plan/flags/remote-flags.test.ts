import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { listDrawableFaults } from '../faults/drawable-faults.ts';
import { addReplayOptions } from '../replay-file.ts';
import { describePlan } from '../../experiments/run/text.ts';
import { planSoleWorkload } from '../run-plan.ts';

const endpoints = 'http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379';
const read = (flags: Partial<RunFlags>) =>
  planSoleWorkload({ ...DEFAULT_RUN_FLAGS, target: 'etcd', endpoints, ...flags });

test.each([
  [{ ssh: 'a,b' }, '--ssh lists 2 nodes, but --endpoints lists 3'],
  [{ ssh: 'a,b,a' }, '--ssh lists a twice'],
  [{ ssh: 'a,b,-oProxyCommand=x' }, 'is not valid'],
  [{ ssh: 'a,b,c', containers: 'a,b,c' }, '--ssh cannot be used with --containers'],
  [{ ssh: 'a,b,c', sshUnit: 'etcd', sshPid: 'x' }, '--ssh-unit cannot be used with --ssh-pid'],
  [{ ssh: 'a,b,c', sshStart: 'x' }, '--ssh-start needs --ssh-pid'],
  [{ ssh: 'a,b,c', peerAddresses: '10.0.0.1,10.0.0.2,db3' }, '"db3" is not valid'],
  [{ sshUnit: 'etcd' }, '--ssh-unit needs --ssh'],
  [{ pods: 'a,b,c', namespace: 'store' }, '--pods needs --kubeconfig or --context'],
  [{ pods: 'a,b,c', context: 'staging' }, '--pods needs a valid --namespace'],
  [{ containers: 'a,b,../images' }, 'is not valid'],
  [{ containers: 'a,b,c', dataDir: 'data' }, 'is not an absolute path'],
  [{ ssh: 'a,b,c', nemesis: 'power' }, 'does not support power faults'],
  [{ ssh: 'a,b,c', nemesis: 'clock' }, 'does not support clock faults'],
])('%j is refused', async (flags, message) => {
  await expect(read(flags)).rejects.toThrow(message);
});

test('with --pods, --kubeconfig names the cluster of the pods, for any target', async () => {
  const config = await read({
    pods: 'a,b,c/etcd',
    kubeconfig: 'my config',
    namespace: 'store',
    dryRun: true,
  });
  expect(describePlan(config)).toContain(
    "kubectl '--kubeconfig=my config' --namespace=store delete pod c ",
  );
});

test('a dry run prints the commands, with the names as text', async () => {
  const flags = { ssh: 'a,b,$(c)', sshUnit: "it's@{index}" };
  const plan = describePlan(await read({ ...flags, dryRun: true }));
  expect(plan).toContain("-- '$(c)' ");
  expect(plan).toContain(String.raw`--job-mode=ignore-dependencies -- 'it'\''s@3' `);
  expect(describePlan(await read(flags))).not.toContain('systemctl');
});

test('hunts and audits inject only the named faults', async () => {
  const auditOf = async (nemesis: string) => {
    const { audit } = await read({ ssh: 'a,b,c', audit: true, nemesis });
    return [audit?.isolation?.kind, audit?.restart?.kind];
  };
  expect(await auditOf('none')).toEqual([undefined, undefined]);
  expect(await auditOf('loss,kill:follower')).toEqual([undefined, undefined]);
  expect(await auditOf('pause')).toEqual(['pause', undefined]);
  expect(await auditOf('partition,kill')).toEqual(['partition', 'kill']);
  expect(listDrawableFaults(await read({ ssh: 'a,b,c' }))).toEqual([]);
});

test('a replay against other endpoints does not reach the recorded hosts', async () => {
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-replay-'));
  const schedule = path.join(directory.path, 'replay.json');
  const options = { endpoints, ssh: 'a,b,c', sshUnit: 'etcd' };
  await writeFile(schedule, JSON.stringify({ schema: 1, faults: [], options }));
  expect(addReplayOptions({ schedule })).toMatchObject(options);
  expect(addReplayOptions({ schedule, endpoints })).toMatchObject(options);
  const other = { schedule, endpoints: 'http://10.0.0.9:2379' };
  expect(addReplayOptions(other)).not.toHaveProperty('ssh');
});
