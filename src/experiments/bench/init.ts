/** `--init`, which gives the servers of a benchmark the user's schema and data. */
import { existsSync } from 'node:fs';
import { runToEnd } from '../../clusters/local/run-to-end.ts';
import type { ServerAccess, StartedServers } from '../../contracts/servers.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { makeCommandInit, makeScriptInit, type ServerInit } from '../../plan/server-init.ts';
import type { SystemUnderTest } from '../../plan/system.ts';
import { readTextFile } from '../../results/text-file.ts';
import { UNKNOWN_STORE_ENVIRONMENT } from '../../targets/client-environment.ts';
import { sleepUnlessAborted } from './load/load-timing.ts';
import type { BenchCluster } from './load/store.ts';

const INIT_TIMEOUT_NS = 1800 * SECOND;
const REQUEST_TIMEOUT_NS = 10 * SECOND;
const POLL_INTERVAL_MS = 100;

export interface BenchInit {
  /** The value of the flag. */
  readonly text: string;
  /**
   * Prepares the primary, and waits until its replicas have the result.
   *
   * @throws UserError: GONG-E961 if the script or command fails, GONG-E966 if a replica stays behind
   */
  run(store: BenchCluster, logDir: string, signal: AbortSignal): Promise<void>;
}

/** @throws UserError (`usage`, GONG-E965) */
export function parseInitFlag(
  text: string | undefined,
  system: Pick<SystemUnderTest, 'target' | 'clusterKind'>,
  timeoutNs: number = INIT_TIMEOUT_NS,
): BenchInit | undefined {
  if (text === undefined) return undefined;
  const init = loadInit(text, system, timeoutNs);
  return {
    text,
    async run(store, logDir, signal) {
      const primary = await store.findPrimary();
      const url = store.url(primary);
      const access: ServerAccess = store.target.asServer ?? {
        formatUrl: () => url,
        clientEnvironment: UNKNOWN_STORE_ENVIRONMENT,
      };
      const runCommand: StartedServers['runCommand'] = (name, command, stop) =>
        runToEnd(name, command, logDir, stop);
      await init({ url, access, cluster: { runCommand }, signal });
      const replicas = store.listServingNodes().filter((node) => node !== primary);
      if (replicas.length === 0 || signal.aborted) return;
      const hasCaughtUp = await access.markWrites?.(url, REQUEST_TIMEOUT_NS);
      if (hasCaughtUp === undefined) return;
      for (const node of replicas)
        await awaitReplica(node, () => hasCaughtUp(store.url(node)), { timeoutNs, signal });
    },
  };
}

function loadInit(
  text: string,
  { target, clusterKind }: Pick<SystemUnderTest, 'target' | 'clusterKind'>,
  timeoutNs: number,
): ServerInit {
  const refuse = (what: string, why: string, fix: string): UserError =>
    usageError({ code: 'GONG-E965', what, why, fix });
  if (!clusterKind.startsNodes) {
    throw refuse(
      `--init cannot be used with ${clusterKind.flag}`,
      'Gong changes no data of a store that it did not start',
      'prepare the store yourself, and remove --init',
    );
  }
  const example = "for example --init schema.sql, or --init 'pgbench -i'";
  if (text.trim() === '') throw refuse('--init is empty', 'it takes a file or a command', example);
  const options = { subject: target.name, timeoutNs };
  // A command such as `psql -f schema.sql` has the same ending.
  if (!/\.sql$/i.test(text) || (/\s/.test(text) && !existsSync(text))) {
    // A client that waits for input would hang until the time limit.
    const args = ['-c', `exec </dev/null; ${text}`];
    return makeCommandInit('init', { command: 'sh', args }, options);
  }
  if (target.asServer?.runScript === undefined) {
    const fix = 'pass a command, in which {url}, {host} and {port} stand for the server';
    throw refuse(`--init cannot run ${text}`, `${target.name} is not a SQL target`, fix);
  }
  try {
    return makeScriptInit(text, readTextFile(text), options);
  } catch (error) {
    throw refuse(`--init cannot read ${text}`, errorMessage(error), example);
  }
}

async function awaitReplica(
  node: string,
  hasCaughtUp: () => Promise<boolean>,
  { timeoutNs, signal }: { readonly timeoutNs: number; readonly signal: AbortSignal },
): Promise<void> {
  const endMs = performance.now() + timeoutNs / MILLISECOND;
  while (!signal.aborted) {
    const state = await hasCaughtUp().catch((error: unknown) => errorMessage(error));
    if (state === true) return;
    if (performance.now() > endMs) {
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E966',
        what: `${node} has not received the data of --init within ${formatDuration(timeoutNs)}`,
        why: state === false ? 'the replica is still behind its primary' : state,
        fix: `check logs/${node}.log, or load less data`,
      });
    }
    await sleepUnlessAborted(POLL_INTERVAL_MS, signal);
  }
}
