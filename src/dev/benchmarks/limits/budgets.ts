import { createWriteStream } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout } from 'node:timers/promises';
import { generateHistory } from '../checker/history.ts';
import type { HistoryOptions } from '../checker/simulated-object.ts';
import { USER_HISTORIES_DIR } from '../../testing/needs.ts';
import { GONG_PROGRAM, gong, startProcess, createTempDirectory } from '../../acceptance/gong.ts';
import { buildLargeHistories } from '../../acceptance/large-cases.ts';
import { prepareCaseRuns } from '../../acceptance/run-case.ts';
import { must, type Scenario, type ScenarioContext } from '../../acceptance/scenario.ts';

const BUDGET_FLAGS = ['--budget', '2s,256MiB'];
const CHECK_SECONDS_MAX = 5;
const SIGINT_EXIT_SECONDS_MAX = 2;
/** The exit codes for valid, invalid, unknown and rejected input. */
const ALLOWED_EXIT_CODES: readonly (number | null)[] = [0, 1, 2, 64];

const MILLION_OPS_OPTIONS = { seed: 1, clients: 30, operations: 1_000_000 } as const;
const HISTORY_OPTIONS_BY_FILE: Readonly<Record<string, HistoryOptions>> = {
  'transactions.jsonl': { ...MILLION_OPS_OPTIONS, object: 'transactions' },
  'registers.jsonl': {
    ...MILLION_OPS_OPTIONS,
    object: 'register',
    keys: 0,
    values: 5,
    casShare: 1 / 3,
    crashRate: 0.01,
    violationAt: 0.5,
  },
  'keys.jsonl': { ...MILLION_OPS_OPTIONS, object: 'register', keys: 500_000 },
  'table.csv': {
    ...MILLION_OPS_OPTIONS,
    object: 'register',
    keys: 100,
    operations: 10_000_000,
    layout: 'table',
  },
};

export const budgets: Scenario = {
  name: 'budgets',
  promise: 'a check of any size stops when its budget ends, and on Ctrl-C',
  async run(context) {
    const { id, log } = context;
    await using directory = await createTempDirectory();
    const hasShared = await context.has('cases');
    const commands = prepareCaseRuns(buildLargeHistories(), directory.path, hasShared).map(
      ({ args }) => args,
    );
    if (hasShared) {
      commands.push([
        'check',
        path.join(USER_HISTORIES_DIR, '../recorded/hard-alternating-reads.jsonl.gz'),
      ]);
    }
    for (const [name, options] of Object.entries(HISTORY_OPTIONS_BY_FILE)) {
      const file = path.join(directory.path, name);
      await pipeline(Readable.from(generateHistory(options)), createWriteStream(file));
      commands.push(['check', file]);
      if (name === 'registers.jsonl') commands.push(['check', file, '--initial', 'unknown']);
    }
    for (const args of commands) {
      const name = path.basename(args[1] ?? '');
      const { code, seconds, stderr } = await gong([...args, ...BUDGET_FLAGS], { id });
      log(`${name}: exit ${code} after ${seconds.toFixed(1)} s`);
      must(ALLOWED_EXIT_CODES.includes(code), `exit ${code}\n${stderr}`);
      must(seconds <= CHECK_SECONDS_MAX, `it took more than ${CHECK_SECONDS_MAX} s`);
      await interruptCheckRepeatedly(args, context);
    }
  },
};

/** Interrupts the same check later each time, until it completes or has run for 20 s. */
async function interruptCheckRepeatedly(
  args: readonly string[],
  { id, log }: ScenarioContext,
): Promise<void> {
  const delays: number[] = [];
  for (let afterMs = 700; afterMs < 20_000; afterMs *= 1.3) {
    const { child, ended } = startProcess([GONG_PROGRAM, ...args], { id });
    if ((await Promise.race([ended, setTimeout(afterMs)])) !== undefined) break;
    const signalled = performance.now();
    child.kill('SIGINT');
    const { code, stderr } = await ended;
    delays.push((performance.now() - signalled) / 1000);
    must(code === 130 || ALLOWED_EXIT_CODES.includes(code), `exit ${code} after Ctrl-C\n${stderr}`);
  }
  if (delays.length === 0) return;
  const worst = Math.max(...delays);
  log(`  Ctrl-C at ${delays.length} points: it ended within ${worst.toFixed(2)} s`);
  must(worst <= SIGINT_EXIT_SECONDS_MAX, `Ctrl-C took more than ${SIGINT_EXIT_SECONDS_MAX} s`);
}
