import { readFile } from 'node:fs/promises';
import { gong, temporary } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const WALL_SECONDS_MAX = 60;
const DEFECTS_MIN = 28;
/** What is left of a failing schedule, at most. */
const SHARE_MAX = 0.25;
/** So few events, faults and operations are small: a seed that fails at once leaves nothing to take away. */
const SMALL = { events: 100, schedule: 5 };
/** So many schedules are left with fewer faults than these. */
const SHORT = { schedules: 10, faults: 15 };
/** One in so many is asked for again, as its row says, and looked at by its trace. */
const EVERY_REPLAYED = 8;
/** In the short form only these are hunted; that each shows in the schedule of the corpus is a test's to say. */
const SOME = ['stale-leader-read', 'sync-that-lies', 'lock-granted-while-held'];

interface Size {
  readonly faults: number;
  readonly operations: number;
  readonly events: number;
}

/** A line of `gong sim --defects --json`. */
interface Row {
  readonly defect: string;
  readonly invariant: string | null;
  readonly seed: string;
  readonly simTimeNs: number;
  readonly wallNs: number;
  readonly before: Size;
  readonly after: Size;
}

/** The search proves its power, and that it does not cry wolf. */
export const simulatorDefects: Scenario = {
  name: 'simulator-defects',
  promise:
    'each planted bug is found within a minute and shrunk to a quarter; without one nothing is',
  async run(context) {
    const { isShort, id, say } = context;
    await using results = await temporary();
    const where = ['--results-dir', results.path];
    if (isShort) for (const defect of SOME) await mustFind(defect, '1..500', where, context);
    else await mustFindAll(where, context);
    const duration = isShort ? '5s' : '600s';
    const clean = await gong(['sim', '--duration', duration, '--json', ...where], { id });
    must(clean.code === 0, `without a defect: exit ${clean.code}: ${clean.stdout}${clean.stderr}`);
    const { seeds, simulatedNs } = JSON.parse(clean.stdout);
    say(`without one, ${seeds} seeds, ${Math.round(simulatedNs / 1e9)} s simulated: nothing`);
  },
};

async function mustFindAll(where: readonly string[], context: ScenarioContext): Promise<void> {
  const { id, say } = context;
  const all = await gong(['sim', '--defects', '--json', ...where], { id });
  must(all.code === 0, `exit ${all.code}: ${all.stdout}${all.stderr}`);
  const rows: readonly Row[] = all.stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  must(rows.length >= DEFECTS_MIN, `${rows.length} defects were hunted`);
  for (const { defect, invariant, seed, wallNs, before, after } of rows) {
    must(invariant !== null, `${defect} was not found`);
    must(wallNs < WALL_SECONDS_MAX * 1e9, `${defect} took ${wallNs / 1e9} s`);
    // What misses a bound of liveness has to wait for it, however little happens.
    if (!invariant.startsWith('liveness')) mustBeSmall(defect, before, after);
    say(
      `${defect}: ${invariant}, seed ${seed}, ${(wallNs / 1e9).toFixed(1)} s; ${sizes(before, after)}`,
    );
  }
  const short = rows.filter(({ after }) => after.faults < SHORT.faults);
  must(
    short.length >= SHORT.schedules,
    `only ${short.length} schedules have fewer than ${SHORT.faults} faults`,
  );
  for (const [i, { defect, seed }] of rows.entries()) {
    if (i % EVERY_REPLAYED === 0) await mustFind(defect, seed, where, context);
  }
}

/** By a seed or many: the shrunk schedule fails in the same way, and so does its trace. */
async function mustFind(
  defect: string,
  seeds: string,
  where: readonly string[],
  { id, say }: ScenarioContext,
): Promise<void> {
  const which = seeds.includes('..') ? ['--seeds', seeds] : ['--seed', seeds];
  const run = await gong(['sim', '--defect', defect, ...which, '--json', ...where], { id });
  must(run.code === 1 || run.code === 3, `exit ${run.code} of ${defect}: ${run.stderr}`);
  const { failure } = JSON.parse(run.stdout);
  const { invariant } = failure.violation;
  const { before, after, file }: { before: Size; after: Size; file: string } = failure.shrunk;
  if (run.code === 1) mustBeSmall(defect, before, after);
  const again = ['sim', '--schedule', file, '--defect', defect, '--no-shrink', '--json', ...where];
  const replay = await gong(again, { id });
  must(replay.code === run.code, `exit ${replay.code} of the shrunk schedule of ${defect}`);
  const replayed = JSON.parse(replay.stdout).failure.violation.invariant;
  must(replayed === invariant, `shrunk, it broke ${replayed}, and not ${invariant}`);
  const trace = await readFile(failure.trace, 'utf8');
  must(trace.trimEnd().includes(`VIOLATION of ${invariant}`), 'the trace ends with it');
  say(`${defect}: ${invariant} again, in a schedule of ${sizes(before, after)}`);
}

function mustBeSmall(defect: string, before: Size, after: Size): void {
  const share = (of: (size: Size) => number): number => of(after) / Math.max(1, of(before));
  const schedule = share((size) => size.faults + size.operations);
  if (after.events <= SMALL.events && after.faults + after.operations <= SMALL.schedule) return;
  must(
    after.events <= SHARE_MAX * before.events,
    `${defect}: ${after.events} of ${before.events} events are left`,
  );
  must(schedule <= SHARE_MAX, `${defect}: ${schedule} of its schedule is left`);
}

function sizes(before: Size, after: Size): string {
  return (
    `${before.events} events, ${before.faults} faults, ${before.operations} operations -> ` +
    `${after.events}, ${after.faults}, ${after.operations}`
  );
}
