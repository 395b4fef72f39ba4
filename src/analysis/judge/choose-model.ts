import {
  findMalformed,
  inferModel,
  ModelFault,
  MODELS,
  unlikeOperations,
  withKeys,
  type Model,
  type Operation,
  spread,
  withoutDrains,
  type HistoryEvent,
  type MalformedDrain,
} from '../../../checker/linearizability.ts';
import {
  createObjectNamer,
  KV_FUNCTION_BY_COMMAND,
  SET_READ_MESSAGE,
  strictMultiRegister,
  suggestSkipping,
  withProcessPerSession,
} from '../../../checker/internal.ts';
import { parseLevel, normalizeName } from '../../../checker/startup.ts';
import type { InitialStates, LoadedHistory } from '../histories/read.ts';
import { defined } from '../../lib/assert.ts';
import { withErrorLocation } from '../../lib/modules/error-location.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UserError } from '../../lib/user-error.ts';
import { acceptsInitialStates } from './initial-states.ts';
import { oneEventPerLine, type EventIndexToLine } from './verdict.ts';

/** A history with the model that checks it. All operations are well formed for that model. */
export interface HistoryWithModel {
  /** The name of the history in messages. */
  readonly name: string;
  /** The history, keyed as the model requires, with each drain expanded into dequeues. */
  readonly history: LoadedHistory;
  readonly model: Model;
  readonly isGuessed: boolean;
  /** The operations as recorded, if the history had drains. */
  readonly recorded?: LoadedHistory;
}

export interface ModelBindingOptions {
  /** By default the model is inferred from the history's functions and values. */
  readonly model?: Model | undefined;
  readonly firstStates?: InitialStates | undefined;
  /** True if the history shows that an absent register reads as nil, so that 0 is an ordinary value. */
  readonly isZeroValue?: boolean;
}

/**
 * Binds a history to the given model, or to one inferred from its shape.
 *
 * @throws UserError GONG-E104 (malformed operation), GONG-E106 (no model) or GONG-E109 (model bug)
 */
export function bindModel(
  name: string,
  recorded: LoadedHistory,
  choice: ModelBindingOptions,
): HistoryWithModel {
  const drained = expandDrainsToDequeues(recorded, choice.model);
  if (drained?.type === 'malformed') {
    const where = formatLocation(name, recorded, drained.position);
    throw malformedOperationError(where, drained.message, 'queue');
  }
  const read = drained?.history ?? recorded;
  const isGuessed = choice.model === undefined;
  let model = choice.model ?? guessModel(name, read, choice.firstStates);
  const remarks = [...read.remarks];
  if (isGuessed && model.name === 'multi-register' && choice.isZeroValue === true) {
    model = strictMultiRegister;
  } else if (isGuessed && model.name === 'queue' && drained !== undefined) {
    // Jepsen drains a queue for its total-queue checker, which expects no order.
    model = defined(MODELS.get('unordered-queue'), 'the model unordered-queue is missing');
    remarks.push(
      'a queue history with drains is checked without ordering; to check FIFO order, pass --model queue',
    );
  } else if (model.name === 'queue' && drained !== undefined && drained.overlappedDrains > 0) {
    remarks.push(
      `drains that overlap other operations (${drained.overlappedDrains}) are not checked for the ` +
        'order of their elements',
    );
  }
  try {
    const history = { ...read, columns: adaptColumnsToModel(name, read, model), remarks };
    return { name, history, model, isGuessed, ...(drained && { recorded }) };
  } catch (cause) {
    throw modelFailureToUserError(cause, { name, history: read, model });
  }
}

/** Validates the operations, and assigns their keys and processes as the model requires. */
function adaptColumnsToModel(
  name: string,
  history: LoadedHistory,
  model: Model,
): LoadedHistory['columns'] {
  const malformed = findMalformed(history.columns, model);
  if (malformed !== undefined) {
    const where = formatLocation(name, history, malformed.line - 1);
    throw malformedOperationError(where, malformed.message, model.name);
  }
  if (model.structure === 'list' && history.shape?.setReadLine !== undefined)
    throw malformedOperationError(
      `${name}:${history.shape.setReadLine}`,
      SET_READ_MESSAGE,
      model.name,
    );
  if (model.structure === 'reentrant-mutex') return withProcessPerSession(history.columns);
  const nameObject = createObjectNamer(model);
  return nameObject === undefined ? history.columns : withKeys(history.columns, nameObject);
}

