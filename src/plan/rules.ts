import type { RunTimeouts } from '../harness/run-options.ts';
import { SECOND } from '../lib/duration.ts';
import {
  type Budget,
  parseBudgetFlag,
  parseDurationFlag,
  parseSizeFlag,
} from './flags/flag-values.ts';
import { parseOperationTimeout } from './flags/load-flags.ts';
import type { PlanInputs } from './inputs.ts';
import { isMeasurement } from './purpose.ts';
import type { SystemUnderTest } from './system.ts';

/** The limits and checks that apply to all workloads alike. `HarnessOptions` documents most fields. */
export interface RunRules {
  /** The limits of the checker, for each workload. */
  readonly budget: Budget;
  readonly maxDiskBytes: number | undefined;
  readonly allowsDataLoss: boolean;
  readonly limits: Pick<RunTimeouts, 'operationNs'> & Partial<RunTimeouts>;
  readonly progressTimeoutNs: number | undefined;
  readonly failoverTimeoutNs: number | undefined;
  readonly checksProtocol: boolean;
  readonly stopsAtStall: boolean;
  readonly startsRaces: boolean;
  readonly seeksOverlap: boolean;
  readonly isMeasurement: boolean;
  readonly mayOverloadStore: boolean;
  readonly hasClients: boolean;
  readonly linesWaitMs: number | undefined;
}

const MEASURING_LINES_WAIT_MS = 5000;

/** @throws UserError (`usage`) */
export function planRules(inputs: PlanInputs, system: SystemUnderTest): RunRules {
  const { flags, purpose, workloads } = inputs;
  const { maxDisk, progressTimeout, failoverTimeout } = flags;
  return {
    budget: parseBudgetFlag('--budget', flags.budget),
    maxDiskBytes: maxDisk === undefined ? undefined : parseSizeFlag('--max-disk', maxDisk),
    allowsDataLoss: flags.allowDataLoss === true,
    limits: {
      operationNs: parseOperationTimeout(flags.operationTimeout),
      ...startupTimeouts(system),
    },
    progressTimeoutNs: parseTimeout('--progress-timeout', progressTimeout),
    failoverTimeoutNs: parseTimeout('--failover-timeout', failoverTimeout),
    checksProtocol: flags.protocolChecks !== false,
    stopsAtStall: flags.stopOnViolation === true || purpose === 'trial',
    // Pairs would add to the latencies that the other purposes measure.
    startsRaces: purpose === 'test' || purpose === 'trial',
    seeksOverlap: purpose === 'comparison',
    isMeasurement: isMeasurement(purpose),
    mayOverloadStore: purpose === 'benchmark' || purpose === 'own-load',
    hasClients: workloads.every(({ isUnchecked }) => isUnchecked !== true),
    linesWaitMs: isMeasurement(purpose) ? MEASURING_LINES_WAIT_MS : undefined,
  };
}

function parseTimeout(flag: string, text: string | undefined): number | undefined {
  return text === undefined ? undefined : parseDurationFlag(flag, text);
}

/** Returns the startup timeouts. Nodes start slowly on a busy host. */
function startupTimeouts({ target, clusterKind }: SystemUnderTest): Partial<RunTimeouts> {
  if (!clusterKind.startsNodes) return {};
  const ns = target.startNsMax ?? clusterKind.startTimeoutNs;
  return ns === undefined ? { settleNs: 30 * SECOND } : { settleNs: ns, settleAgainNs: ns };
}
