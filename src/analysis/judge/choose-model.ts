import {
  findMalformed,
  inferModel,
  ModelFault,
  MODELS,
  unlikeOperations,
  withKeys,
  type Model,
  type Operation,
} from '../../../checker/linearizability.ts';
import { strictMultiRegister, withProcessPerSession } from '../../../checker/internal.ts';
import { levelCalled, plainName } from '../../../checker/startup.ts';
import type { FirstStates, ReadHistory } from '../histories/read.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import { canBegin } from './beginnings.ts';
import { withDrainsApart } from './drains.ts';
import { ownLine, type LineOf } from './verdict.ts';

/** A history with the model that checks it. All operations are well formed for that model. */
export interface ModelledHistory {
  /** The name of the history in messages. */
  readonly name: string;
  /** Divided by the keys of the model, and with each drain replaced by single dequeues. */
  readonly history: ReadHistory;
  readonly model: Model;
  readonly isGuessed: boolean;
  /** Present if the history had drains: the operations as they were recorded. */
  readonly recorded?: ReadHistory;
}

export interface ModelChoice {
  /** Absent: chosen by the functions and values of the history. */
  readonly model?: Model | undefined;
  readonly firstStates?: FirstStates | undefined;
  /** True if the history shows that an absent register reads as nil, so that 0 is an ordinary value. */
  readonly isZeroValue?: boolean;
}

/**
 * Chooses the model of a history from its shape, unless the caller names one.
 *
 * @throws UserError GONG-E104 for a malformed operation, GONG-E106 if no model fits, GONG-E109
 */
export function withModel(
  name: string,
  recorded: ReadHistory,
  choice: ModelChoice,
): ModelledHistory {
  const drained = withDrainsApart(recorded, choice.model);
  if (drained?.type === 'malformed') {
    const where = placeOf(name, recorded, drained.position);
    throw malformedOperation(where, drained.message, 'of a queue');
  }
  const read = drained?.history ?? recorded;
  const isGuessed = choice.model === undefined;
  let model = choice.model ?? guessModel(name, read, choice.firstStates);
  const remarks = [...read.remarks];
  if (isGuessed && model.name === 'multi-register' && choice.isZeroValue === true) {
    model = strictMultiRegister;
  } else if (isGuessed && model.name === 'queue' && drained !== undefined) {
    // Jepsen drains a queue for its total-queue checker, which expects no order.
    model = defined(MODELS.get('unordered-queue'), 'a built-in model');
    remarks.push('a queue that is drained is checked without order; for FIFO order: --model queue');
  } else if (model.name === 'queue' && drained !== undefined && drained.crowded > 0) {
    remarks.push(
      `other operations overlap a drain (${drained.crowded}): the order within such a drain is not checked`,
    );
  }
  const columns = withFaults(name, read, model, () => {
    const malformed = findMalformed(read.columns, model);
    if (malformed !== undefined) {
      throw malformedOperation(
        placeOf(name, read, malformed.line - 1),
        malformed.message,
        model.name,
      );
    }
    if (model.structure === 'reentrant-mutex') return withProcessPerSession(read.columns);
    if (model.keyOf === undefined) return read.columns;
    return withKeys(read.columns, (operation) => model.keyOf?.(operation) ?? '');
  });
  const history = { ...read, columns, remarks };
  return { name, history, model, isGuessed, ...(drained && { recorded }) };
}

function withFaults<T>(name: string, history: ReadHistory, model: Model, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw blamed(cause, { name, history, model });
  }
}

/** Turns the failure of a custom model into an error that names the operation. Other errors stay. */
export function blamed(
  cause: unknown,
  { name, history, model }: Pick<ModelledHistory, 'name' | 'history' | 'model'>,
): unknown {
  if (!(cause instanceof ModelFault)) return cause;
  const where = cause.operation === undefined ? name : placeOf(name, history, cause.operation);
  return modelFault({ where, model: model.name, why: cause.message, cause });
}

export function lineOf({ lines }: ReadHistory): LineOf {
  return lines === undefined ? ownLine : (index) => lines[index] ?? ownLine(index);
}

function placeOf(name: string, history: ReadHistory, index: number): string {
  return `${history.fileOf?.(index) ?? name}:${lineOf(history)(index)}`;
}

function malformedOperation(where: string, message: string, model: string): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E104',
    what: `${where}: ${message}`,
    why: `the model ${model} cannot judge that operation`,
    fix: `correct it, or choose another model with --model (${[...MODELS.keys()].join(', ')})`,
  });
}

/** @throws UserError GONG-E105 */
export function modelOf(model: string | Model): Model {
  return typeof model === 'string' ? modelNamed(model) : model;
}

/** Maelstrom's and Knossos's names of workloads that a model checks. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['linkv', 'cas-register'],
  ['linearizableregister', 'cas-register'],
  ['fifoqueue', 'queue'],
  ['totalqueue', 'unordered-queue'],
]);

/**
 * @param name - in any letter case, with any separators
 * @throws UserError `GONG-E105` when there is no such model; it names all that there are
 */
export function modelNamed(name: string): Model {
  const plain = plainName(ALIASES.get(plainName(name)) ?? name);
  const model = MODELS.values().find((its) => plainName(its.name) === plain);
  if (model !== undefined) return model;
  const level = levelCalled(name);
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E105',
    what: `there is no model "${name}"`,
    why: `known models: ${[...MODELS.keys()].join(', ')}; for transactions list-append, rw-register`,
    fix: level === undefined ? 'pass one of them with --model' : `pass --isolation ${level}`,
  });
}

/**
 * Guesses the model from the functions in the history. Failed operations did not happen, but they
 * show which functions the object has, so they count as long as some model has them all.
 */
export function guessModel(
  path: string,
  { columns }: Pick<ReadHistory, 'columns'>,
  states?: FirstStates,
): Model {
  const functions = new Set(columns.functions);
  const { refused } = columns;
  const asked = functions.union(new Set(refused?.functions));
  const all = function* (): Generator<Operation> {
    yield* unlikeOperations(columns);
    if (refused !== undefined) yield* unlikeOperations(refused);
  };
  const model =
    inferModel(asked, all(), (model) => canBegin(model, states)) ??
    inferModel(asked, all()) ??
    (functions.size === 0
      ? MODELS.get('register')
      : inferModel(functions, unlikeOperations(columns)));
  if (model !== undefined) return model;
  const models = [...MODELS.values()];
  const found = [...functions].join(', ');
  const foreign = [...functions].filter((f) => !models.some((each) => each.functions.includes(f)));
  const isForeign = foreign.length > 0;
  throw new UserError({
    kind: 'usage',
    code: 'GONG-E106',
    what: `${path}: no model knows ${isForeign ? foreign.join(', ') : `all of ${found}`}`,
    why:
      `functions found: ${found}; ` +
      models.map((each) => `${each.name} knows ${each.functions.join(', ')}`).join('; '),
    fix: isForeign
      ? 'write them as functions of one model that do the same; another kind of object has no model'
      : 'write all of them as functions of one model, or judge each kind of object by itself',
  });
}

/**
 * The error for a model of the user's own that throws, loops or answers nonsense. It is not a
 * verdict.
 */
export function modelFault(parts: {
  /** The operation that the model was asked about, as `file:line`. */
  readonly where: string;
  readonly model: string;
  readonly why: string;
  readonly cause?: unknown;
}): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E109',
    what: `${parts.where}: the model ${parts.model} cannot judge that operation`,
    why: parts.why,
    fix: 'correct the model; checkModel (in checker/README.md) finds more of this kind',
    cause: parts.cause,
  });
}
