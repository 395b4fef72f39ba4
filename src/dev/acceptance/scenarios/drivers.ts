import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { runConcurrently } from '../concurrency.ts';
import { createTempDirectory, formatProcessResult, startProcess } from '../gong.ts';
import { commandOf, EXAMPLES_DIR, listSeeds, runWithProgram } from '../message-programs.ts';
import { must, type Scenario } from '../scenario.ts';

const PYTHON_DRIVER = path.join(EXAMPLES_DIR, 'etcd_driver.py');
const PYTHON_LINES_MAX = 50;
const DRIVER_FAULTS = ['hang', 'crash', 'twice', 'late', 'garbage', 'undecoded'];
/** A misbehaving driver may let a run pass, prove nothing, or end with a usage error. */
const EXITS_WITHOUT_BLAME = [0, 5, 64];

export const drivers: Scenario = {
  name: 'drivers',
  promise:
    'the example drivers in Python, Go and JavaScript pass linearizable reads and find stale ones',
  needs: ['python', 'go', 'etcd'],
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    const lines = readFileSync(PYTHON_DRIVER, 'utf8').trimEnd().split('\n').length;
    must(lines <= PYTHON_LINES_MAX, `the Python driver has ${lines} lines`);
    const build = ['build', '-o', 'raft_driver', path.join(EXAMPLES_DIR, 'raft_driver.go')];
    // Without cgo, Go compiles its standard library first, but needs no C compiler.
    const hasCompiler = spawnSync('gcc', ['--version']).status === 0;
    const env = { CGO_ENABLED: hasCompiler ? '1' : '0', GOCACHE: path.join(cwd, 'cache') };
    await startProcess(build, { id, cwd, command: 'go', env, exit: 0 }).ended;
    const examples = [
      ['Python', commandOf(PYTHON_DRIVER), 'etcd', 'serializable'],
      ['Go', './raft_driver', 'raft', 'stale'],
      ['gRPC', commandOf(path.join(EXAMPLES_DIR, 'etcd_grpc_driver.mjs')), 'etcd', 'serializable'],
    ] as const;
    for (const [name, client, target, weakMode] of examples) {
      const run = async (flags: string, exit: number) => {
        const program = ['--target', target, '--client', client];
        return JSON.parse(
          (await runWithProgram(program, `--nodes 3 --seed 1 ${flags}`, { id, cwd, exit })).stdout,
        );
      };
      const strong = await run(
        isShort ? '--duration 3s --concurrency 3' : '--duration 20s --nemesis partition,kill',
        0,
      );
      log(`${name}: ${strong.verdict.completed} operations on ${target} are linearizable`);
      if (isShort && name === 'gRPC') continue;
      const faults = '--nemesis partition:one --nemesis-interval 2s --stop-on-violation';
      const weak = await run(`--read-mode ${weakMode} --concurrency 3 ${faults}`, 1);
      must(weak.verdict.valid === false, `${name}: the exit code has another cause`);
      log(`${name}: ${weak.verdict.stale.total} proven stale reads in the mode ${weakMode}`);
    }
  },
};

export const brokenDrivers: Scenario = {
  name: 'broken-drivers',
  promise:
    'drivers that hang, crash, respond twice or late, print garbage or do not decode values never cause a violation',
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const flags =
      '--nodes 1 --duration 1.5s --rate 200/s --concurrency 20 --key-ops 20 --operation-timeout 150ms';
    for (const fault of DRIVER_FAULTS) {
      const exits: (number | null)[] = [];
      await runConcurrently(listSeeds(isShort ? 2 : 40), 3, async (seed) => {
        const program = [
          '--client',
          commandOf('driver.mjs', fault, String(seed)),
          '--seed',
          String(seed),
        ];
        const ended = await runWithProgram(program, flags, { id, cwd: directory.path });
        must(
          EXITS_WITHOUT_BLAME.includes(ended.code ?? -1),
          `${fault}, seed ${seed}: ${formatProcessResult(ended)}`,
        );
        exits.push(ended.code);
      });
      const counts = Array.from(
        Map.groupBy(exits, String),
        ([exit, { length }]) => `${length} × exit ${exit}`,
      );
      log(`${fault}: ${counts.toSorted().join(', ')}`);
    }
  },
};
