import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { AbsentKeyRequest } from '../../contracts/absent-keys.ts';
import { createDiscardingStream } from '../../dev/testing/fake-terminal.ts';
import { planHunt } from '../../dev/testing/planned-trials.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../../dev/testing/scripted-runs.ts';
import { SECOND } from '../../lib/duration.ts';
import type { ExitCode } from '../../lib/exit-codes.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { type LoadedRunDirectory, readRunRecord } from '../../report/index.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { planRun } from '../../plan/run-plan.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import { type HuntRequest, performHunt } from './hunt.ts';
import { huntMarkdown } from './page.ts';
import { decideHuntOutcome } from './result.ts';
import { findDefaultJobLimits, resolveSearchSpace } from './space.ts';
import { describeHuntPlan, describeHuntResult, HuntProgressView } from './terminal.ts';
import { toReplayFile, type Trial } from './trial.ts';
import { TrialSource } from './trial-source.ts';
import { addImpliedOptions } from '../../plan/implied-options.ts';
import { recordEvents } from '../../dev/testing/events.ts';
import { defined } from '../../lib/assert.ts';

const spaceOf = (options: ReplayOptions, nemesis?: string) =>
  resolveSearchSpace({ options, nemesis, defect: undefined });

const drawTrials = async (options: ReplayOptions, nemesis?: string) =>
  (await planHunt(options, { nemesis })).trials;

const hasFaults = ({ faults }: Trial) => faults.length > 0;

const writeTarget = (
  project: ScratchProject,
  survives: readonly string[],
  weaknesses: object[] = [],
) =>
  project.write(
    'store.ts',
    `export const target = {
      functions: ['read', 'write'], nodes: 3, survives: ${JSON.stringify(survives)},
      promises: () => ({ consistency: 'linearizable', weaknesses: ${JSON.stringify(weaknesses)} }),
      launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
    };`,
  );

const distinct = (trials: readonly Trial[], name: keyof ReplayOptions) =>
  new Set(
    trials.flatMap(({ options }): unknown =>
      name === 'workload' ? options.workload?.split(',') : options[name],
    ),
  );

/** Performs a hunt whose trials end with the given exit codes, and interrupts it after the last. */
async function hunt(exits: readonly ExitCode[], change: Partial<HuntRequest> = {}) {
  const project = new ScratchProject();
  onTestFinished(() => project[Symbol.dispose]());
  using sample = await createSampleRunDirectory({ isStale: true });
  const record = await readRunRecord(sample.paths.root);
  const ended = new AbortController();
  const left = [...exits];
  const options = { target: 'raft' };
  const { result } = await performHunt({
    space: await spaceOf(options),
    seed: '1',
    options,
    defect: undefined,
    budgetNs: 3_600 * SECOND,
    shrinkBudgetNs: 0,
    jobs: { min: 1, max: 1 },
    keepGoing: false,
    resultsDir: project.root,
    signal: ended.signal,
    observer: { trialEnded: () => left.length === 0 && ended.abort(), print: () => {} },
    run: async () => {
      const exit = left.shift() ?? 0;
      return {
        exit,
        finding: `finding ${exit}`,
        why: `exit ${exit}`,
        record,
        workloads: [],
        seconds: 1,
      };
    },
    ...change,
  });
  return result;
}

test('a hunt reports the requests that all of its trials with absent keys have omitted', async () => {
  using sample = await createSampleRunDirectory();
  const plain = await readRunRecord(sample.paths.root);
  const manifest = defined(plain.manifest, 'a manifest');
  const omit = (...requests: readonly AbsentKeyRequest[]): LoadedRunDirectory => ({
    ...plain,
    manifest: { ...manifest, config: { absentKeys: true } },
    outcome: {
      ...defined(plain.outcome, 'an outcome'),
      omittedRequests: requests.map((request) => ({ request, why: 'refused' })),
    },
  });
  const records = [omit('create', 'delete'), plain, omit('create')];
  const ended = new AbortController();
  const result = await hunt([], {
    signal: ended.signal,
    observer: { trialEnded: () => records.length === 0 && ended.abort(), print: () => {} },
    async run() {
      const record = records.shift() ?? plain;
      const workloads = [{ name: 'register', exit: 0, record } as const];
      return { exit: 0, finding: undefined, why: undefined, record, workloads, seconds: 1 };
    },
  });
  expect(result.omittedRequests).toEqual([{ request: 'create', why: 'refused' }]);
  expect(huntMarkdown(result)).toContain('a cas that creates a key: refused');
});

