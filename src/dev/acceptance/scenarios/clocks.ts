import { chmod } from 'node:fs/promises';
import path from 'node:path';
import type { HuntResult } from '../../../experiments/hunt/result.ts';
import type { RunJson } from '../../../report/json.ts';
import { createTempDirectory, gong, GONG_PROGRAM, ROOT, startProcess } from '../gong.ts';
import { unexpectedExit } from '../inconclusive.ts';
import { awaitParts } from '../concurrency.ts';
import { AS_NOBODY, DEBIAN_GO_BUILD_ENV, STORES_DIR } from '../own-stores.ts';
import { assertNoProcessLeft, listTaggedProcesses, waitUntil } from '../processes.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';

const PROGRAMS_DIR = path.join(ROOT, 'src/dev/acceptance/testdata/clocks');
const LEASE_STORE = path.join(STORES_DIR, 'clock-lease-store.ts');
const FAST_ETCD = '--set etcd.electionTimeout=300ms --set etcd.heartbeatInterval=30ms';

/** Runs Node.js without privileges in a directory that everyone may write. */
function startAsNobody(args: readonly string[], cwd: string, id: string, exit: number) {
  const who = process.getuid?.() === 0 ? AS_NOBODY : [];
  const env = { HOME: cwd, TMPDIR: cwd, NODE_COMPILE_CACHE: cwd, XDG_CACHE_HOME: cwd };
  return startProcess([...who, process.execPath, ...args], {
    id,
    cwd,
    command: 'setpriv',
    env,
    exit,
  });
}

export const clockPrograms: Scenario = {
  name: 'clock-programs',
  promise:
    'without root, programs in C, Go, Java, Node.js and Python see each step of their clock, relative ' +
    'waits keep their length, and a step past a deadline ends its wait',
  needs: ['tracer', 'compilers', 'go', 'python'],
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    await chmod(cwd, 0o777);
    const source = (name: string): string => path.join(PROGRAMS_DIR, name);
    for (const [command = '', ...args] of [
      ['gcc', '-pthread', '-o', 'dynamic', source('clock.c')],
      ['gcc', '-pthread', '-static', '-o', 'static', source('clock.c')],
      ['gcc', '-o', 'signals', source('ignored-signals.c')],
      ['go', 'build', '-o', 'go', source('clock.go')],
      ['javac', '-d', '.', source('Clock.java')],
    ])
      await startProcess(args, { id, command, cwd, env: DEBIAN_GO_BUILD_ENV, exit: 0 }).ended;
    for (const [language, args] of Object.entries({
      C: ['until', './dynamic'],
      'static C': ['until', './static'],
      'C after ignored signals': ['until', './signals', './dynamic'],
      Go: ['sleep', './go'],
      Java: ['until', 'java', '-XX:-UsePerfData', '-cp', '.', 'Clock'],
      'Node.js': ['sleep', process.execPath, source('clock.mjs')],
      Python: ['sleep', '/usr/bin/python3', source('clock.py')],
    })) {
      await startAsNobody([source('step-clock.ts'), ...args], cwd, id, 0).ended;
      log(`${language} saw every step`);
    }
    await assertNoProcessLeft(id);
  },
};

export const clockFaults: Scenario = {
  name: 'clock-faults',
  promise:
    'clock steps work without root, beside other faults and in namespaces, and etcd 3.4 keeps a lease ' +
    'too long after a step, while 3.5 does not',
  needs: ['tracer', 'seccomp', 'etcd'],
  isQuiet: true,
  async run({ id, has, log }) {
    await using directory = await createTempDirectory();
    const cwd = directory.path;
    await chmod(cwd, 0o777);
    const split = (flags: string): string[] => `run ${flags} --no-html --json`.split(' ');
    const timing = '--nodes 3 --concurrency 12 --nemesis-interval 2s --fault-duration 1s';
    const mixed = `${timing} --nemesis clock:all,clock:strobe,pause:one,kill:all,power:one --duration 14s`;
    await startAsNobody([GONG_PROGRAM, ...split(mixed)], cwd, id, 0).ended;
    log('the reference node passes steps, pauses, kills and power failures');
    if (await has('netns')) {
      const flags = `${timing} --cluster netns --nemesis clock:leader=+2d --duration 6s`;
      await gong(split(flags), { id, cwd, exit: 0 });
    }

    await gong(['target', 'fetch', 'etcd@3.4', 'etcd@3.5'], { id, exit: 0 });
    const step = '--nemesis clock:one=-1h --fault-duration 6s --nemesis-interval 8s --duration 15s';
    const flags = `--nodes 1 --workload lease ${FAST_ETCD} ${step}`;
    const [old] = await awaitParts([
      gong(split(`--target etcd@3.4 ${flags}`), { id, cwd, exit: 1 }),
      gong(split(`--target etcd@3.5 ${flags}`), { id, cwd, exit: 0 }),
    ]);
    const titles = (JSON.parse(old.stdout) as RunJson).diagnoses?.map(({ title }) => title);
    must(titles?.join() === 'Lease ended late', `diagnosed: ${titles?.join()}`);
    log('etcd 3.4 keeps a lease too long, and 3.5 passes');
  },
};

