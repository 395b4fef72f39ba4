import type { RunJson } from '../../../report/json.ts';
import { findFalseStatements } from '../../testing/diagnosis-facts.ts';
import {
  PLANTED_BUG_DIAGNOSES,
  rateDiagnoses,
  REAL_SYSTEM_DIAGNOSES,
  SPECIFIC_SHARE_MIN,
} from '../../testing/expected-diagnoses.ts';
import { saveRecordedRun } from '../../testing/recorded-runs.ts';
import { runConcurrently } from '../concurrency.ts';
import { createTempDirectory, gong, requireJsonResult } from '../gong.ts';
import { must, type Scenario } from '../scenario.ts';
import { buildRunArgs, TRACK_RECORD_CASES } from '../track-record/cases.ts';

/** The cases that this variable lists, separated by commas, replace their recorded runs. */
const RECORD_ENV_VAR = 'GONG_RECORD_RUNS';

export const diagnoses: Scenario = {
  name: 'diagnoses',
  promise:
    'planted bugs and the findings in real systems get the expected diagnosis, and the files of each run confirm every stated fact',
  nightlyOnly: 'a test makes the same checks on recorded runs',
  async run({ id, log }) {
    const systems = TRACK_RECORD_CASES.filter(({ finding }) => finding !== undefined);
    await gong(['target', 'fetch', ...new Set(systems.map(({ target }) => target))], {
      id,
      exit: 0,
    });
    const cases = [
      ...Object.entries(PLANTED_BUG_DIAGNOSES).map(([name, expected]) => ({
        name,
        expected,
        args: ['run', '--defect', name],
      })),
      ...systems.map((one) => ({
        name: one.target,
        expected: REAL_SYSTEM_DIAGNOSES[one.target] ?? [],
        args: buildRunArgs(one),
      })),
    ];
    await using results = await createTempDirectory();
    const problems: string[] = [];
    let specific = 0;
    await runConcurrently(cases, 2, async ({ name, expected, args }) => {
      const ended = await gong([...args, '--results-dir', results.path, '--json', '--no-html'], {
        id,
      });
      requireJsonResult(ended);
      const run = JSON.parse(ended.stdout) as RunJson;
      const found = run.diagnoses ?? [];
      const rating = rateDiagnoses(found, expected);
      log(
        `${name}: exit ${run.exit}, ${rating}: ${found.map((one) => one.anomaly ?? one.name).join(', ')}`,
      );
      if (rating === 'specific') specific++;
      if (rating === 'wrong')
        problems.push(`${name}: expected ${expected.join(' or ') || 'no pattern'}`);
      problems.push(...findFalseStatements(run.directory, found).map((text) => `${name}: ${text}`));
      if (process.env[RECORD_ENV_VAR]?.split(',').includes(name) === true)
        await saveRecordedRun(run.directory, name);
    }).finally(() => must(problems.length === 0, problems.join('\n')));
    log(`${specific} of ${cases.length} cases have a specific diagnosis`);
    must(specific >= SPECIFIC_SHARE_MIN * cases.length, 'too few diagnoses are specific');
  },
};
