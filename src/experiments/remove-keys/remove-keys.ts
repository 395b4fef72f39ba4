import type { Footprint, KeyRemovalServers } from '../../contracts/footprint.ts';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { addressOf, describeEndpoint, entryOf } from '../../lib/endpoint.ts';
import { EXIT, worstExit } from '../../lib/exit-codes.ts';
import { exitCodeOf, usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { errorMessage, plural } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { loadTargetFile } from '../../targets/file/load.ts';
import { TARGETS } from '../../targets/index.ts';
import { findRunPrefix } from '../../targets/key-prefix.ts';
import { describeRequestLimit } from '../../targets/request-meter.ts';
import {
  type ExperimentControl,
  type ExperimentResult,
  sendNote,
  sendResult,
  sendText,
  waitFor,
} from '../control.ts';
import { acceptEndpoints, readEndpoints } from '../../plan/flags/endpoints-flag.ts';
import { applyRequestLimit } from '../../plan/flags/request-limit-flag.ts';
import { formatCommands } from '../guards/full-store.ts';
import { createTopologyPrinter } from '../guards/footprint.ts';
import { findStoredRuns, type StoredRun } from './stored-runs.ts';
import { selectPrimary } from '../../plan/topology.ts';

/** One request may delete millions of keys. */
const REQUEST_TIMEOUT_NS = 60 * SECOND;

/** These errors of the topology and of the request limit have remedies of their own. */
const REFUSALS: ReadonlySet<string> = new Set(['GONG-E915', 'GONG-E916', 'GONG-E918', 'GONG-E921']);

export interface RemoveKeysFlags {
  /** Replaces the recorded endpoints. */
  readonly endpoints?: string;
  /** Replaces the recorded `--primary`. */
  readonly primary?: string;
  /** The path of a target file. */
  readonly target?: string;
  readonly requestLimit?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
  readonly verbose?: boolean;
}

interface Removal {
  readonly keyPrefix: string;
  /** The number of removed keys. Null in a dry run, and if the store does not report it. */
  readonly keys: number | null;
}

/**
 * `gong remove-keys`: removes the keys of stored runs from their running clusters. A failure for one
 * run does not stop the removals of the others.
 *
 * @throws UserError (`usage`)
 */
export async function removeStoredKeys(
  directories: readonly string[],
  flags: RemoveKeysFlags,
  control: ExperimentControl,
): Promise<ExperimentResult> {
  const given = readEndpoints(flags);
  const file = flags.target === undefined ? undefined : await loadTargetFile(flags.target);
  const errors: unknown[] = [];
  const report = (error: unknown): void => {
    errors.push(error);
    control.onEvent({ type: 'error', error });
  };
  const runs = await waitFor(
    control,
    'reading the stored runs',
    findStoredRuns(directories, report),
  );
  if (runs.length === 0) sendText(control, 'no stored run has written to a running cluster\n');
  const removed: Removal[] = [];
  const recoveries = new Set<string>();
  const onDiscovered = createTopologyPrinter(control);
  let hasStatedLimit = false;
  for (const run of runs) {
    try {
      const { target, footprint, urls } = loadFootprint(run, given, file?.target);
      // The runs below a directory may have other targets too.
      const limit = target.meter && applyRequestLimit(flags.requestLimit, target, true);
      if (limit !== undefined && !hasStatedLimit)
        sendNote(control, `limit: ${describeRequestLimit(limit)} (--request-limit)\n`);
      hasStatedLimit ||= limit !== undefined;
      const recorded = given === undefined ? run.config['primary'] : undefined;
      const node = flags.primary ?? (typeof recorded === 'string' ? recorded : undefined);
      const servers = {
        urls,
        primary: selectPrimary(node, urls),
        timeoutNs: REQUEST_TIMEOUT_NS,
        onDiscovered,
      };
      const keys =
        flags.dryRun === true
          ? undefined
          : await waitFor(
              control,
              `removing the keys with the prefix ${run.keyPrefix}`,
              removeKeys(footprint, run, servers),
            );
      const count = keys === undefined ? 'the keys' : plural(keys, 'key');
      const action = flags.dryRun === true ? 'would remove' : 'removed';
      const line = `${action} ${count} with the prefix ${run.keyPrefix} from ${urls.map(describeEndpoint).join()}`;
      sendText(control, `${escapeToOneLine(line)}\n`);
      removed.push({ keyPrefix: run.keyPrefix, keys: keys ?? null });
      const commands = (keys ?? 0) > 0 ? footprint.listRecoveryCommands(urls) : [];
      if (commands.length > 0) recoveries.add(formatCommands(commands));
    } catch (error) {
      report(error);
      if (error instanceof UserError && error.code === 'GONG-E921') break;
    }
  }
  for (const commands of recoveries)
    sendNote(control, `the store frees their space only after these commands:${commands}\n`);
  const exit = worstExit([EXIT.pass, ...errors.map(exitCodeOf)]);
  const json = { schema: 1, exit, removed };
  sendResult(control, json);
  return { exit, json };
}

/**
 * Configures the target as the run did. A stored run never selects a file of the user.
 *
 * @param given - the endpoints that replace the recorded ones
 * @param named - the target of `--target`
 * @throws UserError (`usage`): GONG-E913, and the errors of the target's settings
 */
function loadFootprint(
  run: StoredRun,
  given: readonly string[] | undefined,
  named: Target | undefined,
): { readonly target: Target; readonly footprint: Footprint; readonly urls: readonly string[] } {
  const { keyPrefix, config, source } = run;
  const refuse = (why: string, fix: string): Error =>
    usageError({ code: 'GONG-E913', what: `cannot remove the keys of ${source}`, why, fix });
  // SAFETY: any other prefix could match keys of the user.
  if (findRunPrefix(keyPrefix) !== keyPrefix)
    throw refuse(`${JSON.stringify(keyPrefix)} is not the prefix of a run`, 'restore the file');
  if (run.isLive)
    throw refuse('the run may still be in progress', 'wait for its end, or a minute after a kill');
  const { isRemovable = true, targetFile } = run.footprint ?? {};
  // SAFETY: a target file may have the name of a built-in target, but its own layout of the keys.
  const isUserTarget = !isRemovable || targetFile !== undefined || !TARGETS.has(run.target);
  const ofFile = named?.name === run.target ? named : undefined;
  const target = isUserTarget ? ofFile : TARGETS.get(run.target)?.();
  if (target === undefined && targetFile !== undefined)
    throw refuse(
      `only the target file of ${run.target} knows how the store keeps them`,
      `pass that file, as in --target ${escapeToOneLine(targetFile)}`,
    );
  if (target?.footprint?.stays === false)
    throw refuse(
      `a run of ${run.target} deletes its objects at its end`,
      'if the run was killed, delete the objects that logs/namespace.txt names',
    );
  const settings = (target?.clientSettings ?? []).flatMap((name) => {
    const value = config[name];
    return typeof value === 'string' && value !== '' ? [[name, value]] : [];
  });
  const resolved = target?.resolveSettings(Object.fromEntries(settings)) ?? {};
  const recorded = run.endpoints.map(entryOf).join();
  const listed = given ?? readEndpoints({ endpoints: recorded }) ?? [];
  const urls = target ? acceptEndpoints({ target, isUserTarget }, listed, resolved).urls : [];
  const moved = urls.find((url, i) => addressOf(url) !== addressOf(run.endpoints[i] ?? ''));
  // Another server would have no keys of the run, and their removal would seem to succeed.
  if (given === undefined && moved !== undefined)
    throw refuse(
      `the run used ${run.endpoints.map(describeEndpoint).join()}, but a variable now names ${addressOf(moved)}`,
      `restore the variable, or confirm the new address with --endpoints ${recorded}`,
    );
  const { footprint } = target?.withSettings?.(resolved, urls) ?? target ?? {};
  if (target && footprint?.removeKeys !== undefined) return { target, footprint, urls };
  throw refuse(
    `Gong does not know how ${run.target} stores them`,
    `remove the keys that start with ${keyPrefix} with the store's own tools${isUserTarget ? ', or pass a target file with footprint.removeKeys in --target' : ''}`,
  );
}

/** @throws UserError (`infrastructure`, GONG-E914), or (`usage`) if the primary is unknown */
async function removeKeys(
  footprint: Footprint,
  { keyPrefix }: StoredRun,
  servers: KeyRemovalServers,
): Promise<number | undefined> {
  try {
    return await footprint.removeKeys?.(servers, keyPrefix);
  } catch (cause) {
    if (cause instanceof UserError && REFUSALS.has(cause.code)) throw cause;
    const commands = formatCommands(footprint.listRecoveryCommands(servers.urls));
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E914',
      what: `could not remove the keys with the prefix ${keyPrefix}`,
      why: escapeToOneLine(errorMessage(cause)),
      fix: `check the servers and the credentials, or pass the new addresses in --endpoints, and repeat the command${commands && `. To free space:${commands}`}`,
      cause,
    });
  }
}
