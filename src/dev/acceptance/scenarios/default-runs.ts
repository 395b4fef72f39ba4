import { TARGETS } from '../../../targets/index.ts';
import { findInCatalog } from '../../../targets/install/catalog.ts';
import type { RunJson } from '../../../report/json.ts';
import { formatAnomalyCount, describeAnomaly } from '../../../report/text/anomalies.ts';
import { formatProgram } from '../../../results/program.ts';
import {
  type ProcessResult,
  formatGateFailures,
  gong,
  createTempDirectory,
  hasJsonResult,
} from '../gong.ts';
import { requireNoErrors, unexpectedExit } from '../inconclusive.ts';
import { must, type Scenario, selectTargets } from '../scenario.ts';

const DEFAULT_RUN_COUNT = 5;

/**
 * `GONG_TARGETS` (names, separated by commas) and `GONG_RUNS` select the targets and the number of runs.
 * The short form only plans one run for each target.
 */
export const defaultRuns: Scenario = {
  name: 'default-runs',
  promise:
    'gong run --target X without other flags exits 0, or 1 for a documented weakness, five times ' +
    'of five for every system that Gong can start',
  isLengthy: true,
  async run({ isShort, id, log }) {
    const targets = selectTargets(
      [...TARGETS].flatMap(([name, make]) => ('launch' in make() ? [name] : [])),
    );
    if (isShort) {
      for (const target of targets) {
        await gong(['run', '--target', target, '--dry-run'], { id, exit: 0 });
      }
      return log(`${targets.join(', ')}: planned, not run`);
    }
    const runs = Number(process.env['GONG_RUNS'] ?? DEFAULT_RUN_COUNT);
    must(Number.isInteger(runs) && runs > 0, 'GONG_RUNS must be a positive integer');
    const failures: Error[] = [];
    await fetchPrograms(targets, id);
    for (const target of targets) {
      for (let run = 1; run <= runs; run++) {
        await using results = await createTempDirectory();
        // These flags change only the output of a run.
        const args = ['run', '--target', target, '--json', '--results-dir', results.path];
        const ended = await gong(args, { id });
        const { summary, failure } = assessRunResult(ended);
        log(
          `${target}, run ${run}: exit ${ended.code} in ${ended.seconds.toFixed(0)} s, ${summary}`,
        );
        if (failure !== undefined)
          failures.push(unexpectedExit(ended.code, `${target}, run ${run}: ${failure}`));
      }
    }
    requireNoErrors(failures);
  },
};

/** `GONG_TARGETS` selects the targets. The short form measures only a standby with a known lag. */
export const defaultBenchmarks: Scenario = {
  name: 'default-benchmarks',
  promise:
    'gong bench --target X without other flags exits 0 for every system that Gong can start and ' +
    'measure, and shows documented staleness beside its figures',
  needs: ['postgres'],
  isLengthy: true,
  async run({ isShort, id, log }) {
    await using results = await createTempDirectory();
    const options = { id, cwd: results.path };
    const lagging =
      'bench --target postgres --nodes 2 --set postgres.server.recovery_min_apply_delay=300ms ' +
      '--operations write --connections 1 --rate 50/s --duration 2s --warmup 4s --max-error-rate 100%';
    const { stdout } = await gong(lagging.split(' '), { ...options, exit: 0 });
    must(/Staleness: \d+ of \d+ reads/.test(stdout) && !stdout.includes('NO RESULT'), stdout);
    if (isShort) return;
    const measurable = [...TARGETS].filter(
      ([, make]) => 'launch' in make() && make().functions.includes('write'),
    );
    const failures: Error[] = [];
    const targets = selectTargets(measurable.map(([name]) => name));
    await fetchPrograms(targets, id);
    for (const target of targets) {
      const ended = await gong(['bench', '--target', target], options);
      log(`${target}: exit ${ended.code} in ${ended.seconds.toFixed(0)} s`);
      if (ended.code !== 0)
        failures.push(unexpectedExit(ended.code, `${target}: ${ended.stdout}${ended.stderr}`));
    }
    requireNoErrors(failures);
  },
};

/** A failed download is inconclusive, so it must not follow a wrong result and hide it. */
async function fetchPrograms(targets: readonly string[], id: string): Promise<void> {
  for (const target of targets.filter((name) => findInCatalog(name) !== undefined))
    await gong(['target', 'fetch', target], { id, exit: 0 });
}

function assessRunResult({ code, stdout, stderr }: ProcessResult): {
  summary: string;
  failure?: string;
} {
  if (!hasJsonResult(stdout)) return { summary: 'no result', failure: stderr };
  const { target, program, verdict, anomalies }: RunJson = JSON.parse(stdout);
  const summary = `${formatProgram({ target: target ?? '', program })}, ${verdict?.completed} operations`;
  const found = anomalies ?? [];
  const isDocumented = found.length > 0 && found.every(({ excusedBy }) => excusedBy === 'promise');
  if (code === 0) return { summary };
  if (code === 1 && isDocumented)
    return { summary: `${summary}, ${found.map(formatAnomalyCount).join(', ')}` };
  return {
    summary,
    failure: [
      `exit ${code}`,
      ...found.map((one) => describeAnomaly(one, false)),
      formatGateFailures(stdout),
      stderr,
    ].join('\n'),
  };
}
