import { resolveSearchSpace } from '../../experiments/hunt/space.ts';
import { TrialSource, type TrialSourceOptions } from '../../experiments/hunt/trial-source.ts';
import type { Trial } from '../../experiments/hunt/trial.ts';
import type { TurnRecord } from '../../experiments/hunt/turn-record.ts';
import type { ReplayOptions } from '../../plan/replay-file.ts';
import { defined } from '../../lib/assert.ts';
import { parseDuration, SECOND } from '../../lib/duration.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { readRunRecord } from '../../report/index.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';

/** The time of a trial beyond its load. */
const TRIAL_OVERHEAD_NS = 4 * SECOND;

export interface PlanRequest extends Partial<
  Pick<TrialSourceOptions, 'seed' | 'budgetNs' | 'turns' | 'turnOffset' | 'faultDuration'>
> {
  readonly nemesis?: string | undefined;
  readonly trialsMax?: number;
  /** Returns by how much a trial exceeds its planned time. */
  readonly findOverrunNs?: (trial: Trial) => number;
  /** The exit code of every trial. */
  readonly exit?: ExitCode;
}

export interface PlannedHunt {
  readonly trials: readonly (Trial & { readonly startNs: number; readonly tookNs: number })[];
  readonly turns: TurnRecord;
}

/** Plans a hunt with one job, whose trials inject all their faults and take their planned time. */
export async function planHunt(
  options: ReplayOptions,
  request: PlanRequest = {},
): Promise<PlannedHunt> {
  const { nemesis, trialsMax = 60, exit = EXIT.pass, budgetNs = 7_200 * SECOND, ...rest } = request;
  using sample = await createSampleRunDirectory({});
  const record = await readRunRecord(sample.paths.root);
  const injected = defined(
    record.faults.find((one) => one.outcome === 'injected'),
    'the sample has no fault',
  );
  const space = await resolveSearchSpace({ options, nemesis, defect: undefined });
  const source = new TrialSource({
    space,
    seed: '1',
    options,
    budgetNs,
    jobs: { min: 1, max: 1 },
    ...rest,
  });
  const trials: PlannedHunt['trials'][number][] = [];
  let startNs = 0;
  while (trials.length < trialsMax && startNs + TRIAL_OVERHEAD_NS < budgetNs) {
    const trial = source.drawTrial(budgetNs - startNs);
    const faults = trial.faults.map(({ kind }, fault) => ({
      ...injected,
      kind,
      fault,
      election: null,
    }));
    const plannedNs = (parseDuration(trial.options.duration ?? '') ?? 0) + TRIAL_OVERHEAD_NS;
    const tookNs = plannedNs + (request.findOverrunNs?.(trial) ?? 0);
    const seconds = tookNs / SECOND;
    const result = { exit, finding: undefined, why: undefined, workloads: [], seconds };
    source.learn(trial, { ...result, record: { ...record, faults } });
    trials.push({ ...trial, startNs, tookNs });
    startNs += tookNs;
  }
  return { trials, turns: source.toRecord(startNs) };
}
