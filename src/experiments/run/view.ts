import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import type { WaitDetail } from '../../report/text/progress-display.ts';
import { progressBar } from '../../report/text/live-block.ts';
import {
  describeCheckerLag,
  describeFaultsInProgress,
  describeProgress,
  formatSeconds,
} from './text.ts';
import {
  type ExperimentControl,
  sendProgress,
  type EventText,
  sendNote,
  wrapped,
} from '../control.ts';
import type { EstablishedViolation } from '../../analysis/judge/live-judge.ts';
import type { HarnessStage } from '../../harness/run-options.ts';

const PROGRESS_BAR_COLUMNS = 24;

const STAGE_LABELS: Readonly<Record<Exclude<RunStage, 'report'>, string>> = {
  up: 'starting the cluster',
  settle: 'waiting for the cluster to settle',
  run: 'running the workload',
  heal: 'faults healed; waiting for the cluster to settle',
  'final-reads': 'running final reads on every node',
  audit: 'auditing: reading under other leaders, and after a restart',
  down: 'stopping the cluster',
  judge: 'checking the rest of the history',
};

export interface RunProgressDisplay {
  /** Shows a part of the plan, or the status line. */
  note(text: EventText): void;
  /** False if the caller reports the result of the run. */
  readonly showsSummary: boolean;
  progress(progress: RunProgress): void;
  stage(stage: RunStage): void;
  /** Announces the first violation of a workload, while the run continues. */
  violation(text: string): void;
  /** The interval between progress updates; undefined for the harness's default. */
  readonly progressIntervalNs?: number | undefined;
}

export type RunStage = HarnessStage | 'judge' | 'report';

export const SILENT_VIEW: RunProgressDisplay = {
  note: () => {},
  showsSummary: false,
  progress: () => {},
  stage: () => {},
  violation: () => {},
};

/** Shows each stage of a run as a wait, until the next stage or the disposal. */
export class StageWaits implements Disposable {
  readonly #control: ExperimentControl;
  #wait: Disposable | undefined;

  constructor(control: ExperimentControl) {
    this.#control = control;
  }

  enter(stage: keyof typeof STAGE_LABELS, detail?: WaitDetail): void {
    const previous = this.#wait;
    this.#wait = this.#control.showWait?.(STAGE_LABELS[stage], detail);
    previous?.[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#wait?.[Symbol.dispose]();
  }
}

/** @param workload - the name of the workload, if the run has several */
export function describeLiveViolation(
  { key = null, time }: EstablishedViolation,
  {
    workload,
    mayBeExcused,
  }: { readonly workload: string | undefined; readonly mayBeExcused: boolean },
): string {
  const where = [key === null ? [] : `key ${key}`, workload ? `workload ${workload}` : []].flat();
  const place = where.length === 0 ? '' : ` (${where.join(' of ')})`;
  const excuse = mayBeExcused ? ', which an excuse may cover' : '';
  const when = time === undefined ? '' : ` at ${formatTimeSinceStart(time)}`;
  return escapeToOneLine(`violation found${when}${place}${excuse}`);
}

/** Returns the view of a run that is not part of a series. */
export function makeRunView(control: ExperimentControl): RunProgressDisplay {
  return {
    note: (text) => sendNote(control, text),
    showsSummary: true,
    progressIntervalNs: control.isLive === true ? 1_000_000_000 : undefined,
    progress: (progress) =>
      sendProgress(control, progressLines(progress), describeProgress(progress)),
    stage: (stage) => sendProgress(control, [], stage === 'judge' ? `${STAGE_LABELS.judge}\n` : ''),
    violation: (text) => sendNote(control, wrapped(`${text}\n`)),
  };
}

/** Returns the view of a run that measures stale reads, and therefore expects violations. */
export function makeMeasuringView(control: ExperimentControl): RunProgressDisplay {
  return { ...makeRunView(control), showsSummary: false, violation: () => {} };
}

/** Returns the four progress lines shown during the workload, most important first. */
export function progressLines(progress: RunProgress): readonly string[] {
  const { elapsedNs, totalNs, okPerSecond, p50Ns, p99Ns, counts, leader, term } = progress;
  const share = totalNs > 0 ? elapsedNs / totalNs : 0;
  const leadership =
    leader === undefined && term === 0 ? '' : `leader ${leader ?? '?'}   term ${term}   `;
  // Latency percentiles need at least one successful operation.
  const latency =
    okPerSecond > 0
      ? `p50 ${formatDuration(p50Ns)}   p99 ${formatDuration(p99Ns)}`
      : 'no successful operations';
  return [
    `  ${progressBar(share, PROGRESS_BAR_COLUMNS)}  ${Math.round(elapsedNs / 1e9)} of ${formatSeconds(Math.max(totalNs, elapsedNs))}${describeCheckerLag(progress)}`,
    `  ${Math.round(okPerSecond)} ok/s   ${latency}`,
    `  ok ${counts.ok}   fail ${counts.fail}   info ${counts.info}`,
    `  ${leadership}${describeFaultsInProgress(progress)}`,
  ];
}
