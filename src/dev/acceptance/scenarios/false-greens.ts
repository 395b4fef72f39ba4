import { readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { GONG_PROGRAM, startProcess, createTempDirectory } from '../gong.ts';
import { Inconclusive, requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import { must, type Scenario } from '../scenario.ts';

const CASE_SCRIPTS_DIR = path.join(USER_HISTORIES_DIR, '../measuring');

interface ExpectedScriptResult {
  /** The exit codes that the script prints, in order. */
  readonly exits: readonly number[];
  readonly orExits?: readonly number[];
  readonly shows?: readonly RegExp[];
  readonly lacks?: RegExp;
}

/** The right result of each script in `shared/cases/measuring`. */
const EXPECTED_SCRIPT_RESULTS: Readonly<Record<string, ExpectedScriptResult>> = {
  'bench-errors': { exits: [5, 5], shows: [/error rate [45]\d/, /has errors/] },
  'bench-hang': { exits: [0], shows: [/\b8\d{3}\b|\b8\.\d+ s/] },
  // The resumed node may fail the writes that it held; errors after a long wait give exit 5.
  'bench-paused': { exits: [0], orExits: [5], shows: [/\b7\d{3}\b|\b7\.\d+ s/] },
  'compare-baseline': {
    exits: [0, 5, 5],
    shows: [/warning: a comparison needs 8/, /--update-baseline adds/],
  },
  'compare-errors': {
    exits: [4],
    shows: [/fail more often/],
    lacks: /against sound: better|median latency.*not significant/,
  },
  'compare-tail': {
    exits: [0],
    shows: [/in median latency/, /p99 latency.*(too few pairs|higher)/],
  },
  'compare-threshold': {
    exits: [3],
    shows: [/p99 < 400ms failed/],
    lacks: /against old: better/,
  },
  'compare-weaker': { exits: [1], shows: [/lost-write/, /comparison\.html/, /runs\.csv/] },
  'init-start': { exits: [0], shows: [/gong\.config\.json/] },
  'known-hides': { exits: [1, 1], shows: [/value-never-written/, /history\.jsonl/] },
  'merge-yesterday': { exits: [1], shows: [/incomplete/] },
  'nightly-blind': {
    exits: [0, 64, 0],
    shows: [/history was removed/],
    lacks: /no client started|differ$/m,
  },
  'nightly-expect': { exits: [1], lacks: /abandon/ },
  'nightly-last-wins': { exits: [3], shows: [/^[1-9]\d*$/m] },
  'nightly-merged': { exits: [1], shows: [/value-never-written/, /stale/, /index out of range/] },
  // The script only shows why a self-test must use the options of its suite.
  'nightly-raft-controls': { exits: [1, 0] },
  'nightly-resume': { exits: [1, 1, 1], lacks: /GONG-E181/ },
  // GitHub shows an annotation as plain text, so only the summary must escape Markdown.
  'nightly-text': {
    exits: [6],
    shows: [/^## .*!\\\[x\\\]\(/m],
    lacks: /^\s*::error title=from the store|^(?!::error title=Gong).*(?<!\\)!\[x\]\(/m,
  },
  'nightly-twice': { exits: [64, 1], shows: [/GONG-E560/] },
  'sweep-best': { exits: [0, 75, 0], shows: [/disqualified: refuses/] },
  'sweep-crash': { exits: [6, 6], lacks: /crash: 0/ },
  'sweep-stale': { exits: [1], shows: [/not reused: changed: .*mock\.ts/] },
};

/** The scripts depend on random flaws and on timing, so CI relies on their regression tests instead. */
export const falseGreens: Scenario = {
  name: 'false-greens',
  promise:
    'nightly, compare, sweep, merge and bench give the right result for stores with known flaws',
  needs: ['cases'],
  async run({ isShort, id, log }) {
    const names = readdirSync(CASE_SCRIPTS_DIR).flatMap(
      (file) => /^(?!lib\.)(.*)\.sh$/.exec(file)?.[1] ?? [],
    );
    await using folder = await createTempDirectory();
    // Some scripts request a nightly run of an hour; the shim shortens it.
    const shim = `#!/bin/bash\nexec '${process.execPath}' '${GONG_PROGRAM}' "\${@/#1h/45s}"\n`;
    writeFileSync(path.join(folder.path, 'gong'), shim, { mode: 0o755 });
    const env = { PATH: `${folder.path}${path.delimiter}${process.env['PATH']}` };
    const failures: Error[] = [];
    for (const [name, expected] of Object.entries(EXPECTED_SCRIPT_RESULTS)) {
      if (isShort) break;
      const options = { id, command: 'bash', cwd: folder.path, env };
      const { stdout, stderr, seconds } = await startProcess(
        [path.join(CASE_SCRIPTS_DIR, `${name}.sh`)],
        options,
      ).ended;
      const problems = findOutputMismatches(expected, stdout, stderr);
      log(`${name}: ${problems.join('; ') || 'right'} (${seconds.toFixed(0)} s)`);
      if (problems.length > 0)
        failures.push(toFailure(expected, stdout, `${name}:\n${stdout}${stderr}`));
    }
    requireNoErrors(failures);
    const unknown = names.filter((name) => !(name in EXPECTED_SCRIPT_RESULTS));
    must(unknown.length === 0, `no result is expected of ${unknown.join(', ')}`);
    if (isShort)
      log(`${names.length} scripts have an expected result; only the long form runs them`);
  },
};

function listPrintedExits(stdout: string): readonly number[] {
  return Array.from(stdout.matchAll(/(?:^|: )exit (\d+)$/gm), ([, code]) => Number(code));
}

/** A script is inconclusive only if all of its unexpected exit codes are. */
function toFailure(
  { exits, orExits = exits }: ExpectedScriptResult,
  stdout: string,
  message: string,
): Error {
  const errors = listPrintedExits(stdout)
    .filter((code, i) => code !== exits[i] && code !== orExits[i])
    .map((code) => unexpectedExit(code, message));
  return errors.find((one) => !(one instanceof Inconclusive)) ?? errors[0] ?? new Error(message);
}

function findOutputMismatches(
  { exits, orExits = exits, shows = [], lacks }: ExpectedScriptResult,
  stdout: string,
  stderr: string,
): string[] {
  const printed = listPrintedExits(stdout);
  return [
    ...([exits, orExits].some((codes) => codes.join() === printed.join())
      ? []
      : [`exit ${printed.join(', ')}, not ${exits.join(', ')}`]),
    ...shows.filter((pattern) => !pattern.test(stdout + stderr)).map((pattern) => `no ${pattern}`),
    ...(lacks?.test(stdout) === true ? [`shows ${lacks}`] : []),
  ];
}
