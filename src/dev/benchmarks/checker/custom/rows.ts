import { defined } from '../../../../lib/assert.ts';
import {
  type Check,
  type CpuRow,
  formatUsage,
  limitRatio,
  limitSlowdown,
  UNKNOWN_EXIT,
} from '../cpu-rows.ts';
import { formatHistory } from './history-text.ts';
import { simulateHistory, type SimulationOptions, type StoreModule } from './simulate.ts';
import { listSubjectNames, loadStore, loadSubject, type Subject } from './subjects.ts';

const SAMPLE = { histories: 40, decidedMin: 38, secondsMax: 2, timeouts: [0.02, 0.03, 0.04, 0.05] };

/** Builds the rows of custom models, and of histories with nested values. */
export async function buildCustomRows(seed: number): Promise<readonly CpuRow[]> {
  const subjects = await Promise.all(listSubjectNames().map(loadSubject));
  const rows = [
    ...buildModelRows(subjects, seed),
    buildSampleRow(subjects, seed),
    ...(await buildValueRows(seed)),
  ];
  return rows.map((row) => ({ ...row, name: `custom: ${row.name}` }));
}

function buildModelRows(subjects: readonly Subject[], seed: number): readonly CpuRow[] {
  const check = (name: string, options: SimulationOptions, budget = '300s'): Check =>
    checkSubject(
      defined(
        subjects.find((one) => one.name === name),
        `no model ${name}`,
      ),
      options,
      seed,
      budget,
    );
  const limitTimeouts = (name: string, ops: number, timeouts: number): CpuRow =>
    limitRatio(
      `timeouts against none, ${name}`,
      check(name, { ops, timeouts }, '30s'),
      check(name, { ops }),
      3,
    );
  const smallKeys = check('register', { ops: 1e6, keys: 1e5 });
  const limitOverrun = (
    name: string,
    options: SimulationOptions,
    exits: readonly number[],
  ): CpuRow => ({
    name: `budget of 1 s, ${name}`,
    checks: [{ ...check('pool', options, '1s'), exits }, check('pool', { ops: 10 })],
    judge: (own, start) => ({
      text: `${formatUsage(own)}, of which ${start.seconds.toFixed(2)} s are start-up; the rest may take 2 s`,
      isMet: own.seconds - start.seconds <= 2,
    }),
  });
  const wrongRevision = check('revisions', { ops: 1000, timeouts: 0.05, wrong: 0.9 }, '2s');
  const fallenCounter = check('revisions-counted', { ops: 3000, timeouts: 0.02, wrong: 0.9 });
  return [
    limitTimeouts('append', 10_000, 0.03),
    ...['revisions', 'ledger', 'register'].map((name) => limitTimeouts(name, 3000, 0.02)),
    requireSpeedup('pool', check('pool', { ops: 2000 }), 8),
    requireSpeedup('ledger', check('ledger', { ops: 10_000 }), 1.7),
    requireSpeedup('revisions of 1,000 keys', check('revisions', { ops: 3000, keys: 1000 }), 1.7),
    requireSpeedup('short history', check('append', { ops: 1000 })),
    limitRatio(
      'judged responses against start-up',
      check('pool-by-output', { ops: 2000 }),
      check('pool-by-output', { ops: 10 }),
    ),
    limitRatio(
      'small keys against the built-in model',
      smallKeys,
      { ...smallKeys, flags: ['--model', 'register'] },
      2,
    ),
    limitOverrun('40 clients', { ops: 2000, clients: 40 }, [0, UNKNOWN_EXIT]),
    limitOverrun('violation among timeouts', { ops: 2000, timeouts: 0.05, wrong: 0.3 }, [
      1,
      UNKNOWN_EXIT,
    ]),
    ...['append', 'revisions', 'register'].map((name) =>
      limitSlowdown(`violation against the release, ${name}`, {
        ...check(name, { ops: 2000, wrong: 0.5 }),
        exits: [1],
      }),
    ),
    {
      name: 'violation among timeouts',
      checks: [{ ...wrongRevision, exits: [1, UNKNOWN_EXIT] }],
      judge: (own) => ({ text: formatUsage(own) }),
    },
    {
      name: 'declared counter',
      checks: [{ ...fallenCounter, exits: [1] }],
      judge: (own) => ({ text: `${formatUsage(own)}, at most 2 s`, isMet: own.seconds <= 2 }),
    },
    {
      name: 'cores',
      checks: [check('register', { ops: 400_000, keys: 20, clients: 200 })],
      judge: (own) => ({
        text: `${own.wallSeconds.toFixed(2)} s elapsed for ${formatUsage(own)}; repeat under "taskset -c 0" for one core`,
      }),
    },
  ];
}