test('trials use every kind of workload and every linearizable read mode, and no stale reads', async () => {
  const trials = await drawTrials({ target: 'raft' });
  for (const name of ['register', 'lock', 'queue', 'counter'])
    expect(distinct(trials, 'workload')).toContain(name);
  expect(distinct(trials, 'readMode')).toEqual(new Set(['linearizable', 'lease']));
  expect(distinct(trials, 'sessions')).toEqual(new Set([undefined, true]));
  expect(distinct(await drawTrials({ target: 'etcd' }), 'sessions')).not.toContain(true);
});

test('trials also use workloads with a weaker promise, and excuse what that promise allows', async () => {
  const trials = await drawTrials({ target: 'nats' });
  expect(distinct(trials, 'workload')).toContain('queue');
  const registers = trials.filter(({ options }) =>
    options.workload?.split(',').includes('register'),
  );
  expect(distinct(registers, 'allowDocumented')).toEqual(new Set([true]));
});

test('the plan of a hunt names the workloads and functions that the listed models exclude', async () => {
  using project = new ScratchProject();
  const target = project.write(
    'store.ts',
    `export const target = {
      functions: ['read', 'write', 'cas'], nodes: 3,
      promises: () => ({ consistency: 'linearizable', models: ['register'] }),
      launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
    };`,
  );
  const plan = async (options: ReplayOptions) =>
    describeHuntPlan({
      space: await spaceOf(options),
      seed: '1',
      budgetNs: SECOND,
      jobs: { min: 1, max: 1 },
    });
  expect(await plan({ target })).toMatch(
    /omitted +workload register\b.*model cas-register, so cas will not be tested/,
  );
  expect(await plan({ target, workload: 'rw-register' })).not.toMatch(/omitted +workload/);
  expect(await plan({ target: 'raft' })).not.toMatch(/omitted +workload/);
});

test.each([
  ['`${clientPort}`', true],
  ["'7000'", false],
])('trials of a target with roles and the port %s run at once: %s', async (port, isParallel) => {
  using project = new ScratchProject();
  const target = project.write(
    'store.ts',
    `export const target = {
      functions: ['read', 'write'], nodes: 3, roles: [{ name: 'first', nodes: 1 }, { name: 'other' }],
      promises: () => ({ consistency: 'linearizable' }),
      launch: ({ clientPort, dataDir }) => ({ command: 'true', args: [${port}, dataDir] }),
      probe: async () => ({}), connect: () => ({}),
    };`,
  );
  expect(findDefaultJobLimits((await spaceOf({ target })).base).max > 1).toBe(isParallel);
});

test.each([
  ['3.5.13', [], []],
  ['3.5.14', [], ['etcd.server.experimental-snapshot-catchup-entries=100']],
  ['3.7.0', [], ['etcd.server.snapshot-catchup-entries=100']],
  ['3.7.0', ['etcd.server.snapshot-catchup-entries=4000'], []],
])(
  'a hunt of etcd %s with the settings %j shortens the log with %j',
  async (release, set, added) => {
    using project = new ScratchProject();
    const program = project.write('etcd', `#!/bin/sh\necho 'etcd Version: ${release}'\n`);
    chmodSync(program, 0o755);
    const trials = await drawTrials({ target: `etcd@${program}`, set });
    const trial = trials.find(({ rounds }) => rounds?.includes('follower-behind-snapshot'));
    expect(trial?.options.set?.filter((one) => one.includes('catchup'))).toEqual([
      ...set,
      ...added,
    ]);
    const waitsForLongLog = trial?.faults.some(({ untilWrites = 0 }) => untilWrites > 5_000);
    expect(waitsForLongLog).toBe(added.length === 0);
  },
);

test('the operations of a store accompany some turns of a scenario, and are optional there', async () => {
  const { trials } = await planHunt({ target: 'etcd', nodes: '3' }, { trialsMax: 150 });
  const listOperations = (name: string) =>
    trials.flatMap(({ rounds = [], faults }) =>
      rounds.includes(name)
        ? [faults.filter(({ round = 0, shape }) => rounds[round] === name && shape === 'custom')]
        : [],
    );
  for (const name of ['crash-points', 'leader-succession']) {
    const turns = listOperations(name);
    expect(new Set(turns.flat().map(({ isOptional }) => isOptional))).toEqual(new Set([true]));
    expect(turns).toContainEqual([]);
  }
  expect(listOperations('deposed-leader')[0]).toEqual([]);
  for (const name of ['lagging-follower', 'lease-steps'])
    expect(listOperations(name)[0]).toEqual([]);
});

