import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { defined } from '../../../lib/assert.ts';
import { type Defect, DEFECTS } from '../../../raft/defects/index.ts';
import { runPaths } from '../../../results/paths.ts';
import {
  GONG_PROGRAM,
  type ProcessResult,
  gong,
  createTempDirectory,
  ROOT,
  runShellScript,
} from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const DETECTION_SECONDS_MAX = 60;
const RUNS_PER_DEFECT = 5;
const CONTROL_RUN_COUNT = 10;
/** The minimum number of planted bugs that clients can observe. */
const PLANTED_BUG_COUNT_MIN = 12;
/** The short form runs a bug that needs a fault. A test runs one that needs none. */
const SHORT_FORM_DEFECTS = ['stale-leader-read'];

export const plantedBugs: Scenario = {
  name: 'planted-bugs',
  promise:
    `gong run --defect finds each planted bug on real processes within ${DETECTION_SECONDS_MAX} s, every ` +
    'time; the same runs pass without the bug',
  nightlyOnly: 'it depends on the luck of a search on real processes',
  isLengthy: true,
  measures: 'limits',
  async run(context) {
    const { isShort, log } = context;
    const all = [...DEFECTS.values()].filter(({ seenWith }) => seenWith !== undefined);
    must(all.length >= PLANTED_BUG_COUNT_MIN, `clients can see ${all.length} planted bugs`);
    const chosen = isShort ? all.filter(({ name }) => SHORT_FORM_DEFECTS.includes(name)) : all;
    await using results = await createTempDirectory();
    const commands: string[] = [];
    for (const defect of chosen) {
      const seconds: number[] = [];
      for (let round = 1; round <= (isShort ? 1 : RUNS_PER_DEFECT); round++) {
        const found = await timeDefectDetection(defect, results.path, context);
        seconds.push(found.seconds);
        if (round === 1) commands.push(found.withoutIt);
      }
      log(`${defect.name}: found in ${seconds.map((one) => one.toFixed(0)).join(', ')} s`);
    }
    const controls = isShort ? commands.slice(0, 1) : pickEvenly(commands, CONTROL_RUN_COUNT);
    // The printed command goes through a shell, as it would after a user copied it.
    const program = `exec '${process.execPath}' '${GONG_PROGRAM}'`;
    // Other short forms have passing runs with the same faults.
    const suffix = isShort ? ' --dry-run' : '';
    for (const command of controls)
      await runShellScript(`${program} ${command}${suffix}`, ROOT, context.id);
    log(`without a planted bug: ${controls.length} of the same runs pass`);
  },
};

/**
 * Runs a planted bug, and returns the duration and the command for the same run without the bug.
 */
async function timeDefectDetection(
  { name, breaks }: Defect,
  resultsDir: string,
  { id, limit }: ScenarioContext,
): Promise<{ readonly seconds: number; readonly withoutIt: string }> {
  const exit = breaks === 'safety' ? 1 : 3;
  const ended = await gong(['run', '--defect', name, '--results-dir', resultsDir], { id, exit });
  const { seconds, stderr } = ended;
  limit(`seconds to find ${name}`, seconds, { max: DETECTION_SECONDS_MAX });
  checkReport(path.join(resultsDir, 'latest'), breaks, ended);
  const withoutIt = defined(/^ {2}without +npx gong (.*)$/m.exec(stderr)?.[1], 'the other command');
  return { seconds, withoutIt };
}

/** Checks that the report names the violated key or the broken threshold. */
function checkReport(directory: string, breaks: Defect['breaks'], { stdout }: ProcessResult): void {
  const { summaryMarkdown, failureDir } = runPaths(directory);
  const summary = readFileSync(summaryMarkdown, 'utf8');
  must(/^\*\*PLANTED BUG /m.test(summary), 'the summary says that a bug was planted');
  if (breaks === 'safety') {
    must(stdout.includes('NOT LINEARIZABLE'), `the output has no verdict\n${stdout}`);
    must(/^\*\*key /m.test(summary), `the summary names a key\n${summary}`);
    must(existsSync(path.join(failureDir, 'explain.md')), 'it is explained');
  } else {
    must(/^## Thresholds\n\n- .*broken/im.test(summary), `the summary names it\n${summary}`);
  }
}

/** Picks `count` commands at even intervals. */
function pickEvenly(commands: readonly string[], count: number): readonly string[] {
  const at = (i: number): number => Math.floor((i * commands.length) / count);
  return Array.from({ length: count }, (_, i) => commands[at(i)] ?? '');
}
