import { spawnSync } from 'node:child_process';
import { formatDuration } from '../../../lib/duration.ts';
import type { RunJson } from '../../../report/json.ts';
import { gong, ROOT, createTempDirectory, LOW_RATE_FLAGS, RUN_FROM_SOURCE_ENV } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const RELEASED_COMMIT_HASH = 'c8fea27';

export const upgrade: Scenario = {
  name: 'upgrade',
  promise:
    'a rolling upgrade under load and partitions is linearizable: etcd from 3.4 to 3.5 for ' +
    `five seeds, and the reference node from ${RELEASED_COMMIT_HASH} to HEAD; a violation names its ` +
    'versions',
  isQuiet: true,
  async run(context) {
    const { isShort, log } = context;
    const faults = isShort
      ? `--nemesis rolling:upgrade --nodes 3 --duration 8s --nemesis-interval 3s ${LOW_RATE_FLAGS.join(' ')}`
      : '--nemesis rolling:upgrade,partition --duration 60s';
    if (await context.has('etcd')) {
      for (let seed = 1; seed <= (isShort ? 1 : 5); seed++) {
        await checkUpgrade(`--target etcd --from 3.4 --to 3.5 ${faults} --seed ${seed}`, context);
      }
    }
    if (spawnSync('git', ['cat-file', '-e', RELEASED_COMMIT_HASH], { cwd: ROOT }).status !== 0) {
      return context.skipPart(`this clone does not have the commit ${RELEASED_COMMIT_HASH}`);
    }
    const raft = `--from ${RELEASED_COMMIT_HASH} --to HEAD ${faults}`;
    // The keys of `churn` last for the whole run, and the final reads query every node for all of
    // them.
    await checkUpgrade(`${raft} --workload churn`, context);
    if (isShort) return;
    const { verdict } = await runAndExpectExit(
      `${raft} --read-mode stale --duration 25s`,
      1,
      context,
    );
    const failures = verdict?.failures ?? [];
    must(
      failures.length > 0 && failures.every(({ versions = [] }) => versions.length > 0),
      'a violation does not name its versions',
    );
    log(`with stale reads: ${failures.at(-1)?.sentence}`);
  },
};

async function runAndExpectExit(
  flags: string,
  exit: number,
  { id }: ScenarioContext,
): Promise<RunJson> {
  await using results = await createTempDirectory();
  const args = ['run', ...flags.split(' '), '--results-dir', results.path, '--json', '--no-html'];
  const { stdout } = await gong(args, { id, exit, env: RUN_FROM_SOURCE_ENV });
  return JSON.parse(stdout);
}

async function checkUpgrade(flags: string, context: ScenarioContext): Promise<void> {
  const { target, seed, nodes, faults, verdict, statistics } = await runAndExpectExit(
    flags,
    0,
    context,
  );
  const changes = faults
    .flatMap((fault) => (fault.outcome === 'injected' ? (fault.seen ?? []) : []))
    .flatMap((observation) => (observation.type === 'restart' ? (observation.version ?? []) : []));
  const [change] = changes;
  must(change !== undefined && changes.length === nodes, `${changes.length} nodes were upgraded`);
  const gapNs = statistics?.unavailabilityWindows.all.longest.durationNs;
  must(gapNs !== undefined, 'the result lacks the longest unavailability');
  context.log(
    `${target}, seed ${seed}: ${nodes} nodes from ${change.reportedBefore ?? change.before} to ` +
      `${change.reportedAfter ?? change.after}, ${verdict?.completed} operations linearizable, ` +
      `longest gap without service ${formatDuration(gapNs)}`,
  );
}