test('a workload has had each optional setting after two turns', async () => {
  const trials = (await drawTrials({ target: 'etcd' })).slice(1);
  for (const name of distinct(trials, 'workload')) {
    const own = trials.filter(({ options }) => options.workload?.split(',').includes(String(name)));
    const settings = own.slice(0, 2).flatMap(({ options }) => options.set ?? []);
    expect(settings, String(name)).toContain('etcd.progressRequests=true');
  }
});

test('exactly the trials that check leases step the clocks without other faults', async () => {
  const trials = (await drawTrials({ target: 'etcd' })).filter(hasFaults);
  const withLeases = trials.map(({ options }) => options.workload?.split(',').includes('lease'));
  expect(withLeases).toContain(true);
  expect(trials.map(({ rounds }) => rounds?.includes('lease-steps'))).toEqual(withLeases);
});

test('audits take at most a fifth of the search, and follow the scenario that needs one', async () => {
  const trials = await drawTrials({ target: 'raft', nodes: '3' });
  const audited = trials.filter(({ options }) => options.audit);
  expect(audited.length).toBeGreaterThan(5);
  expect(audited.length).toBeLessThan(trials.length);
  const needing = trials.filter(({ rounds }) => rounds?.includes('follower-behind-snapshot'));
  expect(needing[0]?.rounds?.at(-1)).toBe('follower-behind-snapshot');
  expect(needing[0]?.options.audit).toBe(true);
});

test('a trial mixes at most four workloads, and each has a turn before any has its third', async () => {
  const mixes = (await drawTrials({ target: 'raft' })).map(
    ({ options }) => options.workload?.split(',') ?? [],
  );
  const all = new Set(mixes.flat());
  expect(Math.max(...mixes.map(({ length }) => length))).toBe(4);
  expect(new Set(mixes.flat().slice(0, 2 * all.size))).toEqual(all);
  const named = await drawTrials({ target: 'raft', workload: 'set,register' });
  expect(new Set(named.map(({ options }) => options.workload))).toEqual(new Set(['set,register']));
});

test('a trial fits the rest of the budget, and no round may start after it', async () => {
  const options = { target: 'raft' };
  const limits = { budgetNs: 60 * SECOND, jobs: { min: 1, max: 1 } };
  const source = new TrialSource({ space: await spaceOf(options), seed: '1', options, ...limits });
  source.drawTrial(60 * SECOND);
  for (const seconds of [5, 12, 20, 35]) {
    const { faults } = source.drawTrial(seconds * SECOND);
    const firsts = Map.groupBy(faults, ({ round }) => round)
      .values()
      .map(([first]) => first);
    expect(faults).not.toEqual([]);
    for (const first of firsts) expect(first?.atNs).toBeLessThan(seconds * SECOND);
  }
});

test('every second trial of a kind omits the faults that would activate an excuse', async () => {
  using project = new ScratchProject();
  const weakness = { allows: ['lost-write'], faults: ['kill'], note: 'a kill loses writes' };
  const target = writeTarget(project, ['partition', 'kill'], [weakness]);
  const trials = await drawTrials({ target });
  for (const name of ['dense', 'scenarios']) {
    const own = trials.filter(({ kind }) => kind === name);
    const excusing = own.map(({ faults }) =>
      faults.some(({ kind }) => kind === 'kill' || kind === 'crash-point'),
    );
    expect(excusing).toContain(true);
    expect(excusing.filter((_, i) => i % 2 === 0)).not.toContain(true);
  }
});

test.each([undefined, 'partition', 'kill:one,pause', 'partition:halves,slow'])(
  'gong run accepts the replay file of every trial with --nemesis %s',
  async (nemesis) => {
    using project = new ScratchProject();
    for (const trial of (await drawTrials({ target: 'raft' }, nemesis)).slice(0, 30)) {
      const schedule = project.write('trial.json', JSON.stringify(toReplayFile(trial)));
      const flags = { ...DEFAULT_RUN_FLAGS, ...addImpliedOptions({ schedule }) };
      const {
        faults: { planned: plan },
        audit,
      } = await planRun(flags);
      expect(plan).toMatchObject(
        trial.faults.map(({ waitNs: _waitNs, victims: _victims, ...fault }) => fault),
      );
      const kinds = [...plan, audit?.isolation ?? [], audit?.restart ?? []].flat();
      expect(kinds.filter(({ kind }) => nemesis?.includes(kind) === false)).toEqual([]);
    }
  },
);

