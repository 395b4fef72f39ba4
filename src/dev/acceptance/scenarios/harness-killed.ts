import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import {
  GONG_PROGRAM,
  gong,
  findOutdatedNodeJs,
  startProcess,
  createTempDirectory,
  LOW_RATE_FLAGS,
} from '../gong.ts';
import { unexpectedExit } from '../inconclusive.ts';
import { assertNoProcessLeft, listTaggedProcesses, waitUntil } from '../processes.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const CLEANUP_SECONDS_MAX = 5;
/** The number of completed operations before the harness is killed. */
const OPS_BEFORE_KILL_MIN = 100;

export const harnessKilled: Scenario = {
  name: 'harness-killed',
  promise:
    `kill -9 of gong leaves no process after ${CLEANUP_SECONDS_MAX} s, not even a stopped node, ` +
    'and its history can be checked; Ctrl-C saves the run',
  measures: 'limits',
  async run(context) {
    const old = findOutdatedNodeJs();
    if (old === undefined)
      context.log('no older Node is installed: the switch to the pinned runtime is not tested');
    // The tests of the local cluster cover this case, too.
    if (!context.isShort) await checkCleanupAfterKill(context, 'a plain kill -9', () => undefined);
    const stopNode = (id: string): void => {
      const [node] = listTaggedProcesses(id).filter(({ command }) =>
        /raft.node.main\./.test(command),
      );
      must(node !== undefined, 'no node runs');
      process.kill(node.pid, 'SIGSTOP');
    };
    const name = `kill -9 with a stopped node, started by ${old ?? 'the pinned runtime'}`;
    await checkCleanupAfterKill(context, name, stopNode, old);
    await checkInterruption(context);
  },
};

async function runUntilBusy(id: string, results: string, command = process.execPath) {
  const args = ['run', '--nodes', '3', '--duration', '60s', '--nemesis', 'partition,kill:one'];
  const run = startProcess([GONG_PROGRAM, ...args, ...LOW_RATE_FLAGS, '--results-dir', results], {
    id,
    command,
  });
  await waitUntil('clients to run', 120_000, () => {
    if (run.child.exitCode !== null)
      throw unexpectedExit(run.child.exitCode, `gong ended by itself:\n${run.stderrSoFar()}`);
    if ((run.stderrSoFar().match(/ok\/s/g) ?? []).length < 2) return false;
    const completed = readFileSync(findHistoryPath(results), 'utf8').match(/"type":"ok"/g) ?? [];
    return completed.length > OPS_BEFORE_KILL_MIN;
  });
  return run;
}

function findHistoryPath(results: string): string {
  const [runDirectory = ''] = readdirSync(path.join(results, 'run'));
  return path.join(results, 'run', runDirectory, 'history.jsonl');
}

async function checkCleanupAfterKill(
  { id, log, limit }: ScenarioContext,
  name: string,
  prepare: (id: string) => void,
  command?: string,
): Promise<void> {
  await using results = await createTempDirectory();
  const run = await runUntilBusy(id, results.path, command);
  prepare(id);
  const before = listTaggedProcesses(id).length;
  // The processes are Gong, its supervisor and three nodes; a fault may have killed one node.
  must(before >= 4, `only ${before} processes run`);
  run.child.kill('SIGKILL');
  const began = performance.now();
  await assertNoProcessLeft(id);
  const seconds = (performance.now() - began) / 1000;
  limit(`${name}: seconds of the cleanup`, seconds, { max: CLEANUP_SECONDS_MAX });
  await run.ended;
  const checked = await gong(['check', findHistoryPath(results.path), '--json'], { id, exit: 0 });
  const { completed } = JSON.parse(checked.stdout);
  must(completed > OPS_BEFORE_KILL_MIN, `only ${completed} operations were kept`);
  log(
    `${name}: ${before} processes gone in ${seconds.toFixed(2)} s, ${completed} operations judged`,
  );
}

async function checkInterruption({ id, log }: ScenarioContext): Promise<void> {
  await using results = await createTempDirectory();
  const run = await runUntilBusy(id, results.path);
  run.child.kill('SIGINT');
  const ended = await run.ended;
  must(ended.code === 130, `exit ${ended.code} after SIGINT\n${ended.stderr}`);
  await assertNoProcessLeft(id);
  const [runDirectory = ''] = readdirSync(path.join(results.path, 'run'));
  const verdict = path.join(results.path, 'run', runDirectory, 'verdict.json');
  must(
    JSON.parse(readFileSync(verdict, 'utf8')).valid === true,
    'the interrupted run is not linearizable',
  );
  log('SIGINT: healed, stopped, saved and judged, exit 130');
}
