import { gong, ROOT, createTempDirectory, LOW_RATE_FLAGS } from '../gong.ts';
import { requireNoErrors } from '../inconclusive.ts';
import type { Scenario } from '../scenario.ts';
import { TRACK_RECORD_CASES } from '../track-record/cases.ts';
import { runTrials } from '../track-record/trials.ts';

/** These cases delay a replica for seconds, so a stale read does not depend on luck. */
const SHORT_MODE_TARGET_NAMES = ['zookeeper', 'nats', 'postgres'] as const;

/** Performs the runs of `npm run track-record`, without updating its table. */
export const systems: Scenario = {
  name: 'systems',
  promise:
    'known anomalies of real systems are found within a minute, five times of five; their ' +
    'guarantees hold for ten seeds',
  isQuiet: true,
  needs: SHORT_MODE_TARGET_NAMES,
  isLengthy: true,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    const cases = TRACK_RECORD_CASES.filter(
      ({ target, finding }) =>
        !isShort ||
        (finding !== undefined && SHORT_MODE_TARGET_NAMES.some((one) => one === target)),
    );
    const trials = await runTrials(cases, {
      id,
      isShort,
      resultsDir: `${ROOT}/results`,
      log,
      limit,
    });
    requireNoErrors(trials.flatMap(({ mismatch }) => mismatch ?? []));
  },
};

/** The flags and expected exit code of each run. The short form performs only the first. */
const DOCKER_RUN_CASES = [
  ['--target redis --nodes 3 --nemesis partition:one --stop-on-violation', 1],
  ['--target redis --nodes 3 --read-mode primary --nemesis partition,kill,pause', 0],
  ['--target etcd --nodes 3 --nemesis partition,kill,pause', 0],
  ['--target consul --nodes 3 --read-mode stale --nemesis partition --stop-on-violation', 1],
  ['--target consul --nodes 3 --read-mode consistent --nemesis partition,kill,pause', 0],
  ['--target postgres --nodes 3 --nemesis partition:one --stop-on-violation', 1],
  ['--target postgres --nemesis kill,pause', 0],
] as const;

/** Without a registry, the images are built from Debian packages. */
export const systemsDocker: Scenario = {
  name: 'systems-docker',
  promise:
    'etcd, Consul, Redis and PostgreSQL run in containers, with the same verdicts as outside',
  isQuiet: true,
  nightlyOnly: 'the scenario etcd and the Docker tests run systems in containers',
  needs: ['docker'],
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    for (const [flags, exit] of isShort ? DOCKER_RUN_CASES.slice(0, 1) : DOCKER_RUN_CASES) {
      const flagArgs = `run --cluster docker ${flags} --seed 1 --json --no-html`.split(' ');
      const args = [...flagArgs, ...LOW_RATE_FLAGS, '--results-dir', results.path];
      const { code, stdout } = await gong(args, { id, exit });
      const { completed, stale } = JSON.parse(stdout).verdict;
      log(`${flags}: exit ${code}, ${completed} operations, ${stale.total} stale reads`);
    }
  },
};