test('the plan of a hunt names the survived faults that the cluster lacks, and how to get them', async () => {
  using project = new ScratchProject();
  const target = writeTarget(project, ['partition', 'cpu', 'memory']);
  const request = { seed: '1', budgetNs: SECOND, jobs: { min: 1, max: 1 } };
  const plan = describeHuntPlan({ ...request, space: await spaceOf({ target }) });
  expect(plan).toMatch(/omitted +cpu, memory: pass --cluster docker/);
  expect(plan).not.toContain('restart-all');
});

test('the plan of a hunt suggests only clusters that can run the built-in target', async () => {
  const request = { seed: '1', budgetNs: SECOND, jobs: { min: 1, max: 1 } };
  const plan = describeHuntPlan({ ...request, space: await spaceOf({ target: 'cockroachdb' }) });
  expect(plan).toMatch(/omitted +partition: pass --cluster netns$/m);
});

test('a hunt without findings lists the scenarios and faults that it did not test', async () => {
  const result = await hunt([0, 5]);
  expect(result.scenarios?.slice(0, 3)).toMatchObject([
    { name: 'deposed-leader', trials: 2 },
    { trials: 0, reached: 0, obstacle: null },
    { trials: 0, reached: 0, obstacle: null },
  ]);
  const text = describeHuntResult(result, createDiscardingStream());
  expect(text).toMatch(/goal not reached[^]*no passed trial reached the goal[^]*longer --budget/);
  expect(text).toMatch(/faults not tried[^]*--cluster docker/);
  expect(text).not.toContain('cluster state');
});

test("the user's options apply to every trial, and replace the settings of their group", async () => {
  const set = ['raft.heartbeatInterval=400ms'];
  const options = { workload: 'kv', readMode: 'stale', nodes: '4', concurrency: '7', set };
  const trials = await drawTrials(options, 'pause');
  for (const trial of trials.filter(hasFaults)) {
    expect(trial.options).toMatchObject({ ...options, set: expect.arrayContaining(set) });
    expect(trial.options.set?.join()).not.toContain('electionTimeout');
    expect(new Set(trial.faults.map(({ kind }) => kind))).toEqual(new Set(['pause']));
    expect(trial.options.allowDocumented).toBeUndefined();
  }
});

test('a target file gets only the faults that it survives, one at a time if it names a shape', async () => {
  using project = new ScratchProject();
  const target = writeTarget(project, ['pause', 'kill:one']);
  const trials = await drawTrials({ target });
  const kills = trials.flatMap(({ faults }) => faults).filter(({ kind }) => kind !== 'pause');
  expect(new Set(kills.map(({ kind, shape }) => `${kind}:${shape}`))).toEqual(
    new Set(['kill:one', 'crash-point:one', 'crash-point:recovery', 'disconnect:all']),
  );
  expect(trials.filter(hasFaults).filter(({ isExact }) => isExact)).toEqual([]);
  expect(distinct(trials, 'nodes')).toEqual(new Set(['3']));
});

test('a hunt stops at its first finding, and writes a file whose options gong run applies', async () => {
  const { exit, trials, findings } = await hunt([0, 5, 1, 0]);
  expect([exit, trials]).toEqual([1, { passed: 1, failed: 1, inconclusive: 1 }]);
  const file = findings[0]?.replayFile ?? '';
  const { options } = JSON.parse(readFileSync(file, 'utf8'));
  expect(addImpliedOptions({ schedule: file, nodes: '7' })).toMatchObject({
    workload: options.workload,
    nodes: '7',
  });
});

