import { globSync } from 'node:fs';
import path from 'node:path';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import { createTempDirectory } from '../gong.ts';
import { requireExit, unexpectedExit } from '../inconclusive.ts';
import { describeNight, NightlyProject } from '../nightly-project.ts';
import { buildGoQuorumStore, buildGoRaftStore, buildGoShardStore } from '../own-stores.ts';
import { assertNoProcessLeft, waitUntil } from '../processes.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';

const STORE = 'stores/journal-store.mjs';
const IN_MEMORY = ['--start', `node ${STORE} {port}`];
const CONFIG = 'gong.config.ts';
const WAIT_MS = 180_000;

export const nightlySound: Scenario = {
  name: 'nightly-sound',
  promise:
    'with the suite of gong init, the correct Go stores and a node that keeps its data in memory ' +
    'pass three nights of five minutes, and hunt for half of that time',
  needs: ['go'],
  nightlyOnly: 'a short night adds little to the other runs with faults',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const env = {
      GORAFT_PROGRAM: await buildGoRaftStore(directory.path, id),
      GOSHARD_PROGRAM: await buildGoShardStore(directory.path, id),
      GOQUORUM_PROGRAM: await buildGoQuorumStore(directory.path, id),
    };
    const budgetS = isShort ? 60 : 300;
    for (const name of selectTargets(['memory', 'goraft', 'goshard', 'goquorum'])) {
      const flags = name === 'memory' ? IN_MEMORY : ['--target', `./stores/${name}/target.ts`];
      const project = await NightlyProject.create(
        path.join(directory.path, `with-${name}`),
        flags,
        { id, env },
      );
      for (let night = 1; night <= (isShort ? 1 : 3); night++) {
        const result = await project.runNight(`${budgetS}s`);
        log(`${name}, night ${night}: ${describeNight(result)}`);
        requireExit(result.exit, 0, project.read(`results/nights/${result.night}/summary.md`));
        must(
          2 * (result.hunts?.[0]?.seconds ?? 0) >= budgetS,
          'the hunts got less than half of the budget',
        );
      }
    }
  },
};

export const nightlyExpect: Scenario = {
  name: 'nightly-expect',
  promise: 'a bug that expect lists does not fail a night, and does not hide a second one',
  nightlyOnly: 'its search must succeed within a time budget',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const project = await NightlyProject.create(
      directory.path,
      ['--start', `node ${STORE} {port} {data}`],
      { id },
    );
    project.edit('gong-target.ts', "survives: ['pause']", "survives: ['kill', 'pause']");
    project.edit(
      'gong-target.ts',
      'return status >= 200',
      "if (status === 409) return { type: 'fail', error: 'refused' };\nreturn status >= 200",
    );
    const entry = {
      target: 'gong-target',
      workload: '*',
      check: 'linearizable',
      kinds: ['failed-write-visible'],
    };
    project.write(
      'known.json',
      JSON.stringify([{ ...entry, reason: 'false refusals', expires: '2999-01-01' }]),
    );
    project.edit(CONFIG, 'hunt: true,', "hunt: true, options: { expect: 'known.json' },");
    project.edit(STORE, 'REFUSALS = 0;', 'REFUSALS = 0.01;');
    const known = await project.runNight('90s');
    log(describeNight(known));
    requireExit(known.exit, 0, 'the listed bug failed the night');
    must(known.excused.length > 0, 'the night did not meet the listed bug');
    project.edit(STORE, 'STARTS = 0;', 'STARTS = 1;');
    const both = await project.runNight('90s');
    log(describeNight(both));
    requireExit(both.exit, 1, 'the night missed the second bug');
    must(
      both.findings.every(({ name }) => /lost/.test(name)),
      describeNight(both),
    );
  },
};

const listUntried = ({ hunts = [] }: NightlyResult): readonly string[] =>
  hunts.flatMap(({ subjects }) =>
    subjects.flatMap(({ kind, name, lastAt }) =>
      kind === 'scenario' && lastAt === null ? name : [],
    ),
  );

export const nightlyTurns: Scenario = {
  name: 'nightly-turns',
  promise: 'five nights with 90 s of hunting and one job give every permitted scenario a turn',
  needs: ['go'],
  nightlyOnly: 'the number of turns depends on the speed of the machine',
  isLengthy: true,
  measures: 'limits',
  async run({ id, isShort, log, limit }) {
    await using directory = await createTempDirectory();
    const env = { GORAFT_PROGRAM: await buildGoRaftStore(directory.path, id) };
    const project = await NightlyProject.create(
      path.join(directory.path, 'project'),
      ['--target', './stores/goraft/target.ts'],
      { id, env },
    );
    project.edit(CONFIG, 'hunt: true', 'hunt: { jobs: 1 }');
    let untried: readonly string[] | undefined;
    for (let night = 1; night <= (isShort ? 2 : 5); night++) {
      const result = await project.run('nightly', '--budget', '90s', '--only', 'hunt');
      requireExit(result.exit, 0, describeNight(result));
      const left = listUntried(result);
      must(
        left.every((name) => untried?.includes(name) ?? true),
        `night ${night} forgot a turn`,
      );
      untried = left;
      log(`night ${night}: ${describeNight(result)}; without a turn: ${left.join(', ') || 'none'}`);
    }
    if (!isShort) limit('scenarios without a turn', untried?.length ?? Infinity, { max: 0 });
  },
};

export const nightlyResume: Scenario = {
  name: 'nightly-resume',
  promise: 'a night resumes after kill -9 during a hunt, and the hunts of two shards merge',
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const project = await NightlyProject.create(path.join(directory.path, 'project'), IN_MEMORY, {
      id,
      env: { TMPDIR: directory.path },
    });
    project.edit(CONFIG, 'hunt: true,', "hunt: { jobs: 1 }, options: { rate: '100/s' },");
    const shard = (index: number): string[] => [
      'nightly',
      '--only',
      'hunt',
      '--budget',
      '20s',
      '--shard',
      `${index}/2`,
      '--results-dir',
      `parts/${index}`,
    ];
    const killed = project.start(...shard(1));
    await waitUntil('a trial of the hunt', WAIT_MS, () => {
      if (killed.child.exitCode !== null)
        throw unexpectedExit(killed.child.exitCode, killed.stderrSoFar());
      return globSync(`${directory.path}/gong-hunt-*/*/hunt/*/**/history.jsonl`).length > 0;
    });
    killed.child.kill('SIGKILL');
    await killed.ended;
    await assertNoProcessLeft(id);
    const shards = [await project.run(...shard(1)), await project.run(...shard(2))];
    for (const result of shards) requireExit(result.exit, 0, describeNight(result));
    const starts = project.read('parts/1/nights/log.jsonl').match(/"type":"begin"/g);
    must(starts?.length === 1, 'the killed night was not resumed');
    const merged = await project.run('merge', 'parts', '--results-dir', 'all');
    requireExit(merged.exit, 0, describeNight(merged));
    const countPassed = ({ hunts }: NightlyResult): number => hunts?.[0]?.trials.passed ?? NaN;
    must(
      countPassed(merged) === shards.reduce((sum, one) => sum + countPassed(one), 0),
      describeNight(merged),
    );
    log(describeNight(merged));
  },
};