/** Converts a custom model's failure, but no other error, into one that names the operation. */
export function modelFailureToUserError(
  cause: unknown,
  { name, history, model }: Pick<HistoryWithModel, 'name' | 'history' | 'model'>,
): unknown {
  if (!(cause instanceof ModelFault)) return cause;
  const where =
    cause.operation === undefined ? name : formatLocation(name, history, cause.operation);
  const why = withErrorLocation(cause.message, cause.cause, model.name);
  return customModelFailureError({
    where,
    hasOperation: cause.operation !== undefined,
    model: model.name,
    why,
    cause,
  });
}

export function createLineMapper({ lines }: LoadedHistory): EventIndexToLine {
  return lines === undefined ? oneEventPerLine : (index) => lines[index] ?? oneEventPerLine(index);
}

export function formatLocation(name: string, history: LoadedHistory, index: number): string {
  return `${history.fileOf?.(index) ?? name}:${createLineMapper(history)(index)}`;
}

function malformedOperationError(where: string, message: string, model: string): UserError {
  return usageError({
    code: 'GONG-E104',
    what: `${where}: ${message}`,
    why: `the operation is not valid for the model ${model}`,
    fix: `correct the operation, or choose another model with --model (${[...MODELS.keys()].join(', ')}); if an argument is in a field of its own, --mapping can name it as input, expected or newValue`,
  });
}

export function resolveModel(model: string | Model): Model {
  return typeof model === 'string' ? findModel(model) : model;
}

/** Maps Maelstrom and Knossos workload names to Gong's models. */
const MODEL_NAME_ALIASES: ReadonlyMap<string, string> = new Map([
  ['linkv', 'cas-register'],
  ['linearizableregister', 'cas-register'],
  ['fifoqueue', 'queue'],
  ['totalqueue', 'unordered-queue'],
]);

/** Looks up a model, ignoring case and separators. Throws GONG-E105 if the name is unknown. */
export function findModel(name: string): Model {
  const plain = normalizeName(MODEL_NAME_ALIASES.get(normalizeName(name)) ?? name);
  const model = MODELS.values().find((its) => normalizeName(its.name) === plain);
  if (model !== undefined) return model;
  const level = parseLevel(name);
  throw usageError({
    code: 'GONG-E105',
    what: `unknown model "${name}"`,
    why: `known models: ${[...MODELS.keys()].join(', ')}; for transactions list-append, rw-register; after a wait eventual-set, eventual-counter, kafka; for object stores listing`,
    fix:
      level === undefined
        ? 'pass one of the known models with --model'
        : `pass --isolation ${level}`,
  });
}

/**
 * Infers the model from the functions in the history. Failed operations had no effect but still
 * reveal the object's functions, so they are included if some model supports them all.
 */
export function guessModel(
  path: string,
  { columns, fields }: Pick<LoadedHistory, 'columns' | 'fields'>,
  states?: InitialStates,
): Model {
  const functions = new Set(columns.functions);
  const { refused } = columns;
  const attempted = functions.union(new Set(refused?.functions));
  const all = function* (): Generator<Operation> {
    yield* unlikeOperations(columns);
    if (refused !== undefined) yield* unlikeOperations(refused);
  };
  const model =
    inferModel(attempted, all(), (model) => acceptsInitialStates(model, states)) ??
    inferModel(attempted, all()) ??
    (functions.size === 0
      ? MODELS.get('register')
      : inferModel(functions, unlikeOperations(columns)));
  if (model !== undefined) return model;
  const models = [...MODELS.values()];
  const found = [...functions].join(', ');
  const foreign = [...functions].filter((f) => !models.some((each) => each.functions.includes(f)));
  const isForeign = foreign.length > 0;
  throw usageError({
    code: 'GONG-E106',
    what: `${path}: no model supports ${isForeign ? foreign.join(', ') : `all of ${found}`}`,
    why:
      `functions found: ${found}; ` +
      models.map((each) => `${each.name} supports ${each.functions.join(', ')}`).join('; '),
    fix:
      (attempted.has('broadcast') ? "for Maelstrom's broadcast, pass --model broadcast; " : '') +
      (attempted.has('poll') ? 'for a history of the workload kafka, pass --model kafka; ' : '') +
      `to rename the functions to those of one model, pass --mapping FILE with ${suggestRenaming([...attempted])}; ` +
      (isForeign
        ? `other kinds of object need a custom model${suggestSkipping(findFunctionField(fields), foreign[0])}`
        : 'check different kinds of object separately'),
  });
}

