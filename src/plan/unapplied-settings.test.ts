import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../dev/testing/captured.ts';
import { performRun } from '../experiments/run/run.ts';

async function planOnEndpoints(line: string): Promise<string> {
  const args = [...line.split(' '), '--endpoints', 'http://127.0.0.1:1', '--dry-run'];
  const { exit, stderr } = await runWithCapturedOutput(args, performRun);
  expect(exit).toBe(0);
  return stderr;
}

test.each([
  'run --set raft.preVote=false',
  'bench --target etcd --set etcd.snapshotCount=500',
  'compare --target redis --set redis.fsync=always --set redis.fsync=never',
  'sweep --target postgres --set postgres.replication=async,sync',
  'compare --target ./src/dev/testing/flawed-target.ts --set size=1 --set size=2',
])('gong %s warns once that the setting cannot reach running servers', async (line) => {
  expect((await planOnEndpoints(line)).match(/does not configure/g)).toHaveLength(1);
});

test.each([
  'compare --target redis --set redis.wait=0 --set redis.wait=1',
  'sweep --target tidb --set tidb.txnMode=optimistic,pessimistic',
  'compare --set workload.keys=1 --set workload.keys=2',
])('gong %s varies the clients without a warning', async (line) => {
  expect(await planOnEndpoints(line)).not.toContain('does not configure');
});
