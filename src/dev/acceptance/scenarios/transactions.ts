import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ISOLATION_LEVELS } from '../../../../checker/index.ts';
import {
  checkSimulated,
  compareRandom,
} from '../../../../checker/transactions/testing/cross-check.ts';
import { drawAtomicRun } from '../../../../checker/transactions/testing/draw-history.ts';
import { ELLE_CASES, mistakeIn } from '../../../../checker/transactions/testing/elle-cases.ts';
import {
  linesOf,
  OBJECTS,
  type Objects,
  shortly,
} from '../../../../checker/transactions/testing/small-history.ts';
import { measureRow } from '../../benchmarks/checker/ladder.ts';
import { ladder } from '../../benchmarks/checker/rows.ts';
import { CORPUS, isPresent } from '../../testing/needs.ts';
import { DOOR, gong, temporary } from '../gong.ts';
import { marked } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

/** This scenario only reports times. The scenario `checker-matrix` checks them. */
export const transactions: Scenario = {
  name: 'transactions',
  promise: 'isolation verdicts agree with Elle and with brute force, on lists and on registers',
  async run(context) {
    await using directory = await temporary();
    await elle(context);
    crossCheck(context);
    await oddHistories(context, directory.path);
    await largeHistories(context, directory.path);
  },
};

/** Elle's history files, each with a level that it satisfies and an anomaly that it has. */
const ELLE_FILES = [
  ['paper-example.edn', 'read-committed', 'G-single'],
  ['si-without-g-single.edn', 'strong-session-snapshot-isolation', 'G2-item'],
  ['huge-scc.edn.gz', 'strong-session-serializable', 'G-single-realtime'],
] as const;

async function elle({ id, say }: ScenarioContext): Promise<void> {
  const mistakes = ELLE_CASES.flatMap((its) => mistakeIn(its) ?? []);
  must(mistakes.length === 0, mistakes.join('\n'));
  const others = ELLE_CASES.filter((its) => its.gong !== undefined).length;
  say(
    `${ELLE_CASES.length} histories of Elle's tests, ${others} with another name or verdict: brute force confirms all`,
  );
  if (!(await isPresent('corpus', say))) return;
  for (const [file, level, anomaly] of ELLE_FILES) {
    const { code, stdout } = await gong(['check', path.join(CORPUS, 'elle', file)], { id });
    must(
      code === 1 && stdout.includes(`keeps: ${level}\n`) && stdout.includes(`\n${anomaly} `),
      stdout,
    );
    say(`${file}: ${anomaly}, keeps ${level}`);
  }
}

function crossCheck({ isShort, say }: ScenarioContext): void {
  const [small, simulated] = isShort ? [300, 5] : [20_000, 2000];
  for (const objects of OBJECTS) {
    compareRandom(objects, small);
    say(`${objects}: ${small} small histories agree with brute force at each level`);
    for (const level of ISOLATION_LEVELS) checkSimulated(level, objects, simulated);
    say(`${objects}: ${simulated} histories of a simulated database at each level keep that level`);
  }
}

async function oddHistories(
  { id, isShort, say }: ScenarioContext,
  directory: string,
): Promise<void> {
  const file = path.join(directory, 'odd.jsonl');
  const check = async (name: string, text: string, exit: number, says: string): Promise<void> => {
    await writeFile(file, text);
    const { code, stdout, stderr, seconds } = await gong(
      ['check', file, '--isolation', 'strict-serializable'],
      { id },
    );
    must(code === exit && stdout.includes(says), `${name}: exit ${code}\n${stdout}${stderr}`);
    say(`${name}: exit ${code}, "${says}", ${seconds.toFixed(1)} s`);
  };
  const versions = isShort ? 5000 : 1_000_000;
  await check('an empty history', '', 5, 'NOTHING PROVED');
  for (const objects of OBJECTS) {
    const endless = linesOf(shortly(['?ax1', 'rx', 'rx1']), objects).replace(/.*"info".*\n/, '');
    await check(`${objects}, a transaction that never ends`, endless, 0, '1 with unknown outcome');
    await check(
      `${objects}, a value that nobody wrote`,
      linesOf(shortly(['ax1', 'rx1,7']), objects),
      1,
      'unwritten-element',
    );
    await check(
      `${objects}, a key with ${versions} versions`,
      oneKey(versions, objects),
      0,
      'KEPT',
    );
  }
  const load = { transactions: isShort ? 5000 : 100_000, processes: 30, keys: 5 };
  const run = linesOf(drawAtomicRun(1, load), 'registers');
  await check(`${load.transactions} transactions with blind writes and crashes`, run, 0, 'KEPT');
}

function oneKey(versions: number, objects: Objects): string {
  const values = Array.from({ length: versions }, (_, i) => i + 1);
  return linesOf(
    shortly([...values.map((value) => `1:ax${value}`), `rx${values.join()}`]),
    objects,
  );
}

async function largeHistories(
  { id, isShort, say }: ScenarioContext,
  directory: string,
): Promise<void> {
  const how = {
    command: [process.execPath, DOOR],
    directory,
    rounds: 1,
    budget: '60s,2GiB',
    env: marked(id),
  } as const;
  for (const row of ladder(1)) {
    if (row.options.object !== 'transactions' || (isShort && row.options.operations > 10_000))
      continue;
    const { verdict, seconds, mebibytes } = await measureRow(row, how);
    must(verdict === String(row.valid), `${row.name}: ${verdict}`);
    say(`${row.name}: ${verdict}, ${seconds.toFixed(2)} s, ${mebibytes.toFixed(0)} MiB`);
  }
}