/** Valid histories with timeouts, of all models in turns. */
function buildSampleRow(subjects: readonly Subject[], seed: number): CpuRow {
  const sampled = subjects.filter(({ sample }) => sample !== undefined);
  const histories = Array.from({ length: SAMPLE.histories }, (_, i) => {
    const subject = sampled[i % sampled.length] as Subject;
    const timeouts = SAMPLE.timeouts[
      Math.floor(i / sampled.length) % SAMPLE.timeouts.length
    ] as number;
    const options = { ...(subject.sample as SimulationOptions), timeouts };
    return {
      subject,
      check: { ...checkSubject(subject, options, seed + i, '10s'), exits: [0, UNKNOWN_EXIT] },
    };
  });
  return {
    name: 'sample with timeouts',
    checks: histories.map(({ check }) => check),
    judge(...usages) {
      const decided = usages.filter(
        (one) => one.isDecided && one.seconds <= SAMPLE.secondsMax,
      ).length;
      const lines = sampled.map((subject) => {
        const own = usages.filter((_, i) => histories[i]?.subject === subject);
        return `\n    ${subject.name}: ${own.map((one) => (one.isDecided ? one.seconds.toFixed(2) : 'undecided')).join(' ')}`;
      });
      return {
        text: `${decided} of ${usages.length} decided in ${SAMPLE.secondsMax} s, at least ${SAMPLE.decidedMin}${lines.join('')}`,
        isMet: decided >= SAMPLE.decidedMin,
      };
    },
  };
}

async function buildValueRows(seed: number): Promise<readonly CpuRow[]> {
  const [kafka, registers, documents] = await Promise.all([
    loadStore('kafka'),
    loadStore('registers'),
    loadStore('documents'),
  ]);
  const check = (
    store: StoreModule,
    options: SimulationOptions,
    flags: readonly string[],
    extension: 'jsonl' | 'edn' = 'jsonl',
  ): Check => ({
    generate: () => formatHistory(simulateHistory(store, options, seed), extension),
    extension,
    flags: [...flags, '--budget', '900s'],
  });
  const isolation = ['--isolation', 'strong-session-monotonic-atomic-view'];
  return [
    requireSpeedup('logs in JSON', check(kafka, { ops: 1e6 }, ['--model', 'kafka']), 1.7),
    requireSpeedup(
      'logs in EDN',
      check(kafka, { ops: 1e5, jepsen: 1 }, ['--model', 'kafka'], 'edn'),
      1.3,
    ),
    requireSpeedup('register transactions', check(registers, { ops: 1e6 }, isolation), 1.3),
    ...(['jsonl', 'edn'] as const).map((extension) => {
      const withValues = (arrays: number): Check =>
        check(documents, { ops: 300_000, arrays }, ['--model', 'register'], extension);
      return limitRatio(`objects against arrays, ${extension}`, withValues(0), withValues(1), 1.4);
    }),
  ];
}

function checkSubject(
  subject: Subject,
  options: SimulationOptions,
  seed: number,
  budget: string,
): Check {
  return {
    generate: () => formatHistory(simulateHistory(subject, options, seed), 'jsonl'),
    flags: ['--model', subject.file, '--budget', budget],
  };
}

function requireSpeedup(name: string, check: Check, speedupMin?: number): CpuRow {
  return {
    name: `speed-up, ${name}`,
    checks: [check, { ...check, isOfRelease: true }],
    judge(own, release) {
      const speedup = release.seconds / own.seconds;
      const text = `${formatUsage(own)} against ${formatUsage(release)} in the release: ${speedup.toFixed(2)} times as fast`;
      return speedupMin === undefined
        ? { text }
        : { text: `${text}, at least ${speedupMin}`, isMet: speedup >= speedupMin };
    },
  };
}
