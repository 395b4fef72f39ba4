import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { ISOLATION_LEVELS } from '../../../../checker/index.ts';
import {
  checkSimulatedDatabase,
  compareWithBruteForce,
} from '../../../../checker/transactions/testing/cross-check.ts';
import { generateSerialHistory } from '../../../../checker/transactions/testing/draw-history.ts';
import { ELLE_CASES, checkElleCase } from '../../../../checker/transactions/testing/elle-cases.ts';
import {
  toJsonLines,
  STORED_OBJECT_TYPES,
  type StoredObjectType,
  parseTransactionShorthand,
} from '../../../../checker/transactions/testing/small-history.ts';
import { measureRow } from '../../benchmarks/checker/measure-row.ts';
import { buildBenchmarkRows } from '../../benchmarks/checker/rows.ts';
import { HISTORY_CORPUS_DIR, isDependencyPresent } from '../../testing/needs.ts';
import { GONG_PROGRAM, gong, createTempDirectory } from '../gong.ts';
import { createTaggedEnv } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

/** This scenario only reports times. The scenario `checker-matrix` checks them. */
export const transactions: Scenario = {
  name: 'transactions',
  promise: 'isolation verdicts agree with Elle and with brute force, on lists and on registers',
  nightlyOnly: 'the tests check the same histories of Elle, and compare with brute force',
  async run(context) {
    await using directory = await createTempDirectory();
    await checkElleCases(context);
    crossCheckWithBruteForce(context);
    await checkUnusualHistories(context, directory.path);
    await checkLargeHistories(context, directory.path);
  },
};

/** Elle's history files, each with a level that it satisfies and an anomaly that it has. */
const ELLE_FILES = [
  ['paper-example.edn', 'read-committed', 'G-single'],
  ['si-without-g-single.edn', 'strong-session-snapshot-isolation', 'G2-item'],
  ['huge-scc.edn.gz', 'strong-session-serializable', 'G-single-realtime'],
] as const;

async function checkElleCases({ id, log }: ScenarioContext): Promise<void> {
  const mistakes = ELLE_CASES.flatMap((its) => checkElleCase(its) ?? []);
  must(mistakes.length === 0, mistakes.join('\n'));
  const others = ELLE_CASES.filter((its) => its.gong !== undefined).length;
  log(
    `${ELLE_CASES.length} histories of Elle's tests, ${others} with another name or verdict: brute force confirms all`,
  );
  if (!(await isDependencyPresent('corpus', log))) return;
  for (const [file, level, anomaly] of ELLE_FILES) {
    const { code, stdout } = await gong(['check', path.join(HISTORY_CORPUS_DIR, 'elle', file)], {
      id,
    });
    must(
      code === 1 && stdout.includes(`satisfied: ${level}\n`) && stdout.includes(`\n${anomaly} `),
      stdout,
    );
    log(`${file}: ${anomaly}, keeps ${level}`);
  }
}

function crossCheckWithBruteForce({ isShort, log }: ScenarioContext): void {
  const [small, simulated] = isShort ? [300, 5] : [20_000, 2000];
  for (const objects of STORED_OBJECT_TYPES) {
    compareWithBruteForce(objects, small);
    log(`${objects}: ${small} small histories agree with brute force at each level`);
    for (const level of ISOLATION_LEVELS) checkSimulatedDatabase(level, objects, simulated);
    log(`${objects}: ${simulated} histories of a simulated database at each level keep that level`);
  }
}

async function checkUnusualHistories(
  { id, isShort, log }: ScenarioContext,
  directory: string,
): Promise<void> {
  const file = path.join(directory, 'odd.jsonl');
  const check = async (
    name: string,
    text: string,
    exit: number,
    expected: string,
  ): Promise<void> => {
    await writeFile(file, text);
    const { code, stdout, stderr, seconds } = await gong(
      ['check', file, '--isolation', 'strict-serializable'],
      { id },
    );
    must(code === exit && stdout.includes(expected), `${name}: exit ${code}\n${stdout}${stderr}`);
    log(`${name}: exit ${code}, "${expected}", ${seconds.toFixed(1)} s`);
  };
  const versions = isShort ? 5000 : 1_000_000;
  await check('an empty history', '', 5, 'NOTHING PROVED');
  for (const objects of STORED_OBJECT_TYPES) {
    const endless = toJsonLines(parseTransactionShorthand(['?ax1', 'rx', 'rx1']), objects).replace(
      /.*"info".*\n/,
      '',
    );
    await check(`${objects}, a transaction that never ends`, endless, 0, '1 with unknown outcome');
    await check(
      `${objects}, a value that nobody wrote`,
      toJsonLines(parseTransactionShorthand(['ax1', 'rx1,7']), objects),
      1,
      'unwritten-element',
    );
    await check(
      `${objects}, a key with ${versions} versions`,
      buildSingleKeyHistory(versions, objects),
      0,
      'KEPT',
    );
  }
  const load = { transactions: isShort ? 5000 : 100_000, processes: 30, keys: 5 };
  const run = toJsonLines(generateSerialHistory(1, load), 'registers');
  await check(`${load.transactions} transactions with blind writes and crashes`, run, 0, 'KEPT');
}

function buildSingleKeyHistory(versions: number, objects: StoredObjectType): string {
  const values = Array.from({ length: versions }, (_, i) => i + 1);
  return toJsonLines(
    parseTransactionShorthand([...values.map((value) => `1:ax${value}`), `rx${values.join()}`]),
    objects,
  );
}

async function checkLargeHistories(
  { id, isShort, log }: ScenarioContext,
  directory: string,
): Promise<void> {
  const how = {
    command: [process.execPath, GONG_PROGRAM],
    directory,
    rounds: 1,
    budget: '60s,2GiB',
    env: createTaggedEnv(id),
  } as const;
  for (const row of buildBenchmarkRows(1)) {
    if (row.options.object !== 'transactions' || (isShort && row.options.operations > 10_000))
      continue;
    const { verdict, seconds, mebibytes } = await measureRow(row, how);
    must(verdict === String(row.valid), `${row.name}: ${verdict}`);
    log(`${row.name}: ${verdict}, ${seconds.toFixed(2)} s, ${mebibytes.toFixed(0)} MiB`);
  }
}