function findFunctionField(fields: LoadedHistory['fields']): string {
  return Object.entries(fields?.used ?? {}).find(([, ours]) => ours === 'f')?.[0] ?? 'f';
}

/**
 * Returns the renaming under which a history with `set` or `del` has only functions of `kv`.
 *
 * @param model - undefined if it has yet to be inferred
 */
export function findKeyValueAliases(
  functions: readonly string[],
  model: Model | undefined,
): Readonly<Record<string, string>> | undefined {
  const kv = defined(MODELS.get('kv'), 'the model kv is missing');
  const others = functions.filter((f) => !kv.functions.includes(f));
  const aliases = others.flatMap((f) => {
    const ours = KV_FUNCTION_BY_COMMAND.get(f.toLowerCase());
    return ours === undefined ? [] : [[f, ours] as const];
  });
  const applies = (model ?? kv) === kv && others.length > 0 && aliases.length === others.length;
  return applies ? Object.fromEntries(aliases) : undefined;
}

/** Common names for the functions of the model `kv`. */
const KV_FUNCTION_BY_NAME: ReadonlyMap<string, string> = new Map(
  Object.entries({
    read: 'get',
    r: 'get',
    write: 'put',
    w: 'put',
    remove: 'delete',
  }).concat([...KV_FUNCTION_BY_COMMAND]),
);

function suggestRenaming(functions: readonly string[]): string {
  const renamed = functions.flatMap((f) => {
    const ours = KV_FUNCTION_BY_NAME.get(f.toLowerCase());
    return ours === undefined ? [] : [[f, ours] as const];
  });
  const isKeyValue = renamed.some(([, ours]) => ours !== 'get');
  return JSON.stringify({ functions: isKeyValue ? Object.fromEntries(renamed) : { NAME: 'put' } });
}

/** Returns the error for a custom model that throws, hangs or returns an invalid result. */
export function customModelFailureError(parts: {
  /** The location of the operation that the model failed on, as `file:line`. */
  readonly where: string;
  readonly hasOperation: boolean;
  readonly model: string;
  readonly why: string;
  readonly cause?: unknown;
}): UserError {
  return usageError({
    code: 'GONG-E109',
    what: `${parts.where}: the model ${parts.model} failed${parts.hasOperation ? ' on this operation' : ''}`,
    why: parts.why,
    fix: 'fix the model; checkModel (see checker/README.md) finds similar bugs',
    cause: parts.cause,
  });
}

/** A history in which each drain has been expanded into single dequeues. */
interface HistoryWithExpandedDrains {
  readonly type: 'drained';
  readonly history: LoadedHistory;
  /** The number of drains that overlapped other operations on the same queue. */
  readonly overlappedDrains: number;
}

/**
 * Expands each drain into dequeues. Returns undefined if there are no drains or `model` is not a
 * queue; `model` is undefined if it has yet to be inferred.
 */
function expandDrainsToDequeues(
  history: LoadedHistory,
  model: Model | undefined,
): HistoryWithExpandedDrains | MalformedDrain | undefined {
  const isQueue = model?.structure === 'queue' || model?.structure === 'bag';
  if (model !== undefined && !isQueue) return undefined;
  const apart = withoutDrains(history.columns, history.events);
  if (apart?.type !== 'undrained') return apart;
  const { startOf, columns, crowded: overlappedDrains } = apart;
  const lines = history.lines ?? Int32Array.from({ length: history.events }, (_, at) => at + 1);
  const moved = (event: HistoryEvent): HistoryEvent => ({
    ...event,
    index: startOf[event.index] as number,
  });
  const nemesis = history.nemesis.map(moved);
  const its = { ...history, columns, nemesis, lines: spread(lines, startOf) };
  return { type: 'drained', history: its, overlappedDrains };
}
