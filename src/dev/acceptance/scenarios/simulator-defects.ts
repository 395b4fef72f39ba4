import { readFile } from 'node:fs/promises';
import { gong, createTempDirectory } from '../gong.ts';
import { must, type Scenario, type ScenarioContext } from '../scenario.ts';

const WALL_SECONDS_MAX = 60;
const PLANTED_BUG_COUNT_MIN = 28;
/** The largest share of a failing schedule that may remain after shrinking. */
const SHRUNK_SIZE_RATIO_MAX = 0.25;
/** A schedule of this size counts as small: a seed that fails at once cannot shrink further. */
const SMALL_SCHEDULE_SIZE = { events: 100, schedule: 5 };
/** At least `schedules` shrunk schedules must have fewer than `faults` faults. */
const WELL_SHRUNK_SCHEDULES_GOAL = { schedules: 10, faults: 15 };
/** Every eighth row is replayed from its seed, and its trace is checked. */
const REPLAY_SAMPLE_STRIDE = 8;
/** The short form searches only for this defect. A unit test replays the corpus for all defects. */
const SHORT_FORM_DEFECTS = ['stale-leader-read'];

interface FailingRunSize {
  readonly faults: number;
  readonly operations: number;
  readonly events: number;
}

/** A line of `gong sim --defects --json`. */
interface DefectResultRow {
  readonly defect: string;
  readonly invariant: string | null;
  readonly seed: string;
  readonly simTimeNs: number;
  readonly wallNs: number;
  readonly before: FailingRunSize;
  readonly after: FailingRunSize;
}

export const simulatorDefects: Scenario = {
  name: 'simulator-defects',
  promise:
    'the simulator finds each planted bug within a minute and shrinks its schedule to a ' +
    'quarter; without a bug it finds nothing',
  isLengthy: true,
  measures: 'limits',
  async run(context) {
    const { isShort, id, log } = context;
    await using results = await createTempDirectory();
    const where = ['--results-dir', results.path];
    if (isShort)
      for (const defect of SHORT_FORM_DEFECTS)
        await assertDefectFound(defect, '1..500', where, context);
    else await checkAllDefectsFound(where, context);
    const extent = isShort ? ['--seeds', '1..3', '--no-corpus'] : ['--duration', '600s'];
    const clean = await gong(['sim', ...extent, '--json', ...where], { id, exit: 0 });
    const { seeds, simulatedNs } = JSON.parse(clean.stdout);
    log(`without one, ${seeds} seeds, ${Math.round(simulatedNs / 1e9)} s simulated: nothing`);
  },
};

async function checkAllDefectsFound(
  where: readonly string[],
  context: ScenarioContext,
): Promise<void> {
  const { id, log } = context;
  const all = await gong(['sim', '--defects', '--json', ...where], { id, exit: 0 });
  const rows: readonly DefectResultRow[] = all.stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  must(rows.length >= PLANTED_BUG_COUNT_MIN, `only ${rows.length} defects were searched`);
  for (const { defect, invariant, seed, wallNs, before, after } of rows) {
    must(invariant !== null, `${defect} was not found`);
    context.limit(`seconds to find ${defect}`, wallNs / 1e9, { max: WALL_SECONDS_MAX });
    // A liveness violation must wait for its time bound, so its schedule cannot become small.
    if (!invariant.startsWith('liveness')) checkScheduleShrunk(defect, before, after);
    log(
      `${defect}: ${invariant}, seed ${seed}, ${(wallNs / 1e9).toFixed(1)} s; ${formatShrinkResult(before, after)}`,
    );
  }
  const short = rows.filter(({ after }) => after.faults < WELL_SHRUNK_SCHEDULES_GOAL.faults);
  must(
    short.length >= WELL_SHRUNK_SCHEDULES_GOAL.schedules,
    `only ${short.length} schedules have fewer than ${WELL_SHRUNK_SCHEDULES_GOAL.faults} faults`,
  );
  for (const [i, { defect, seed }] of rows.entries()) {
    if (i % REPLAY_SAMPLE_STRIDE === 0) await assertDefectFound(defect, seed, where, context);
  }
}

/** Finds a defect, and checks that the shrunk schedule and its trace show the same violation. */
async function assertDefectFound(
  defect: string,
  seeds: string,
  where: readonly string[],
  { id, log }: ScenarioContext,
): Promise<void> {
  const which = seeds.includes('..') ? ['--seeds', seeds] : ['--seed', seeds];
  const run = await gong(['sim', '--defect', defect, ...which, '--json', ...where], { id });
  must(run.code === 1 || run.code === 3, `exit ${run.code} of ${defect}: ${run.stderr}`);
  const { failure } = JSON.parse(run.stdout);
  const { invariant } = failure.violation;
  const { before, after, file }: { before: FailingRunSize; after: FailingRunSize; file: string } =
    failure.shrunk;
  if (run.code === 1) checkScheduleShrunk(defect, before, after);
  const again = ['sim', '--schedule', file, '--defect', defect, '--no-shrink', '--json', ...where];
  const replay = await gong(again, { id, exit: run.code });
  const replayed = JSON.parse(replay.stdout).failure.violation.invariant;
  must(replayed === invariant, `shrunk, it broke ${replayed}, and not ${invariant}`);
  const trace = await readFile(failure.trace, 'utf8');
  must(
    trace.trimEnd().includes(`VIOLATION of ${invariant}`),
    'the trace does not show the violation',
  );
  log(`${defect}: ${invariant} again, in a schedule of ${formatShrinkResult(before, after)}`);
}

function checkScheduleShrunk(defect: string, before: FailingRunSize, after: FailingRunSize): void {
  const share = (of: (size: FailingRunSize) => number): number =>
    of(after) / Math.max(1, of(before));
  const schedule = share((size) => size.faults + size.operations);
  if (
    after.events <= SMALL_SCHEDULE_SIZE.events &&
    after.faults + after.operations <= SMALL_SCHEDULE_SIZE.schedule
  )
    return;
  must(
    after.events <= SHRUNK_SIZE_RATIO_MAX * before.events,
    `${defect}: ${after.events} of ${before.events} events are left`,
  );
  must(schedule <= SHRUNK_SIZE_RATIO_MAX, `${defect}: ${schedule} of its schedule is left`);
}

function formatShrinkResult(before: FailingRunSize, after: FailingRunSize): string {
  return (
    `${before.events} events, ${before.faults} faults, ${before.operations} operations -> ` +
    `${after.events}, ${after.faults}, ${after.operations}`
  );
}
