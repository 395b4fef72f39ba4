import type { IsolationLevel } from '../../../checker/index.ts';
import { ALL_ISOLATION_LEVELS, parseLevel, normalizeName } from '../../../checker/startup.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { HistoryCheckMode } from '../../results/interpretation.ts';
import { parseAllowFlag } from './allow-flag.ts';
import type { EventualModel } from '../../results/eventual.ts';
import { needsOf } from '../checks/table.ts';

export const STRICT_SERIALIZABLE: IsolationLevel = 'strict-serializable';

/** The facts about a run's history, from its configuration or its manifest. */
export interface RunCheckSettings {
  readonly model: string;
  /** The isolation level that the run was checked against. */
  readonly isolation?: string | undefined;
  /** The anomalies that the run tolerated at that level. */
  readonly allow?: readonly string[] | undefined;
  /** The check that the workload names. */
  readonly check?: string | undefined;
}

/** The model or isolation level that the user selected. */
export interface ModelOrIsolationChoice<Model = string> {
  /** The name of a built-in model, or the path of a custom one. */
  readonly model?: Model;
  readonly isolation?: IsolationLevel;
  /** The names of the anomalies to tolerate. */
  readonly allow?: readonly string[];
  /** Set if the user named an Elle workload. */
  readonly objects?: 'lists' | 'registers';
}

/** The workloads of Elle, Jepsen and Maelstrom whose histories are checked for isolation. */
const TRANSACTION_WORKLOADS: ReadonlyMap<string, 'lists' | 'registers'> = new Map([
  ...['list-append', 'txn-list-append', 'append'].map(
    (name) => [normalizeName(name), 'lists'] as const,
  ),
  ...['rw-register', 'txn-rw-register', 'wr', 'long-fork', 'write-skew'].map(
    (name) => [normalizeName(name), 'registers'] as const,
  ),
]);

const EVENTUAL_MODEL_NAMES: ReadonlyMap<string, EventualModel> = new Map([
  ...['eventualset', 'broadcast', 'gset'].map((name) => [name, 'eventual-set'] as const),
  ...['eventualcounter', 'gcounter', 'pncounter'].map(
    (name) => [name, 'eventual-counter'] as const,
  ),
  ['kafka', 'kafka'],
]);

/** Parses `--model`, `--isolation` and `--allow`. Throws GONG-E390 (unknown name) or GONG-E392. */
export function parseCheckSelection(flags: {
  readonly model?: string | undefined;
  readonly isolation?: string | undefined;
  readonly allow?: string | undefined;
}): ModelOrIsolationChoice {
  const { model } = flags;
  const level = {
    ...(flags.isolation !== undefined && { isolation: parseIsolationLevel(flags.isolation) }),
    ...(flags.allow !== undefined && { allow: parseAllowFlag(flags.allow) }),
  };
  if (model === undefined) return level;
  const objects = isModulePath(model) ? undefined : TRANSACTION_WORKLOADS.get(normalizeName(model));
  if (objects !== undefined) return { ...level, objects };
  if (flags.isolation !== undefined) throw notApplicableError('--isolation', model);
  if (flags.allow !== undefined) throw notApplicableError('--allow', model);
  return {
    model:
      (isModulePath(model) ? undefined : EVENTUAL_MODEL_NAMES.get(normalizeName(model))) ?? model,
  };
}

/**
 * Determines how a run's history is checked. `gong run` calls this before the history exists;
 * `gong check` and `gong stale` call it for a run directory.
 *
 * @throws UserError GONG-E392 if `--isolation` or `--allow` is given for a workload that is not
 *   checked for isolation
 */
export function chooseRunModelOrIsolation(
  run: RunCheckSettings,
  choice: ModelOrIsolationChoice = {},
): HistoryCheckMode {
  const { model, check } = run;
  const recorded = run.isolation === undefined ? undefined : parseIsolationLevel(run.isolation);
  const isolation = choice.isolation ?? recorded ?? (choice.objects && STRICT_SERIALIZABLE);
  const allow = choice.allow ?? (isolation === recorded ? run.allow : undefined);
  if (isolation !== undefined && needsOf(run).hasLevels !== true)
    throw notApplicableError('--isolation', model);
  // A key group is strictly serializable if and only if it is linearizable, which its model checks
  // fully.
  const hasGroups = check === 'balances' || check === 'key-groups';
  if (isolation === undefined || (hasGroups && isolation === STRICT_SERIALIZABLE)) {
    if (allow !== undefined) throw notApplicableError('--allow', model);
    return { type: 'linearizability', model, decidedBy: 'run', isIndependent: false };
  }
  const objects = hasGroups ? check : model === 'list-append' ? 'lists' : 'registers';
  return {
    type: 'isolation',
    isolation,
    ...(allow && { allow }),
    objects,
    decidedBy: 'run',
    hasRealTime: true,
  };
}

function parseIsolationLevel(name: string): IsolationLevel {
  const level = parseLevel(name);
  if (level !== undefined) return level;
  throw usageError({
    code: 'GONG-E390',
    what: `unknown isolation level "${name}"`,
    why: `known levels: ${ALL_ISOLATION_LEVELS.join(', ')}`,
    fix: 'pass one of the known levels with --isolation',
  });
}

function notApplicableError(flag: string, model: string): UserError {
  return usageError({
    code: 'GONG-E392',
    what: `${flag} does not apply to a history of the model ${model}`,
    why: 'isolation levels apply only to transactions on lists or registers',
    fix: `omit ${flag}`,
  });
}
