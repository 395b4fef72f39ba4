import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { ListedRun } from '../../../report/index.ts';
import type { RunJson } from '../../../report/json.ts';
import { readManifest } from '../../../results/manifest.ts';
import { createTempDirectory, gong, ROOT, runShellScript } from '../gong.ts';
import { Inconclusive, requireExit, requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';
import { packTarball } from '../tarball.ts';

const EXAMPLES_DIR = path.join(ROOT, 'docs/examples');
const LINE_LIMITS = {
  'booking/seats.ts': 40,
  'booking/step-down.ts': 15,
  'booking/booking.test.ts': 10,
  'cache/cache.test.mjs': 25,
};
/** Vitest 4 and later need a newer Node. */
const PACKAGES = 'vitest@3.2.4 fast-check@4.10.2';
const NODE_20 = `node-linux-${process.arch}@20.20.2`;
const VITEST = 'node ../node_modules/vitest/vitest.mjs run';
const GONG = 'node ../node_modules/gong/src/cli/gong.mjs';
const BOOKING = '--target ./target.ts --workload ./seats.ts';
const SEARCH_RUNS_MAX = 5;

/** Runs a command in the directory of an example, and returns its exit code and all its output. */
type Shell = (example: string, command: string) => Promise<{ exit: number; output: string }>;

export const library: Scenario = {
  name: 'library',
  promise:
    'from the installed package, on Node 20 and 26: the examples find the bugs of a booking ' +
    'service and of a cache, tests run at once and leave no process, and misspellings are errors',
  // The booking service elects a leader after 400 ms of silence.
  isQuiet: true,
  async run(context) {
    const { id, isShort, log } = context;
    for (const [file, limit] of Object.entries(LINE_LIMITS)) {
      const lines = (await readFile(path.join(EXAMPLES_DIR, file), 'utf8')).split('\n').length - 1;
      must(lines <= limit, `${file} has ${lines} lines`);
    }
    await using directory = await createTempDirectory();
    const home = directory.path;
    await writeFile(path.join(home, 'package.json'), '{ "type": "module" }');
    await mkdir(path.join(home, 'node-20'));
    const install = 'npm install --no-audit --no-fund --prefix';
    const packages = `${await packTarball(id)} ${PACKAGES}`;
    await runShellScript(
      `${install} . ${packages} && ${install} node-20 --ignore-scripts ${NODE_20}`,
      home,
      id,
    );
    const node20 = path.join(home, `node-20/node_modules/node-linux-${process.arch}/bin`);
    for (const [version, bin] of [
      [20, node20],
      [26, path.dirname(process.execPath)],
    ] as const) {
      for (const name of ['booking', 'cache'])
        await cp(path.join(EXAMPLES_DIR, name), path.join(home, name), { recursive: true });
      const shell: Shell = async (example, command) => {
        // Node.js writes to a socket asynchronously, so the summary could split a long line of JSON.
        const logged = `log=$(mktemp); ${command} >"$log" 2>&1; code=$?; cat "$log"; rm "$log"`;
        const script = `PATH='${bin}':$PATH NO_COLOR=1; export NO_COLOR; ${logged}; echo $code`;
        const { stdout } = await runShellScript(script, path.join(home, example), id);
        const lines = stdout.trimEnd().split('\n');
        return { exit: Number(lines.pop()), output: lines.join('\n') };
      };
      await checkCacheTests(shell, home);
      await checkMisspellings(shell, home);
      if (version === 20 || !isShort) await checkClusterTests(shell, home, context);
      if (version === 26 || !isShort) await checkCustomFault(shell, home);
      if (!isShort) await checkHunts(shell, home, context);
      log(`Node ${version}: the examples work`);
    }
  },
};

function findResultLine(output: string): string {
  const line = output.split('\n').find((one) => one.startsWith('{"schema":'));
  must(line !== undefined, output);
  return line;
}

async function checkCacheTests(shell: Shell, home: string): Promise<void> {
  const source = await readFile(path.join(home, 'cache/cache.test.mjs'), 'utf8');
  await writeFile(path.join(home, 'cache/native.mjs'), source.replace("'vitest'", "'node:test'"));
  const commands = [VITEST, 'node native.mjs'];
  const counterexamples = new Set<string | undefined>();
  for (const command of [...commands, 'node native.mjs']) {
    const { exit, output } = await shell('cache', command);
    must(exit === 1 && /\|write \d/.test(output), output);
    counterexamples.add(/path: "[\d:]+"/.exec(output)?.[0]);
    // The final read is the third operation.
    must(/`,\[(?:null,\d|\d,null)\]\]/.test(output), `the race has other operations: ${output}`);
  }
  must(counterexamples.size === 1, 'the same seed gave different counterexamples');
  await writeFile(
    path.join(home, 'cache/cache.mjs'),
    'export const createCache = (store) => store;',
  );
  const fixed = await shell('cache', 'node native.mjs');
  must(fixed.exit === 0, fixed.output);
}

const MISSPELLINGS = [
  'await run({ nemisis: "kill" });',
  'await hunt({ duration: "5s" });',
  'defineWorkload({ model, operations: { raed: () => null } });',
  'defineWorkload({ model, operations: { read: () => null }, finalRead: "raed" });',
  'defineWorkload({ model: "regster", operations: { read: () => null } });',
  'defineNemesis({ inject() {}, hael() {} });',
  'await assertLinearizable(createRecorder(), { model: "regster" });',
  'createRecorder<"read">().record("raed", null, () => 1);',
];
const TYPED_PRELUDE = `import { assertPassed, bench, check, compare, defineNemesis, defineWorkload, hunt, run } from 'gong';
import { assertLinearizable, createRecorder } from 'gong/test';
const model = { name: 'm', functions: ['read'] as const, initial: 0, step: (state: number) => [{ state }] };
defineWorkload({ model, operations: { read: () => null }, weights: { read: 2 }, finalRead: 'read' });
defineWorkload({ model: 'counter', operations: { add: ({ random }) => random.integer(1, 3) } });
assertPassed(await run({ nodes: 3, set: ['a=1'], html: false, onEvent: ({ line }) => line.length }));
export const numbers: (number | undefined)[] = [(await hunt({ jobs: 1 })).trials.failed, (await bench()).figures[0]?.perSecond, (await compare({ variant: [] })).exit, (await check('h')).completed];
`;

async function checkMisspellings(shell: Shell, home: string): Promise<void> {
  await writeFile(path.join(home, 'booking/typed.ts'), TYPED_PRELUDE + MISSPELLINGS.join('\n'));
  const flags = `--strict --noEmit --module nodenext --types node --typeRoots ${ROOT}/node_modules/@types`;
  const files = 'typed.ts seats.ts step-down.ts target.ts';
  const { output } = await shell('booking', `${ROOT}/node_modules/.bin/tsc ${flags} ${files}`);
  const places = new Set(
    Array.from(output.matchAll(/^(\S+\(\d+),\d+\): error/gm), ([, one]) => one),
  );
  const first = TYPED_PRELUDE.split('\n').length;
  const expected = MISSPELLINGS.map((_, i) => `typed.ts(${first + i}`);
  must([...places].join() === expected.join(), output);

  // A test runner such as Jest loads the CommonJS bundles.
  const script = `require('gong/test').createRecorder(); require('gong').run({ nemisis: 'kill' }).catch((error) => console.log(error.code, error.message))`;
  const thrown = await shell('booking', `node --input-type=commonjs --eval "${script}"`);
  must(/^GONG-E785 .*unknown option nemisis/.test(thrown.output), thrown.output);

  // The caller's process reports this mistake itself.
  const inline = `import('gong').then(({ hunt }) => hunt({ workload: {} })).catch(({ code }) => console.log(code))`;
  const refused = await shell('booking', `node --eval "${inline}"`);
  must(refused.output === 'GONG-E785', refused.output);
}

async function checkClusterTests(
  shell: Shell,
  home: string,
  { id }: ScenarioContext,
): Promise<void> {
  const source = await readFile(path.join(home, 'booking/booking.test.ts'), 'utf8');
  const twice = source + source.slice(source.indexOf('\ntest('));
  await writeFile(path.join(home, 'booking/twice.test.ts'), twice);
  const both = await shell('booking', `rm -rf results; ${VITEST} --sequence.concurrent twice`);
  // Vitest exits with 1 whatever the exit codes of the runs were.
  const listed = await gong(['ls', '--json'], { id, cwd: path.join(home, 'booking'), exit: 0 });
  const stored: readonly ListedRun[] = JSON.parse(listed.stdout).runs;
  requireNoErrors(
    stored.flatMap(({ exit }) => (exit === 0 ? [] : unexpectedExit(exit, both.output))),
  );
  must(both.exit === 0 && both.output.includes('2 passed'), both.output);
  const runs = path.join(home, 'booking/results/run');
  const [first, second] = await Promise.all(
    (await readdir(runs)).map((name) => readManifest(path.join(runs, name, 'manifest.json'))),
  );
  const apartMs = Date.parse(second?.startedAt ?? '') - Date.parse(first?.startedAt ?? '');
  if (!(Math.abs(apartMs) < 10_000)) throw new Inconclusive('the two runs did not overlap');

  const endless = source
    .replace('120_000', '6000')
    .replace("'10s'", "'10m'")
    .replace(', signal }', ' }');
  await writeFile(path.join(home, 'booking/endless.test.ts'), endless);
  const late = await shell('booking', `${VITEST} endless`);
  must(late.exit === 1 && late.output.includes('timed out'), late.output);
  await assertNoProcessLeft(id);
}

/** The audit makes the outdated follower lead, if the fault has not. */
async function checkCustomFault(shell: Shell, home: string): Promise<void> {
  const run = `${GONG} run ${BOOKING} --rate 100/s --duration 8s --audit --json`;
  const search = async (): Promise<RunJson> =>
    JSON.parse(findResultLine((await shell('booking', `${run} --nemesis ./step-down.ts`)).output));
  let found = await search();
  // The bug loses a booking only if a follower that missed one becomes the leader.
  for (let runs = 1; found.exit === 0 && runs < SEARCH_RUNS_MAX; runs++) found = await search();
  requireExit(found.exit, 1, `the run exited with ${found.exit}`);
  const page = await readFile(path.join(home, 'booking', found.directory, 'report.html'), 'utf8');
  must(page.includes('./step-down.ts:custom'), 'the page lacks the fault');
  const checked = await shell('booking', `${GONG} check ${found.directory} --workload ./seats.ts`);
  requireExit(checked.exit, 1, checked.output);
  const fixed = await shell('booking', `${run} --schedule ${found.directory} --set takeover=merge`);
  const { exit, faults }: RunJson = JSON.parse(findResultLine(fixed.output));
  requireExit(exit, 0, fixed.output);
  must(faults[0]?.kind === './step-down.ts', fixed.output);
}

async function checkHunts(shell: Shell, home: string, { log }: ScenarioContext): Promise<void> {
  for (const flags of ['--no-shrink', '--nemesis ./step-down.ts --shrink-budget 40s']) {
    const { output } = await shell(
      'booking',
      `${GONG} hunt ${BOOKING} --budget 2m ${flags} --json`,
    );
    const { findings }: HuntResult = JSON.parse(findResultLine(output));
    const [finding] = findings;
    must(finding !== undefined, output);
    const replayFile = await readFile(
      path.resolve(home, 'booking', finding.replayFile ?? ''),
      'utf8',
    );
    must(replayFile.includes('step-down') === flags.includes('step-down'), replayFile);
    const replay = `${GONG} run --schedule ${finding.replayFile} --no-html`;
    const broken = await shell('booking', `${replay} --until-failure 5`);
    requireExit(broken.exit, 1, broken.output);
    const fixed = await shell('booking', `${replay} --until-failure 2 --set takeover=merge`);
    requireExit(fixed.exit, 0, fixed.output);
    log(
      `hunt ${flags}: found after ${Math.round(finding.foundNs / 1e9)} s, with ${finding.faults} faults`,
    );
  }
}
