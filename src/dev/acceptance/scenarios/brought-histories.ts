import { readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import {
  SAMPLE_HISTORY_FOLDER,
  readSampleHistories,
  type SampleHistory,
} from '../../testing/brought.ts';
import { BankIsolationChecker } from '../../../analysis/judge/isolation/balances.ts';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { gong, createTempDirectory, hasJsonResult } from '../gong.ts';
import { buildLargeHistories } from '../large-cases.ts';
import { CLI_REGRESSION_CASES } from '../recorded-cases.ts';
import { hasExpectedResult, prepareCaseRuns } from '../run-case.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { runConcurrently } from '../concurrency.ts';

const EXPECTED_STALE_READ: Pick<SampleHistory, 'claim' | 'valid'> = {
  claim: '1 is written, then 2, then 1 is read again',
  valid: false,
};

/** The correct result for each file of the shared collection of users' histories. */
const EXPECTED_RESULTS: Readonly<Record<string, Omit<SampleHistory, 'file'>>> = {
  'seconds-with-fractions.csv': EXPECTED_STALE_READ,
  'applied-False-python.csv': { claim: 'False means that a CAS found another value', valid: false },
  'etcd-keys-only-range.json': { claim: 'answers with keys alone hold no values', valid: true },
  'counter-all-adds-refused.edn': { claim: 'failed adds identify a counter', valid: true },
  'two-clients-one-after-the-other.csv': {
    claim: 'joined logs count in the order of their times',
    valid: true,
    says: 'order',
  },
  'events-sorted-by-process-VALID.csv': {
    claim: 'sorted events count in the order of their times',
    valid: true,
    says: 'order',
  },
  'keys-7-and-seven-as-text.jsonl': { claim: '7 and "7" are two keys', valid: true },
  'element-changed-when-it-was-added.edn': {
    claim: 'the value at completion is what was added',
    valid: true,
  },
  'Key-capital-VALID.csv': { claim: 'Key is the key', valid: true },
  'requests-VALID.json': {
    claim: 'a field is found in another letter case',
    valid: true,
    flags: { mapping: 'mapping-with-a-field-that-is-not-there.json' },
  },
  'txn-nil-read-VALID.edn': {
    claim: 'a nil read inside a transaction is unknown, too',
    valid: true,
    flags: { model: 'multi-register', nil: 'unknown' },
  },
  'first-read-None-VALID.csv': { claim: 'None is an absent value', valid: true },
  'trailing-spaces-in-values-VALID.csv': {
    claim: 'spaces around a value are ignored',
    valid: true,
  },
  'read-of-a-refused-write.edn': {
    claim: 'the read returned the value of a failed write',
    valid: false,
    says: 'failed',
  },
  'register-that-began-with-zero.edn': {
    claim: 'the output suggests an initial value',
    valid: false,
    says: '--initial 0',
  },
  'queue-that-promises-no-order.edn': {
    claim: 'another model accepts it',
    valid: false,
    says: 'unordered-queue',
  },
  'clients-with-names.csv': { claim: 'clients keep their names', valid: false, says: 'client-0' },
  'history-without-times.txt': {
    claim: 'operations are named by line if there are no times',
    valid: false,
    says: 'line',
  },
  'semicolons.csv': EXPECTED_STALE_READ,
  'title-row.csv': EXPECTED_STALE_READ,
  'all-quoted.csv': EXPECTED_STALE_READ,
  'empty-rows-at-end.csv': EXPECTED_STALE_READ,
  'capitals.csv': EXPECTED_STALE_READ,
  'bom.jsonl': EXPECTED_STALE_READ,
  'jepsen-log-of-2016-to-now.log': { claim: 'logs of any age are read', valid: true },
  'counter-that-began-with-forty.edn': {
    claim: 'a counter may begin with a number',
    valid: true,
    flags: { initial: '40' },
  },
  'client-that-goes-on-after-a-timeout.csv': {
    claim: 'a client may go on after a timeout',
    valid: true,
    flags: { mapping: 'client-that-goes-on-after-a-timeout.mapping.json' },
  },
  'object-in-an-error.edn': { claim: 'an object in an error does not matter', valid: true },
  'unanswered-with-end-zero.csv': { claim: 'an end time of 0 means no response', valid: true },
  'tuples.edn': { claim: 'tuples are operations', valid: true },
  'drain-VALID.edn': { claim: 'a queue may be drained', valid: true },
  'unique-ids.edn': { claim: 'an id was given twice', valid: false },
};

/** A history file and its folder, which also holds any mapping file. */
interface UserHistoryCase extends SampleHistory {
  readonly folder: string;
}

interface CheckJsonLine {
  readonly valid: CheckCommandOutput['valid'];
  readonly remarks?: readonly string[];
  readonly failures?: readonly { readonly sentence: string }[];
}

/** The verdict and the messages for one file. */
interface CheckCommandOutput {
  readonly valid: boolean | 'unknown' | null;
  readonly text: string;
}

export const broughtHistories: Scenario = {
  name: 'brought-histories',
  promise:
    'histories from spreadsheets, programs and joined, sorted or truncated logs get the right ' +
    'verdict, or an error with its cause and remedy',
  async run(context) {
    const own = readSampleHistories().map((one): UserHistoryCase => ({
      ...one,
      folder: SAMPLE_HISTORY_FOLDER,
    }));
    const all = [...(await listSharedCases(context)), ...own];
    const outputs = context.isShort
      ? await checkInBatches(all, context)
      : await checkEachFile(all, context);
    const wrong = all.filter((one) => !matchesExpectedResult(one, outputs.get(one), context));
    must(
      wrong.length === 0,
      `${wrong.length} of ${all.length} are wrong: ${wrong.map(({ file }) => file).join(', ')}`,
    );
    await checkRecordedCases(context);
    checkDuplicateAccountOpen(context);
  },
};

/** Runs each case on the project's own input. The long form repeats it on the shared original. */
async function checkRecordedCases({ id, isShort, has, log }: ScenarioContext): Promise<void> {
  await using directory = await createTempDirectory();
  const cases = [...CLI_REGRESSION_CASES, ...buildLargeHistories()];
  const hasOriginals = !isShort && (await has('cases'));
  const runs = prepareCaseRuns(cases, directory.path, hasOriginals);
  const wrong: string[] = [];
  await runConcurrently(runs, availableParallelism(), async (run) => {
    const { code, stdout, stderr } = await gong(run.args, { id, cwd: directory.path });
    const line = `${run.label}: exit ${code}, since ${run.recorded.claim}`;
    if (hasExpectedResult(run, code, stdout + stderr)) log(line);
    else wrong.push(`${line}\n${(stdout + stderr).slice(0, 1500)}`);
  });
  must(wrong.length === 0, `${wrong.length} of ${runs.length} are wrong:\n${wrong.join('\n')}`);
}

/** This case has no file: only the workload `bank` records conditions on absent accounts. */
function checkDuplicateAccountOpen({ log }: ScenarioContext): void {
  const value = [
    ['if', 'a', null],
    ['write', 'a', 9],
  ];
  const check = new BankIsolationChecker();
  for (const [index, type] of (['invoke', 'ok', 'invoke', 'ok'] as const).entries()) {
    check.addEvent({ index, time: index, type, process: 0, f: 'txn', key: 'bank', value });
  }
  const names = check.finish({ isolation: 'serializable' }).anomalies.map(({ name }) => name);
  must(names.includes('lost-update'), `a bank that was opened twice shows ${names.join()}`);
  log('a bank that two transactions opened has lost an update');
}

async function listSharedCases({ has, log }: ScenarioContext): Promise<readonly UserHistoryCase[]> {
  if (!(await has('cases'))) return [];
  const flagged = Object.values(EXPECTED_RESULTS).map(({ flags }) => flags?.mapping);
  const files = readdirSync(USER_HISTORIES_DIR).filter(
    (file) => file !== 'README.md' && !flagged.includes(file),
  );
  return files.flatMap((file) => {
    const known = EXPECTED_RESULTS[file];
    if (known === undefined) log(`${file}: SKIPPED, no expected result is recorded`);
    return known === undefined ? [] : [{ ...known, file, folder: USER_HISTORIES_DIR }];
  });
}

function matchesExpectedResult(
  one: UserHistoryCase,
  outputs: CheckCommandOutput | undefined,
  { log }: ScenarioContext,
): boolean {
  const { file, claim, valid, says = '' } = one;
  const isExpected = outputs?.valid === valid && new RegExp(says).test(outputs.text);
  const word = valid === null ? 'refused' : valid ? 'linearizable' : 'not linearizable';
  log(`${file}: ${word}, since ${claim}${isExpected ? '' : ` — WRONG: ${outputs?.text.trim()}`}`);
  return isExpected;
}

function buildFlags({ folder, flags = {} }: UserHistoryCase): readonly string[] {
  return Object.entries(flags).flatMap(([name, value]) => [
    `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    name === 'mapping' ? path.join(folder, String(value)) : String(value),
  ]);
}

async function checkEachFile(
  all: readonly UserHistoryCase[],
  context: ScenarioContext,
): Promise<ReadonlyMap<UserHistoryCase, CheckCommandOutput>> {
  const outputs = new Map<UserHistoryCase, CheckCommandOutput>();
  await runConcurrently(all, availableParallelism(), async (one) => {
    outputs.set(one, await checkFile(one, context));
  });
  return outputs;
}

/** Checks one file in its own process, and reads the text output. */
async function checkFile(
  one: UserHistoryCase,
  { id }: ScenarioContext,
): Promise<CheckCommandOutput> {
  const file = path.join(one.folder, one.file);
  const { code, stdout, stderr } = await gong(['check', file, ...buildFlags(one)], { id });
  const valid = code === 0 ? true : code === 1 ? false : code === 64 ? null : 'unknown';
  // The file name is removed so that it cannot match an expected pattern.
  return { valid, text: (stdout + stderr).replaceAll(file, '') };
}

/** Checks all files with the same flags in one process. */
async function checkInBatches(
  all: readonly UserHistoryCase[],
  { id }: ScenarioContext,
): Promise<ReadonlyMap<UserHistoryCase, CheckCommandOutput>> {
  const outputs = new Map<UserHistoryCase, CheckCommandOutput>();
  const groups = Map.groupBy(all, (one) => buildFlags(one).join('\0'));
  await Promise.all(
    Array.from(groups.values(), async (some) => {
      const files = some.map(({ folder, file }) => path.join(folder, file));
      const [first] = some;
      const flags = first === undefined ? [] : buildFlags(first);
      const { stdout, stderr } = await gong(['check', '--json', ...files, ...flags], { id });
      const lines = stdout.trimEnd().split('\n');
      must(
        hasJsonResult(stdout) && lines.length === files.length,
        `a file has no verdict\n${stderr}`,
      );
      for (const [i, one] of some.entries()) {
        const line = lines[i] ?? '';
        const { valid, remarks = [], failures = [] }: CheckJsonLine = JSON.parse(line);
        const explanations = failures.map(({ sentence }) => sentence);
        // The reason for rejecting a file is printed only on standard error.
        const text = valid === null ? stderr : [...remarks, ...explanations].join('\n');
        outputs.set(one, { valid, text });
      }
    }),
  );
  return outputs;
}
