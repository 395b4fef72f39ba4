import path from 'node:path';
import { gong, createTempDirectory, LOW_RATE_FLAGS, readJsonLines } from '../gong.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const TESTED_FAULT_KINDS = ['partition', 'kill', 'pause', 'slow', 'reset'];
const TIMING_TOLERANCE_NS = 100_000_000;

/** The fields of `cluster.jsonl` that this scenario reads. */
interface ClusterLogLine {
  readonly time: number;
  readonly type: string;
  readonly stage?: string;
  readonly outcome?: string;
  readonly kind: string;
  readonly shape: string;
  readonly victims: readonly string[];
  readonly required: readonly string[];
  readonly atNs: number;
  readonly durationNs: number;
  readonly startedNs: number;
  readonly healedNs: number;
}

interface TimedFaultLog {
  readonly faults: readonly ClusterLogLine[];
  /** The time at which the clients started. */
  readonly beganNs: number;
}

export const faults: Scenario = {
  name: 'faults',
  promise:
    'every kind of fault takes effect, for ten seeds, and a replayed schedule repeats the ' +
    'faults within 100 ms',
  isLengthy: true,
  measures: 'limits',
  async run({ isShort, id, log, limit }) {
    await using results = await createTempDirectory();
    const base = ['run', '--nodes', isShort ? '3' : '5', '--json', '--results-dir', results.path];
    base.push(...(isShort ? ['--duration', '24s', ...LOW_RATE_FLAGS] : ['--duration', '60s']));
    const run = async (args: readonly string[]): Promise<string> => {
      const ended = await gong([...base, ...args], { id, exit: 0 });
      await assertNoProcessLeft(id);
      return JSON.parse(ended.stdout).directory;
    };
    for (let seed = 1; seed <= (isShort ? 1 : 10); seed++) {
      const interval = isShort ? ['--nemesis-interval', '4s'] : [];
      const nemesis = ['--nemesis', TESTED_FAULT_KINDS.join(','), ...interval];
      const directory = await run([...nemesis, '--seed', String(seed)]);
      const first = readInjectedFaults(directory);
      const missing = TESTED_FAULT_KINDS.filter(
        (kind) => !first.faults.some((one) => one.kind === kind),
      );
      must(missing.length === 0, `seed ${seed} did not inject ${missing.join(', ')}`);
      const shapes = first.faults.map(({ kind, shape }) => `${kind}:${shape}`);
      log(`seed ${seed}: ${shapes.join(', ')}`);

      const again = ['--schedule', directory, '--seed', String(seed + 1000)];
      const second = readInjectedFaults(await run(again));
      const { startNs, effectNs } = compareFaultTimes(first, second);
      limit('milliseconds by which the replay is off', startNs / 1e6, {
        max: TIMING_TOLERANCE_NS / 1e6,
      });
      // The delay until a process dies or a link is cut depends on the machine, so it is only
      // reported.
      log(
        `  again on the same nodes: injections and heals begin at most ${formatMilliseconds(startNs)} off, and ` +
          `their effects ${formatMilliseconds(effectNs)}`,
      );
    }
  },
};

function readInjectedFaults(directory: string): TimedFaultLog {
  const lines = readJsonLines(path.join(directory, 'cluster.jsonl')) as readonly ClusterLogLine[];
  const faultLines = lines.filter(
    ({ type, outcome }) => type === 'fault' && outcome === 'injected',
  );
  must(
    faultLines.every(({ required }) => required.length > 0),
    'a fault requires no evidence',
  );
  const began = lines.find(({ type, stage }) => type === 'stage' && stage === 'run');
  return { faults: faultLines, beganNs: began?.time ?? NaN };
}

/** Returns the largest differences in time between two runs, and throws if their victims differ. */
function compareFaultTimes(
  first: TimedFaultLog,
  second: TimedFaultLog,
): { startNs: number; effectNs: number } {
  const named = ({ faults: all }: TimedFaultLog): string =>
    JSON.stringify(all.map(({ kind, shape, victims }) => [kind, shape, victims]));
  must(named(first) === named(second), `${named(first)}\nbut again\n${named(second)}`);
  const worst = (times: (fault: ClusterLogLine, beganNs: number) => readonly number[]): number => {
    const [one, other] = [first, second].map((seen) =>
      seen.faults.flatMap((fault) => times(fault, seen.beganNs)),
    );
    return Math.max(...(one ?? []).map((ns, i) => Math.abs(ns - (other?.[i] ?? Infinity))));
  };
  return {
    startNs: worst(({ atNs, durationNs }) => [atNs, atNs + durationNs]),
    effectNs: worst(({ startedNs, healedNs }, beganNs) => [
      startedNs - beganNs,
      healedNs - beganNs,
    ]),
  };
}

function formatMilliseconds(ns: number): string {
  return `${(ns / 1e6).toFixed(1)} ms`;
}