test('with --keep-going, one name after faults of other classes is another finding, and its workload waits', async () => {
  using sample = await createSampleRunDirectory({ isStale: true });
  const record = await readRunRecord(sample.paths.root);
  const classes = [['restart'], ['network', 'restart'], ['disconnect'], []];
  const ended = new AbortController();
  const mixes: string[][] = [];
  const { findings } = await hunt([], {
    keepGoing: true,
    signal: ended.signal,
    observer: { trialEnded: () => classes.length === 0 && ended.abort(), print: () => {} },
    async run({ options }) {
      mixes.push(options.workload?.split(',') ?? []);
      const failure = { kind: 'lost-write', exit: 1, finding: 'lost' } as const;
      const failures = [{ ...failure, priorFaults: classes.shift() }];
      const workloads = [{ name: 'register', exit: 1, record } as const];
      return { ...failure, failures, why: undefined, record, workloads, seconds: 1 };
    },
  });
  expect(findings.map(({ trial }) => trial)).toEqual([1, 3]);
  expect(mixes.map((mix) => mix.includes('register'))).toEqual([true, false, false, false]);
});

test('a usage error behind the proxy of the clients does not end a hunt', async () => {
  const ended = new AbortController();
  const kinds: (string | undefined)[] = [];
  const { trials } = await hunt([], {
    signal: ended.signal,
    observer: { trialEnded: () => kinds.at(-2) === 'disconnects' && ended.abort(), print() {} },
    async run({ kind }) {
      kinds.push(kind);
      const exit = kind === 'disconnects' ? 64 : 0;
      return { exit, finding: undefined, why: 'x', record: undefined, workloads: [], seconds: 1 };
    },
  });
  expect([trials.inconclusive, kinds.at(-2)]).toEqual([1, 'disconnects']);
});

test('with --keep-going, a hunt reports each distinct finding once and exits with the worst', async () => {
  const { exit, findings } = await hunt([3, 6, 0, 6], { keepGoing: true });
  expect([exit, findings.map(({ trial }) => trial)]).toEqual([6, [1, 2]]);
});

test('a violation in a repeat of a crash is saved as a finding, and is neither a recurrence nor a pass', async () => {
  using runs = new FakeRunPerformer();
  // The trial, the attempt without faults, and the first runs of the measurement.
  runs.next = ['crash', 'violation', 'crash', 'violation', 'violation'];
  const { exit, findings } = await hunt([0], {
    run: runs.runTrial,
    shrinkBudgetNs: 3_600 * SECOND,
  });
  expect(exit).toBe(1);
  expect(findings).toMatchObject([
    { exit: 6, faults: 1, reproduction: { failed: 1, runs: 8, otherFindings: 2 } },
    { exit: 1, faults: 0, reproduction: null },
  ]);
  expect((await readRunRecord(findings[1]?.directory ?? '')).verdict?.valid).toBe(false);
});

test('a hunt shows its finding before it shrinks it, and then keeps a run without faults', async () => {
  using runs = new FakeRunPerformer();
  runs.next = Array.from({ length: 30 }, () => 'violation');
  const control = recordEvents();
  using observer = new HuntProgressView(control, SECOND);
  const terminal = createDiscardingStream({ columns: 60, colourDepth: 1 });
  const readNotes = (): string =>
    control.events
      .map((one) => (one.type === 'note' && typeof one.text !== 'string' ? one.text(terminal) : ''))
      .join('');
  const notesBeforeRuns: string[] = [];
  runs.beforeRun = () => void notesBeforeRuns.push(readNotes());
  const run: HuntRequest['run'] = async (trial, ...rest) => {
    const ended = await runs.runTrial(trial, ...rest);
    const record = defined(ended.record, 'a scripted run has a record');
    return hasFaults(trial) ? ended : { ...ended, record: { ...record, faults: [] } };
  };
  const result = await hunt([], { run, observer, shrinkBudgetNs: 3_600 * SECOND });
  expect(notesBeforeRuns[1]).toMatch(/^found after [^]*stale[^]*report\.html[^]*^shrinking/im);
  const wide = readNotes()
    .split('\n')
    .filter((line) => line.length > 60);
  expect(wide.filter((line) => line.trim().includes(' '))).toEqual([]);
  expect(result.findings).toMatchObject([{ faults: 0, needsNoFaults: true }]);
  const { directory, shrunkDirectory } = defined(result.findings[0], 'a finding');
  expect(shrunkDirectory).not.toBe(directory);
  expect(existsSync(`${shrunkDirectory}/report.html`)).toBe(true);
  expect(result.shrinkNs).toBeGreaterThan(0);
});

