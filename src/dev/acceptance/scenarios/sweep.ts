import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { GONG_PROGRAM, gong, startProcess, createTempDirectory } from '../gong.ts';
import { assertNoProcessLeft, waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const COMMON_RUN_FLAGS = ['--nodes', '1', '--duration', '2s', '--rate', '100/s', '--repeat', '1'];

export const sweep: Scenario = {
  name: 'sweep',
  promise:
    'a sweep resumes after Ctrl-C and kill -9; merged shards have the same combinations as one sweep',
  nightlyOnly: 'its signals must arrive during a run of two seconds',
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const settings = isShort
      ? ['--set', 'raft.fsync=always,interval']
      : ['--set', 'raft.fsync=always,interval', '--set', 'raft.batchDelay=0ms,2ms'];
    const args = (where: string): readonly string[] => {
      return [
        'sweep',
        ...settings,
        ...COMMON_RUN_FLAGS,
        '--results-dir',
        path.join(results.path, where),
      ];
    };
    const count = isShort ? 2 : 4;

    const first = startProcess([GONG_PROGRAM, ...args('whole')], { id });
    await waitUntil('the first run to end', 120_000, () =>
      first.stderrSoFar().includes(`1/${count}`),
    );
    first.child.kill('SIGINT');
    const { code, stderr } = await first.ended;
    must(code === 130, `Ctrl-C ended it with ${code}\n${stderr}`);
    await assertNoProcessLeft(id);

    const second = startProcess([GONG_PROGRAM, ...args('whole')], { id });
    await waitUntil('the sweep to resume', 60_000, () =>
      second.stderrSoFar().includes('1 already done'),
    );
    second.child.kill('SIGKILL');
    await second.ended;
    await assertNoProcessLeft(id);

    const third = await gong(args('whole'), { id, exit: 0 });
    must(third.stderr.includes('1 already done'), third.stderr);
    const whole = await readRunSettingsFromCsv(path.join(results.path, 'whole'));
    log(`${whole.length} cells after Ctrl-C and kill -9`);
    must(whole.length === count, `cells: ${whole.join('; ')}`);

    const shards: string[] = [];
    for (const shard of ['1/2', '2/2']) {
      const folder = shard.replace('/', '-of-');
      await gong([...args(folder), '--shard', shard], { id, exit: 0 });
      shards.push(await findSweepDirectory(path.join(results.path, folder)));
    }
    const merged = path.join(results.path, 'merged');
    await gong(['merge', ...shards, '--results-dir', merged], { id, exit: 0 });
    const combinations = await readRunSettingsFromCsv(merged);
    must(combinations.join() === whole.join(), `merged are ${combinations.join('; ')}`);
    log(`merged shards hold the same: ${combinations.join('; ')}`);
  },
};

async function findSweepDirectory(results: string): Promise<string> {
  const [name = ''] = await readdir(path.join(results, 'sweep'));
  return path.join(results, 'sweep', name);
}

/** Reads the settings of each run from `runs.csv`, without the measurements. */
async function readRunSettingsFromCsv(results: string): Promise<readonly string[]> {
  const csv = await readFile(path.join(await findSweepDirectory(results), 'runs.csv'), 'utf8');
  const [header = '', ...rows] = csv.trimEnd().split('\n');
  const until = header.split(',').indexOf('started_at');
  return rows.map((row) => row.split(',').slice(0, until).join(' '));
}
