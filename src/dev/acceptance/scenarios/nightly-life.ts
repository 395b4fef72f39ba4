import path from 'node:path';
import type { NightlyResult } from '../../../experiments/nightly/result.ts';
import { createTempDirectory } from '../gong.ts';
import { requireExit } from '../inconclusive.ts';
import { describeNight, NightlyProject } from '../nightly-project.ts';
import { must, type Scenario } from '../scenario.ts';

const STORE = 'stores/journal-store.mjs';
const COMMITS = { all: 16, withBug: 4, broken: 8 };
const NIGHTS_TO_FIX_MAX = 6;

export const nightlyLife: Scenario = {
  name: 'nightly-life',
  promise:
    'a finding whose replay fails only in some runs is new, recurring and then fixed, and the ' +
    'printed command names its commit among 16, of which one does not build',
  nightlyOnly: 'its search must succeed within a time budget',
  isLengthy: true,
  async run({ id, isShort, log }) {
    await using directory = await createTempDirectory();
    const origin = path.join(directory.path, 'origin');
    const project = await NightlyProject.create(
      origin,
      ['--start', 'node built.mjs {port} {data}'],
      { id },
    );
    project.write(
      'package.json',
      JSON.stringify({
        type: 'module',
        scripts: { build: `node --check ${STORE} && cp ${STORE} built.mjs` },
      }),
    );
    project.write('.gitignore', 'node_modules\nresults\nbuilt.mjs\n');
    project.edit('gong-target.ts', "survives: ['pause']", "survives: ['kill']");
    const commit = async (subject: string): Promise<string> => {
      const git = 'git -c user.name=test -c user.email=test@example.com';
      const script = `git init -q && git add -A && ${git} commit -q --allow-empty -m '${subject}' && git rev-parse HEAD`;
      return (await project.shell(script)).stdout.trim();
    };
    const runNight = async (budget: string): Promise<NightlyResult> => {
      await project.shell('npm run build');
      const result = await project.runNight(budget);
      log(describeNight(result));
      return result;
    };
    const good = await commit('first');
    requireExit((await runNight('40s')).exit, 0, 'the correct store did not pass');

    let culprit = '';
    for (let i = 2; i <= COMMITS.all; i++) {
      if (i === COMMITS.withBug)
        project.edit(STORE, 'STARTS = 0;', `STARTS = ${isShort ? 1 : 0.6};`);
      if (i === COMMITS.broken) project.edit(STORE, 'const values', 'cons values');
      if (i === COMMITS.broken + 1) project.edit(STORE, 'cons values', 'const values');
      const made = await commit(`change ${i}`);
      if (i === COMMITS.withBug) culprit = made;
    }
    const first = await runNight(isShort ? '3m' : '5m');
    requireExit(first.exit, 1, 'the night missed the bug');
    const found = first.findings.find(({ bisection }) => bisection);
    must(
      found?.state === 'new' && found.lastWithout?.commit?.id === good,
      JSON.stringify(first.findings),
    );
    const commands = found.bisection?.commands ?? [];
    const summary = project.read(`results/nights/${first.night}/summary.md`);
    must(summary.includes(commands.join('\n')), `the summary lacks the commands:\n${summary}`);
    const { stdout, seconds } = await project.shell(
      `export TMPDIR='${directory.path}'\n${commands.join('\n')}`,
    );
    must(stdout.includes(`${culprit} is the first bad commit`), stdout);
    const { failed, runs } = found.again ?? {};
    log(
      `the replay failed ${failed} of ${runs}; gong bisect named the commit in ${Math.round(seconds)} s, against an estimate of ${found.bisection?.seconds} s`,
    );

    const second = await runNight('2m');
    requireExit(second.exit, 1, 'the second night missed the bug');
    must(
      second.findings.every(({ state }) => state === 'recurring'),
      describeNight(second),
    );

    project.edit(STORE, /STARTS = [\d.]+;/, 'STARTS = 0;');
    await commit('fix');
    for (let night = 1; ; night++) {
      const { exit, absentFindings = [] } = await runNight('5m');
      requireExit(exit, 0, 'the fixed store did not pass');
      const {
        state,
        passes = 0,
        passesToConfirm,
      } = absentFindings.find(({ name }) => name === found.name) ?? {};
      must(
        state === (passes < (passesToConfirm ?? Infinity) ? 'open' : 'fixed'),
        JSON.stringify(absentFindings),
      );
      if (state === 'fixed') return;
      must(night < NIGHTS_TO_FIX_MAX, 'the fix was not confirmed');
    }
  },
};