test('a hunt ends after a usage error, or after three trials that could not start', async () => {
  expect(await hunt([64, 0, 0])).toMatchObject({ exit: 64, trials: { passed: 0 } });
  expect(await hunt([75, 75, 75, 0])).toMatchObject({ exit: 75, trials: { passed: 0 } });
  expect(await hunt([0, 75, 0, 75, 0, 75, 0])).toMatchObject({
    reasons: [{ exit: 130 }],
    trials: { passed: 4 },
  });
});

test.each([false, true])(
  'passes do not outweigh an overdue trial, which ends the hunt if it may have left a fault: %s',
  async (mayHaveLeftFaults) => {
    using runs = new FakeRunPerformer();
    runs.next = ['pass', 'pass', 'infrastructure', 'violation'];
    const overdue = { sentence: 'an overdue run was killed', mayHaveLeftFaults };
    const { exit, reasons } = await hunt([0], {
      async run(...args) {
        const result = await runs.runTrial(...args);
        return result.exit === 75 ? { ...result, overdue } : result;
      },
    });
    expect(exit).toBe(mayHaveLeftFaults ? 75 : 1);
    expect(reasons).toContainEqual({ exit: 75, subject: null, text: overdue.sentence });
  },
);

test('a violation in a parallel trial counts although a lesser finding has ended the search', async () => {
  expect(await hunt([3, 1, 3, 0], { jobs: { min: 3, max: 3 } })).toMatchObject({
    exit: 1,
    findings: [{ exit: 3 }, { exit: 1 }],
  });
});

test.each([
  [0, 0, 5],
  [1, 2, 5],
  [2, 2, 0],
])(
  'a hunt with %i passed and %i inconclusive trials exits with %i',
  (passed, inconclusive, exit) => {
    expect(decideHuntOutcome({ passed, failed: 0, inconclusive }, [], []).exit).toBe(exit);
  },
);

test('a hunt draws power failures and disk errors only under settings that promise durability', async () => {
  const listFaults = async (set: string[]) => {
    const { clusters } = await spaceOf({ target: 'raft', set });
    return clusters[0]?.faults.map(({ kind, shape }) => `${kind}:${shape}`);
  };
  const durable = await listFaults([]);
  expect(durable).toEqual(expect.arrayContaining(['power:site-all', 'disk:short-write']));
  expect(durable).not.toContain('crash-point:first-start');
  const volatile = await listFaults(['raft.fsync=never']);
  expect(volatile?.filter((name) => /^(power|disk):/.test(name))).toEqual([]);
  expect(volatile).toContain('crash-point:all');
});

test('a hunt omits a queue if a documented loss would appear as an unexcused duplicate', async () => {
  using project = new ScratchProject();
  const listWorkloads = async (allows: string[]) => {
    const target = project.write(
      `${allows.join('-')}.ts`,
      `export const target = {
        functions: ['read', 'write', 'enqueue', 'dequeue'], nodes: 3,
        promises: () => ({
          consistency: 'linearizable',
          weaknesses: [{ allows: ${JSON.stringify(allows)}, faults: ['kill'], note: 'lazy' }],
        }),
        launch: () => ({ command: 'true' }), probe: async () => ({}), connect: () => ({}),
      };`,
    );
    return distinct(await drawTrials({ target }), 'workload');
  };
  expect(await listWorkloads(['lost-write'])).not.toContain('queue');
  expect(await listWorkloads(['lost-write', 'duplicate'])).toContain('queue');
});

test('storage faults and closed loops of writes stay apart from the other scenarios', async () => {
  const [first, ...others] = await drawTrials({ target: 'raft', nodes: '3' });
  expect(first?.options.set).toContain('workload.largeShare=0.005');
  const storage = ['power-failures', 'disk-errors', 'crash-points'];
  const writing = ['follower-behind-snapshot', 'lagging-follower', 'restart-all'];
  for (const { rounds = [] } of others) {
    const names = rounds.filter((name) => name !== undefined);
    const groups = names.map((name) => [storage, writing].findIndex((one) => one.includes(name)));
    expect(new Set(groups).size).toBeLessThan(2);
  }
});

