import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ProcessResult, gong, startProcess, createTempDirectory } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const PLANTED_ERROR_PATH = fileURLToPath(new URL('../planted-error.ts', import.meta.url));
const RUN_STAGE_NAMES = ['up', 'settle', 'run', 'heal', 'final-reads', 'down', 'judge', 'report'];
const ERROR_LINES_MAX = 24;

interface ExpectedError {
  readonly code: number;
  /** The error code, such as `GONG-E061`. */
  readonly name: string;
  /** The error message must match this pattern. */
  readonly pattern: RegExp;
}

export const errors: Scenario = {
  name: 'errors',
  promise:
    'every error prints a code, a reason and a fix on one screen, has the right exit code, ' +
    'and leaves no process',
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using directory = await createTempDirectory();
    const results = path.join(directory.path, 'results');
    const check = async (name: string, ended: ProcessResult, expected: ExpectedError) => {
      const shown = `${ended.stderr}\n${ended.stdout}`;
      must(
        ended.code === expected.code,
        `${name}: exit ${ended.code}, not ${expected.code}\n${shown}`,
      );
      must(ended.stderr.includes(expected.name), `${name}: no ${expected.name}\n${shown}`);
      must(/^ {2}why {3}\S/m.test(ended.stderr), `${name}: no why\n${shown}`);
      must(/^ {2}fix {3}\S/m.test(ended.stderr), `${name}: no fix\n${shown}`);
      must(
        expected.pattern.test(ended.stderr),
        `${name} does not say ${expected.pattern}\n${shown}`,
      );
      must(!/^\s+at .+:\d+:\d+/m.test(ended.stderr), `${name} shows a stack\n${shown}`);
      await assertNoProcessLeft(id);
      log(`${name}: exit ${ended.code}, ${expected.name}`);
    };
    const run = async (name: string, args: readonly string[], expected: ExpectedError) => {
      const ended = await gong(['run', '--results-dir', results, ...args], { id });
      must(ended.stderr.split('\n').length <= ERROR_LINES_MAX, `${name}: more than a screen`);
      await check(name, ended, expected);
    };
    const usage = (name: string, pattern: RegExp): ExpectedError => ({ code: 64, name, pattern });
    await run('unknown workload', ['--workload', 'shop'], usage('GONG-E063', /shop.*\n.*register/));
    await run('unknown flag', ['--frobnicate'], usage('GONG-E061', /--frobnicate/));
    await run('unknown nemesis', ['--nemesis', 'flood'], usage('GONG-E021', /partition/));
    await run('unknown setting', ['--set', 'raft.x=1'], usage('GONG-E051', /raft\.x/));
    await run('duration 0', ['--duration', '0'], usage('GONG-E062', /duration/));
    await run('duration 0s', ['--duration', '0s'], usage('GONG-E062', /duration/));
    await run(
      'a duration too short for its plan',
      ['--duration', '3s', '--nemesis', 'partition,kill'],
      usage('GONG-E022', /--duration \d/),
    );
    const DOCKER_HOST = `unix://${directory.path}/docker.sock`;
    const args = ['run', '--cluster', 'docker', '--results-dir', results];
    const without = await gong(args, { id, env: { DOCKER_HOST } });
    await check('no Docker engine', without, {
      code: 75,
      name: 'GONG-E201',
      pattern: /docker\.sock/,
    });
    limit('seconds to report a missing engine', without.seconds, { max: 2 });
    must(!existsSync(results), 'a run that could not start created a results directory');

    const { blocker, port } = await occupyPort();
    await run('a port in use', ['--base-port', String(port - 1), '--duration', '5s'], {
      code: 75,
      name: 'GONG-E031',
      pattern: new RegExp(`${port}.*\\n.*pid \\d+`),
    });
    blocker.close();
    await once(blocker, 'close');

    const file = path.join(directory.path, 'file');
    await writeFile(file, '');
    const unwritable = ['--results-dir', path.join(file, 'results'), '--duration', '5s'];
    const pattern = /results/;
    await run('results that cannot be written', unwritable, {
      code: 75,
      name: 'GONG-E041',
      pattern,
    });

    await checkBadHistories(directory.path, async (name, history, expected) => {
      await check(name, await gong(['check', history], { id }), expected);
    });
    // The tests of the harness plant an error in every stage.
    for (const stage of isShort ? ['run', 'report'] : RUN_STAGE_NAMES) {
      const args = [PLANTED_ERROR_PATH, stage, 'run', '--duration', '4s', '--nodes', '3'];
      const ended = await startProcess([...args, '--results-dir', results], { id }).ended;
      await check(`an error in stage ${stage}`, ended, {
        code: 70,
        name: 'GONG-E070',
        pattern: new RegExp(`planted in ${stage}`),
      });
      const latest = path.join(results, 'latest');
      must(existsSync(path.join(latest, 'history.jsonl')), `${stage}: no history was kept`);
      const log = readFileSync(path.join(latest, 'run.log'), 'utf8');
      must(log.includes(`planted in ${stage}`), `${stage}: run.log does not contain the error`);
    }
  },
};

/** Occupies a port, which the scenario then assigns to a cluster. */
async function occupyPort(): Promise<{ readonly blocker: net.Server; readonly port: number }> {
  for (let port = 7101; ; port += 100) {
    const blocker = net.createServer().listen(port, '127.0.0.1');
    const isTaken = await once(blocker, 'listening').then(
      () => false,
      () => true,
    );
    if (!isTaken) return { blocker, port };
  }
}

/** Checks histories that are damaged or empty. */
async function checkBadHistories(
  directory: string,
  judge: (name: string, file: string, expected: ExpectedError) => Promise<void>,
): Promise<void> {
  const event = (index: number, type: string) =>
    JSON.stringify({
      index,
      time: index,
      type,
      process: 0,
      f: 'write',
      key: 'k',
      value: index >> 1,
    });
  const lines = Array.from({ length: 10 }, (_, i) => event(i, i % 2 === 0 ? 'invoke' : 'ok'));
  const write = async (name: string, content: readonly string[]) => {
    const file = path.join(directory, name);
    await writeFile(file, content.map((line) => `${line}\n`).join(''));
    return file;
  };
  const broken = await write('broken.jsonl', lines.with(6, '{"index":6,'));
  await judge('a broken line 7', broken, {
    code: 64,
    name: 'GONG-E102',
    pattern: /broken\.jsonl:7/,
  });
  const orphan = await write('orphan.jsonl', [event(0, 'ok')]);
  await judge('an ok without an invoke', orphan, {
    code: 64,
    name: 'GONG-E103',
    pattern: /orphan\.jsonl:1/,
  });
  const empty = await write('empty.jsonl', []);
  await judge('an empty history', empty, { code: 5, name: 'GONG-E107', pattern: /empty\.jsonl/ });
  const long = await write('long.jsonl', [...lines.slice(0, 2), `"${'x'.repeat(10_000_000)}"`]);
  await judge('a line of 10 MB', long, { code: 64, name: 'GONG-E102', pattern: /long\.jsonl:3/ });
}
