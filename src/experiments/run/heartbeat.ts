/** A child run tells its parent that it is alive, and how long its current stage may take. */
import { nemeses } from '../../../nemesis/index.ts';
import { DEFAULT_RUN_TIMEOUTS } from '../../harness/run-options.ts';
import { SECOND } from '../../lib/duration.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import { SEND_ERRORS_ENV_VAR } from '../../report/text/print-failure.ts';
import type { ExperimentControl } from '../control.ts';
import { type ChildStage, type Heartbeat, START_STAGE } from './deadline.ts';
import type { RunHooks } from './record.ts';
import type { RunStage } from './view.ts';

const HEARTBEAT_INTERVAL_MS = 1000;
/** Operations time out after seconds, so a run whose thread is blocked for this long is lost anyway. */
const SILENCE_S = { least: 20, most: 300 };
const STAGE_MARGIN_S = 120;

/** The stages in which the clients or the probes are active. Others may build, copy or delete for long. */
const LIVE_STAGES: ReadonlySet<RunStage> = new Set([
  'settle',
  'run',
  'heal',
  'final-reads',
  'audit',
]);

function sendHeartbeat(news: Omit<Heartbeat, 'type' | 'pid'> = {}): void {
  if (process.env[SEND_ERRORS_ENV_VAR] !== '1') return;
  const heartbeat: Heartbeat = { type: 'gong-heartbeat', pid: process.pid, ...news };
  // The callback discards the error of a closed channel.
  process.send?.(heartbeat, undefined, undefined, () => {});
}

/** Sends heartbeats until this process ends. The hooks add the stage and the faults of its run. */
export function startHeartbeats(): RunHooks {
  setInterval(sendHeartbeat, HEARTBEAT_INTERVAL_MS).unref();
  let plan: RunPlan | undefined;
  return {
    onPlanned(planned, directory) {
      plan = planned;
      sendHeartbeat({ directory });
    },
    onStage: (stage) => plan && sendHeartbeat({ stage: limitStage(stage, plan) }),
    onViolation: (violation) => sendHeartbeat({ violation }),
    onInject({ kind, shape, victims }) {
      const isBuiltIn = (nemeses.get(kind)?.requires ?? 'hooks') !== 'hooks';
      const name = `${kind}${shape === 'custom' ? '' : `:${shape}`}${victims.length === 0 ? '' : ` on ${victims.join(', ')}`}`;
      const endsWithNodes = isBuiltIn && plan?.system.clusterKind.startsNodes === true;
      sendHeartbeat({ fault: { name, endsWithNodes } });
    },
  };
}

/** A simulation has no planned duration, so it is overdue only if it reports no progress. */
export function treatProgressAsHeartbeat(control: ExperimentControl): ExperimentControl {
  const stage = { ...START_STAGE, name: 'simulation' };
  return {
    ...control,
    onEvent(event) {
      sendHeartbeat({ stage });
      control.onEvent(event);
    },
  };
}

/** Every wait of a run has a timeout, so a stage that far exceeds their sum will never end. */
export function limitStage(stage: RunStage, plan: RunPlan): ChildStage {
  const { durationNs, rules, system, workloads, faults } = plan;
  const sum = (all: readonly (number | undefined)[]): number =>
    all.reduce<number>((total, ns = 0) => total + ns, 0) / SECOND;
  const waitsS = sum([
    Math.max(
      ...workloads.map(({ limits, workload }) => {
        const { extensionNs: _once, ...all } = { ...DEFAULT_RUN_TIMEOUTS, ...limits };
        return SECOND * sum([...Object.values(all), workload.finalReadPatienceNs]);
      }),
    ),
    rules.progressTimeoutNs,
    rules.failoverTimeoutNs,
    system.target.startNsMax,
    faults.planned.length > 0 ? system.hookTimeoutNs : 0,
  ]);
  const durationS = durationNs / SECOND;
  // An audit and a rolling restart repeat their waits for each node.
  const limitS = STAGE_MARGIN_S + 2 * durationS + (system.nodes + system.spares + 1) * waitsS;
  const isHealed = stage === 'final-reads';
  if (LIVE_STAGES.has(stage)) {
    // A target file may prepare a restart synchronously.
    const startS = (system.target.startNsMax ?? 0) / SECOND;
    const silenceS = Math.max(SILENCE_S.least, Math.min(durationS, SILENCE_S.most), startS);
    return { name: stage, limitS, silenceS, isHealed };
  }
  if (stage === 'down') return { name: stage, limitS };
  // A history may be checked several times, and its analysis takes longer with its length.
  const checkS = stage === 'up' ? 0 : (4 * workloads.length * rules.budget.timeNs) / SECOND;
  return { name: stage, limitS: START_STAGE.limitS + limitS + checkS + 8 * durationS };
}