export const tracerKilled: Scenario = {
  name: 'tracer-killed',
  promise:
    'Ctrl-C and kill -9 of Gong leave no node or tracer, and the end of the tracer is an infrastructure error',
  needs: ['tracer'],
  async run({ id, log }) {
    await using directory = await createTempDirectory();
    const flags = 'run --nodes 3 --rate 50/s --nemesis clock,pause:one --duration 5m --no-html';
    for (const [victim, signal, exit] of [
      ['gong', 'SIGINT', 130],
      ['gong', 'SIGKILL', null],
      ['tracer', 'SIGKILL', 75],
    ] as const) {
      const run = startProcess([GONG_PROGRAM, ...flags.split(' ')], { id, cwd: directory.path });
      await waitUntil('clients to run', 120_000, () => {
        if (run.child.exitCode !== null)
          throw unexpectedExit(run.child.exitCode, `gong ended by itself:\n${run.stderrSoFar()}`);
        return run.stderrSoFar().includes('ok/s');
      });
      const tracer = listTaggedProcesses(id).find(({ command }) => /tracer-process/.test(command));
      must(tracer !== undefined, 'no tracer runs');
      if (victim === 'gong') run.child.kill(signal);
      else process.kill(tracer.pid, signal);
      const { code, stderr } = await run.ended;
      must(code === exit, `${signal} of ${victim}: exit ${code}\n${stderr}`);
      await assertNoProcessLeft(id);
      log(`${signal} of ${victim}: exit ${code}, and no process is left`);
    }
  },
};

/** `GONG_TARGETS` selects the parts. */
export const clockHunts: Scenario = {
  name: 'clock-hunts',
  promise:
    'a hunt of 60 s finds a read lease on the wall clock, and the correct store, the reference node and ' +
    'etcd pass ten minutes of steps with other faults',
  needs: ['tracer', 'seccomp', 'python', 'etcd'],
  isLengthy: true,
  nightlyOnly: 'its result depends on the speed of the machine',
  measures: 'rates',
  async run({ id, isShort, log, requireSuccesses }) {
    const run = (line: string, exit?: number) =>
      gong([...line.split(' '), '--json'], { id, ...(exit !== undefined && { exit }) });
    const length = isShort ? '1m' : '10m';
    for (const name of selectTargets(['wall', 'monotonic', 'raft', 'etcd'])) {
      const hunt = `hunt --target ${LEASE_STORE} --set leaseClock=${name} --no-shrink`;
      if (name === 'wall') {
        await requireSuccesses([4, 5], async (seed) => {
          const { stdout } = await run(`${hunt} --budget 60s --seed ${seed}`);
          const [finding] = (JSON.parse(stdout) as HuntResult).findings;
          const seconds = Math.round((finding?.foundNs ?? 0) / 1e9);
          log(`seed ${seed}: ${finding ? `${finding.name} after ${seconds} s` : 'nothing'}`);
          return finding !== undefined;
        });
        continue;
      }
      if (name === 'etcd') await gong(['target', 'fetch', 'etcd@3.5'], { id, exit: 0 });
      const target = name === 'etcd' ? `etcd@3.5 ${FAST_ETCD}` : name;
      const faults = '--nemesis clock,partition,pause,power --faults-at-once 2';
      const soak = `run --target ${target} --nodes 3 --workload register,lock ${faults} --rate 200/s --concurrency 30 --duration ${length}`;
      await run(name === 'monotonic' ? `${hunt} --budget ${length}` : soak, 0);
      log(`${name} passes ${length}`);
    }
  },
};
