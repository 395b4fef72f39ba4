import { setTimeout as sleep } from 'node:timers/promises';
import { DEFAULT_RUN_TIMEOUTS } from '../../harness/run-options.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { readRunConfig, type RunConfig, type RunFlags } from './options.ts';
import { errorMessage } from '../../lib/text.ts';

const ATTEMPT_TIMEOUT_NS = 5 * SECOND;
const RETRY_PAUSE_MS = 200;

/**
 * Rebuilds the configuration of an `--endpoints` run with the settings that its servers report. A
 * dry run contacts no server.
 *
 * If the settings cannot be read, the run fails at its first probe with that error. It then leaves
 * a run directory like any failed startup, and is never checked with guessed settings.
 */
export async function adoptServerReportedSettings(
  config: RunConfig,
  flags: RunFlags,
  signal?: AbortSignal,
): Promise<RunConfig> {
  const { target, clusterKind, endpoints = [], explicitSettings, readMode, seed } = config;
  if (clusterKind.startsNodes || target.readServerSettings === undefined) return config;
  if (flags.dryRun === true) return config;
  const request = { endpoints, explicitSettings, readMode, timeoutNs: ATTEMPT_TIMEOUT_NS };
  const { settleNs } = { ...DEFAULT_RUN_TIMEOUTS, ...config.limits };
  const deadlineMs = performance.now() + settleNs / MILLISECOND;
  const failAtProbe = (error: UserError): RunConfig => ({
    ...config,
    target: { ...target, probe: () => Promise.reject(error) },
  });
  for (;;) {
    if (signal?.aborted === true) return config;
    try {
      return await readRunConfig({ ...flags, seed }, await target.readServerSettings(request));
    } catch (error) {
      if (error instanceof UserError) return failAtProbe(error);
      if (performance.now() >= deadlineMs) return failAtProbe(noResponseError(error, settleNs));
    }
    await sleep(RETRY_PAUSE_MS);
  }
}

function noResponseError(cause: unknown, waitedNs: number): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E033',
    what: `a server did not respond within ${formatDuration(waitedNs)}`,
    why: errorMessage(cause),
    fix: 'check that every server in --endpoints is running and reachable from this machine',
    cause,
  });
}
