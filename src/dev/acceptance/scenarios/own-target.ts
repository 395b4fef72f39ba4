import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import {
  GONG_PROGRAM,
  type ProcessResult,
  gong,
  ROOT,
  startProcess,
  createTempDirectory,
  formatProcessResult,
  readJsonLines,
  runShellScript,
  type StartOptions,
  LOW_RATE_FLAGS,
} from '../gong.ts';
import { unexpectedExit } from '../inconclusive.ts';
import {
  readScriptCalls,
  readExampleTarget,
  startStore,
  writeCallLoggingScript,
} from '../external-store.ts';
import { assertNoProcessLeft, waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

export const ownTarget: Scenario = {
  name: 'own-target',
  promise:
    "the manual's example target works and finds a lost write; fault scripts take effect and " +
    'are always healed',
  async run(context) {
    // The tests of custom targets cover these two.
    if (!context.isShort) await checkManualExample(context);
    if (!context.isShort) await checkScriptFault(context);
    await checkLostWrite(context);
    await checkFailingScripts(context);
    await checkInterruption(context);
    await checkHealAfterKill(context);
  },
};

interface TempTargetProject {
  readonly path: string;
  readonly target: string;
}

async function withTargetProject(
  act: (project: TempTargetProject) => Promise<void>,
): Promise<void> {
  await using directory = await createTempDirectory();
  const target = path.join(directory.path, 'my-target.ts');
  await writeFile(target, readExampleTarget());
  await act({ path: directory.path, target });
}

function runGongInProject(
  { path: cwd, target }: TempTargetProject,
  url: string,
  options: string,
  expected: Pick<StartOptions, 'id' | 'exit'>,
): Promise<ProcessResult> {
  const args = ['run', '--target', target, '--endpoints', url, ...options.split(' ')];
  return gong(args, { ...expected, cwd });
}

async function checkManualExample({ id, log }: ScenarioContext): Promise<void> {
  await using project = await createTempDirectory();
  await using store = await startStore(id);
  const clone = path.join(project.path, 'gong');
  await runShellScript(`git clone -q ${ROOT} ${clone}`, project.path, id);
  await runShellScript('npm ci --ignore-scripts', clone, id);
  // The target file is outside the clone, because it must work from any directory.
  const target = path.join(project.path, 'my-target.ts');
  await writeFile(target, readExampleTarget(clone));
  const results = path.join(project.path, 'results');
  const ended = await runShellScript(
    `npx gong run --target ${target} --endpoints ${store.url} --duration 5s --results-dir ${results}`,
    clone,
    id,
  );
  must(/^LINEARIZABLE$/m.test(ended.stdout), formatProcessResult(ended));
  log(`the manual's example: LINEARIZABLE, ${/\d+ ok\/s/.exec(ended.stdout)?.[0] ?? ''}`);
}

async function checkLostWrite({ id, log }: ScenarioContext): Promise<void> {
  await using store = await startStore(id, { loseEvery: 200 });
  await withTargetProject(async (project) => {
    // The run stops at the first violation, so it does not depend on the machine's speed.
    await runGongInProject(project, store.url, '--duration 60s --stop-on-violation', {
      id,
      exit: 1,
    });
    log('one write in 200 lost: exit 1');
  });
}

const buildStopAndContinueScript = (pid: number): string =>
  `case $1 in start) echo stopping; kill -STOP ${pid};; heal) kill -CONT ${pid};; esac`;

async function checkScriptFault({ id, log }: ScenarioContext): Promise<void> {
  await using store = await startStore(id);
  await withTargetProject(async (project) => {
    const script = await writeCallLoggingScript(
      project.path,
      'cut.sh',
      buildStopAndContinueScript(store.pid),
    );
    const options = '--duration 8s --nemesis exec:./cut.sh --nemesis-interval 3s --seed 3';
    await runGongInProject(project, store.url, options, { id, exit: 0 });
    const history = readJsonLines(
      path.join(project.path, 'results/latest/history.jsonl'),
    ) as readonly Record<string, unknown>[];
    const events = history.filter(({ process }) => process === 'nemesis');
    must(events.length >= 2 && events[0]?.['f'] === 'exec', JSON.stringify(events));
    const info = history.filter(({ type, process }) => type === 'info' && process !== 'nemesis');
    must(info.length > 0, 'no operation timed out while the store was stopped');
    const cluster = readJsonLines(
      path.join(project.path, 'results/latest/cluster.jsonl'),
    ) as readonly Record<string, unknown>[];
    const fault = JSON.stringify(cluster.find(({ type }) => type === 'fault'));
    must(fault.includes('stopping\\n'), `the script's output is not recorded: ${fault}`);
    const calls = readScriptCalls(script);
    must(calls.at(-1) === 'heal' && calls.at(-2) === 'heal', `no final heal: ${calls.join()}`);
    log(`a script stops the store: in the history, ${info.length} operations unknown, exit 0`);
  });
}

/** Failing fault scripts, each with the expected error code. */
const FAILING_FAULT_SCRIPTS: readonly (readonly [what: string, body: string, code: string])[] = [
  ['fails', '[ $1 = heal ] || exit 3', 'GONG-E151'],
  ['hangs', '[ $1 = heal ] || { sleep 300 & wait; }', 'GONG-E151'],
  ['is killed', '[ $1 = heal ] || kill -9 $$', 'GONG-E151'],
  ['cannot heal', '[ $1 = start ] || [ -e tried ] || { touch tried; exit 1; }', 'GONG-E152'],
];

async function checkFailingScripts({ id, isShort, log }: ScenarioContext): Promise<void> {
  await using store = await startStore(id);
  // The tests of the endpoints cluster cover all of these scripts.
  for (const [what, body, code] of isShort
    ? FAILING_FAULT_SCRIPTS.slice(-1)
    : FAILING_FAULT_SCRIPTS) {
    await withTargetProject(async (project) => {
      const script = await writeCallLoggingScript(project.path, 'cut.sh', body);
      const options = '--duration 6s --nemesis exec:./cut.sh --nemesis-interval 2s';
      const impatience = what === 'hangs' ? ' --hook-timeout 2s' : '';
      const ended = await runGongInProject(project, store.url, options + impatience, {
        id,
        exit: 75,
      });
      must(
        ended.stderr.includes(code),
        `a script that ${what}: no ${code}\n${formatProcessResult(ended)}`,
      );
      must(/^ {2}fix {3}\S/m.test(ended.stderr), `a script that ${what}: no fix`);
      const calls = readScriptCalls(script);
      must(/^start \d+$/.test(calls[0] ?? ''), `never started: ${calls.join()}`);
      must(calls[1] === 'heal' && calls.at(-1) === 'heal', `not healed: ${calls.join()}`);
      await assertNoProcessLeft(id);
      log(`a script that ${what}: exit 75, ${code}, ${calls.length - 1} heals, nothing left`);
    });
  }
}

/** Starts a run, and waits until it has called its fault script. */
async function startScriptedRun(
  project: TempTargetProject,
  url: string,
  id: string,
  script: string,
) {
  const args = ['--target', project.target, '--endpoints', url, '--nemesis', 'exec:./cut.sh'];
  const options = ['--duration', '20s', '--nemesis-interval', '8s', ...LOW_RATE_FLAGS];
  const running = startProcess([GONG_PROGRAM, 'run', ...args, ...options], {
    id,
    cwd: project.path,
  });
  await waitUntil('the script to be called', 120_000, () => {
    if (running.child.exitCode !== null)
      throw unexpectedExit(
        running.child.exitCode,
        `gong ended by itself:\n${running.stderrSoFar()}`,
      );
    return readScriptCalls(script).length > 0;
  });
  return running;
}

async function checkInterruption({ id, log }: ScenarioContext): Promise<void> {
  await using store = await startStore(id);
  await withTargetProject(async (project) => {
    const script = await writeCallLoggingScript(
      project.path,
      'cut.sh',
      '[ $1 = heal ] || sleep 300',
    );
    const running = await startScriptedRun(project, store.url, id, script);
    running.child.kill('SIGINT');
    const ended = await running.ended;
    must(ended.code === 130, `SIGINT in the middle of a start: ${formatProcessResult(ended)}`);
    must(
      readScriptCalls(script).at(-1) === 'heal',
      `not healed: ${readScriptCalls(script).join()}`,
    );
    await assertNoProcessLeft(id);
    log('Ctrl-C while a start hangs: it is killed, healed, exit 130, nothing left');
  });
}

async function checkHealAfterKill({ id, isShort, log }: ScenarioContext): Promise<void> {
  const moments = [
    ['a fault is in force', ''],
    ['a start hangs', 'sleep 300'],
  ] as const;
  for (const [what, hang] of isShort ? moments.slice(0, 1) : moments) {
    await using store = await startStore(id);
    await withTargetProject(async (project) => {
      const body = `${buildStopAndContinueScript(store.pid)}\n[ $1 = heal ] || ${hang || 'true'}`;
      const script = await writeCallLoggingScript(project.path, 'cut.sh', body);
      const running = await startScriptedRun(project, store.url, id, script);
      running.child.kill('SIGKILL');
      await running.ended;
      await assertNoProcessLeft(id);
      must(
        readScriptCalls(script).at(-1) === 'heal',
        `not healed: ${readScriptCalls(script).join()}`,
      );
      const { status } = await fetch(`${store.url}/health`, {
        signal: AbortSignal.timeout(30_000),
      });
      must(status === 200, 'the store does not serve again');
      log(`kill -9 of gong while ${what}: healed, the store serves, nothing left`);
    });
  }
}