test('a dense trial requires the evidence of kills, partitions and at most one other kind', async () => {
  const trials = await drawTrials({ target: 'raft', nodes: '3' });
  const dense = trials.filter(({ kind }) => kind === 'dense');
  expect(dense.length).toBeGreaterThan(0);
  for (const { faults } of dense) {
    const required = faults.filter(({ isOptional }) => isOptional !== true);
    expect(required.some(({ round }) => round === undefined)).toBe(true);
    const kinds = new Set(required.map(({ kind }) => kind));
    expect(kinds.difference(new Set(['kill', 'partition'])).size).toBeLessThan(2);
  }
});

test.each([
  ['passed', 0, true],
  ['were inconclusive', 5, false],
] as const)(
  'whether later kills and partitions are optional follows from earlier trials that %s',
  async (_, exit, isWaived) => {
    const { trials } = await planHunt({ target: 'raft', nodes: '3' }, { trialsMax: 40, exit });
    const hasOptionalPartition = ({ faults }: Trial) =>
      faults.some(({ kind, isOptional }) => kind === 'partition' && isOptional === true);
    const dense = trials.filter(({ kind }) => kind === 'dense');
    expect(dense.some(hasOptionalPartition)).toBe(isWaived);
    for (const { faults } of trials.filter((one) => one.faults.length > 0))
      expect(faults.some(({ round, isOptional }) => !round && !isOptional)).toBe(true);
  },
);

test('the log of a hunt says why a trial was inconclusive', async () => {
  const { trialLog } = await hunt([0, 5]);
  expect(trialLog.map(({ why }) => why)).toEqual([undefined, 'exit 5']);
});

test('a trial with a single node changes no members', async () => {
  const { clusters } = await spaceOf({ target: 'etcd' });
  const growing = clusters.filter(({ faults }) => faults.some(({ kind }) => kind === 'membership'));
  expect(clusters.map(({ nodes }) => nodes)).toContain(1);
  expect(new Set(growing.map(({ nodes }) => nodes))).toEqual(new Set([3, 5]));
  const space = await spaceOf({ target: 'etcd', nodes: '1' });
  const plan = describeHuntPlan({ space, seed: '1', budgetNs: SECOND, jobs: { min: 1, max: 1 } });
  expect(plan).toMatch(/omitted .*membership.*: name in --nemesis/);
});

test('the summary of a hunt without findings fits the screen, and a tall one shows all of it', async () => {
  const result = await hunt([0, 5]);
  const show = (rows: number) =>
    describeHuntResult(result, Object.assign(createDiscardingStream({ columns: 80 }), { rows }));
  expect(show(24).trim().split('\n').length).toBeLessThanOrEqual(20);
  expect(show(24)).toMatch(/goal not reached[^]*and \d+ more[^]*faults not tried/);
  expect(show(60)).not.toMatch(/\bmore\b/);
});

test('contended trials that pass do not outweigh inconclusive trials with faults', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const observer = { trialEnded: () => void (nowMs += 130_000), print: () => {} };
  const run: HuntRequest['run'] = async ({ isContended }) => {
    const result = {
      finding: undefined,
      why: 'scripted',
      record: undefined,
      workloads: [],
      seconds: 1,
    };
    return { ...result, exit: isContended === true ? 0 : 5 };
  };
  const { exit, trials, reasons } = await hunt([0], { budgetNs: 4_000 * SECOND, observer, run });
  expect(trials.passed).toBeGreaterThan(0);
  expect(reasons[0]?.text).toContain(`apart from ${trials.passed} without faults`);
  expect(exit).toBe(5);
});

test('a hunt counts the log lines that the target names, in its passed trials', async () => {
  using sample = await createSampleRunDirectory({});
  mkdirSync(sample.paths.logsDir, { recursive: true });
  writeFileSync(`${sample.paths.logsDir}/n9.log`, 'lock expired\nlock expired\nother\n');
  const record = await readRunRecord(sample.paths.root);
  const space = await spaceOf({ target: 'raft' });
  const target = { ...space.base.system.target, huntLogPatterns: [/lock exp/g, /never/] };
  const exits: ExitCode[] = [0, 5, 0, 64];
  const rest = { finding: undefined, why: 'scripted', record, workloads: [], seconds: 1 };
  const result = await hunt([0], {
    space: { ...space, base: { ...space.base, system: { ...space.base.system, target } } },
    run: async () => ({ ...rest, exit: exits.shift() ?? 64 }),
  });
  expect(result.logLines).toEqual({ 'lock exp': 4, never: 0 });
  expect(describeHuntResult(result, createDiscardingStream())).toMatch(/log lines +4 × .lock exp/);
});
