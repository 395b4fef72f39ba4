import {
  columnsOf,
  groupByKey,
  pair,
  withoutDrains,
  type Columns,
  type HistoryEvent,
  type Model,
  type Operation,
} from '../../../checker/index.ts';
import { applyInitialStates } from './initial-states.ts';
import { decideAllKeys } from './decide-all.ts';
import { collectEvents, type EventStream, streamHistoryEvents } from '../histories/events.ts';
import { DEFAULT_TIME_BUDGET_NS, MEMORY_BYTES_MAX, monotonicNs } from './analysis-budget.ts';
import { guessModel } from './choose-model.ts';
import { readHistory, type LoadedHistory, type HistoryReadSettings } from '../histories/read.ts';
import { STDIN_PATH } from '../histories/source.ts';

/**
 * Like `streamHistoryEvents`, but prepends operations that establish the initial states, so that a
 * checker that assumes empty objects reaches the same verdict. The model is inferred. For an
 * unknown initial state, one candidate is written: one that makes the object linearizable, if any.
 *
 * @throws UserError like `streamHistoryEvents` and `applyInitialStates`; GONG-E106 if no model fits
 */
export async function* streamEventsWithInitialStates(
  path: string,
  reading: HistoryReadSettings,
): EventStream {
  // Standard input can be read only once, so its events are buffered.
  const held =
    path === STDIN_PATH ? await collectEvents(streamHistoryEvents(path, reading)) : undefined;
  const history =
    held === undefined ? await readHistory(path, { reading }) : pairEvents(held.events);
  const { first, remarks } = await makeInitialEvents(path, history, reading);
  yield first;
  const later = (events: readonly HistoryEvent[]): readonly HistoryEvent[] =>
    events.map((event) => ({ ...event, index: event.index + first.length }));
  if (held !== undefined) {
    yield later(held.events);
    return { remarks: [...held.remarks, ...remarks] };
  }
  const events = streamHistoryEvents(path, reading);
  for (;;) {
    const step = await events.next();
    if (step.done === true) return { remarks: [...step.value.remarks, ...remarks] };
    yield later(step.value);
  }
}

function pairEvents(events: readonly HistoryEvent[]): Pick<LoadedHistory, 'columns' | 'events'> {
  const result = pair(events);
  // Pairing cannot fail here, because the reader has already validated the events.
  const { operations, refused } = result.ok ? result.history : { operations: [], refused: [] };
  return { columns: columnsOf(operations, refused), events: events.length };
}

async function makeInitialEvents(
  path: string,
  history: Pick<LoadedHistory, 'columns' | 'events'>,
  { firstStates }: HistoryReadSettings,
): Promise<{ readonly first: readonly HistoryEvent[]; readonly remarks: readonly string[] }> {
  // Drains are expanded into dequeues so that the model is inferred as a queue.
  const apart = withoutDrains(history.columns, history.events);
  const columns = apart?.type === 'undrained' ? apart.columns : history.columns;
  if (columns.size === 0) return { first: [], remarks: [] };
  const model = guessModel(path, { columns }, firstStates);
  const initialized = applyInitialStates(groupByKey(columns), model, firstStates);
  const { parts, objects } = initialized;
  const remarks = [
    ...initialized.remarks,
    ...makeInferredModelNote(path, initialized.grouped.columns, model),
  ];
  let chosen = parts;
  if (parts.length > objects) {
    const deadlineNs = monotonicNs() + DEFAULT_TIME_BUDGET_NS;
    const limits = { now: monotonicNs, deadlineNs, memoryBytesMax: MEMORY_BYTES_MAX };
    const decided = initialized.chooseResults(await decideAllKeys(parts, model, limits));
    chosen = decided.map(({ part }) => part);
    const open = decided.filter(({ proved }) => proved.verdict.valid === 'unknown');
    if (open.length > 0) {
      remarks.push(
        'could not determine the initial state of ' +
          `${open[0]?.part.key ?? 'the object'}${open.length > 1 ? ` and ${open.length - 1} more keys` : ''}; ` +
          'one possible initial state is written',
      );
    }
  }
  const time = chosen[0]?.firstTime ?? 0;
  const first = chosen.flatMap((part) => {
    const table = part.table();
    const before: Operation[] = [];
    for (let row = 0; row < table.size && table.id(row) < 0; row++) {
      before.push(table.operation(row));
    }
    return toEvents(before, time);
  });
  return { first: first.map((event, index) => ({ ...event, index })), remarks };
}

/**
 * Returns a note that names the model if it was inferred from the initial states. A reader of the
 * converted history sees only the functions and could infer another model.
 */
function makeInferredModelNote(path: string, columns: Columns, model: Model): readonly string[] {
  const inferred = guessModel(path, { columns });
  const areCounters = [inferred, model].every(({ functions }) => functions.includes('incr'));
  if (inferred.name === model.name || areCounters) return [];
  return [
    `the initial state belongs to the model ${model.name}; check the output with --model ${model.name}`,
  ];
}

function toEvents(operations: readonly Operation[], time: number): readonly HistoryEvent[] {
  return operations
    .flatMap((operation): HistoryEvent[] => {
      const { process, f, key, input, output, invoke, return: end } = operation;
      const common = { time, process, f, ...(key === undefined ? {} : { key }) };
      return [
        { ...common, index: invoke, type: 'invoke', value: input },
        { ...common, index: end, type: 'ok', value: output },
      ];
    })
    .toSorted((a, b) => a.index - b.index);
}
