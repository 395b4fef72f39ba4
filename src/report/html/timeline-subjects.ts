import { plural } from '../../lib/text.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import { labelOperation } from '../../results/operation-text.ts';
import { listStartStates } from '../../results/start-states.ts';
import type {
  CounterexampleOperation,
  KeyOrder,
  NonLinearizableKeyReport,
  ReportedOperation,
  ReportedTrace,
} from '../../results/verdict.ts';
import type { TimelineOperation, TimelineState, TimelineStep } from '../browser/data.ts';
import type { RunResults } from '../record.ts';
import { listExplanationRows } from '../text/explanation.ts';
import { formatKeyLabel } from '../text/run-details.ts';
import { truncateAndSanitize } from './texts.ts';
import type { TimelineSubject } from './violation-context.ts';

/** The maximum number of failed keys on the page. `verdict.json` may list more. */
export const SHOWN_KEYS_MAX = 50;
/** The maximum number of counterexample operations. A longer counterexample loses its start. */
const COUNTEREXAMPLE_OPS_MAX = 200;
const LAST_LINEARIZED_OPS_MAX = 20;

type NamedOperations = TimelineSubject['named'];

/**
 * Lists the example of each diagnosis, and then each failed key. The longest legal order of a key is
 * drawn only once: with a diagnosis if that has the same culprit.
 */
export function listTimelineSubjects({
  outcome,
  verdict,
}: Pick<RunResults, 'outcome' | 'verdict'>): readonly TimelineSubject[] {
  const diagnoses = outcome?.diagnoses ?? [];
  const failures = verdict?.failures ?? [];
  const isExample = (one: Diagnosis, { key, couldNotPlace }: NonLinearizableKeyReport): boolean =>
    one.key === key && one.line === couldNotPlace.line;
  const ofDiagnoses = diagnoses.map((diagnosis, i) => {
    const failure = failures.find(({ key }) => key === diagnosis.key);
    const own = toDiagnosisSubject(diagnosis, i === 0);
    if (failure === undefined) return own;
    if (!isExample(diagnosis, failure)) return addEarlierOrder(own, failure);
    const whole = toKeySubject(failure);
    const named = mergeNamed(whole.named, own.named);
    // The summary of the first diagnosis stands above the timeline, and may be the clue.
    const clue = whole.rows.find(
      ({ label, text }) => i === 0 && label === 'clue' && diagnosis.summary.includes(text),
    );
    const rows = whole.rows.filter((row) => row !== clue);
    return { ...whole, label: own.label, explanation: clue ? null : own.explanation, rows, named };
  });
  const others = failures
    .slice(0, SHOWN_KEYS_MAX)
    .filter((failure) => !diagnoses.some((one) => isExample(one, failure)));
  return [...ofDiagnoses, ...others.map(toKeySubject)];
}

/** @param isLeading - whether the summary of the diagnosis stands above the timeline */
function toDiagnosisSubject(diagnosis: Diagnosis, isLeading: boolean): TimelineSubject {
  const { title, key, summary, explanation, operations, line } = diagnosis;
  const isStated = isLeading && summary.includes(explanation);
  return {
    key,
    label: title,
    explanation: isStated ? null : truncateAndSanitize(explanation, 1_000),
    rows: [],
    notes: [],
    states: [],
    named: new Map(
      operations.map((one) => {
        const text = truncateAndSanitize(labelOperation(one, key));
        return [
          one.line - 1,
          { text, isProof: true, ...(one.line === line && { isCulprit: true }) },
        ];
      }),
    ),
    synthetic: [],
  };
}

/** The example of a diagnosis may be a later violation than the one at which the order of its key ends. */
function addEarlierOrder(own: TimelineSubject, failure: NonLinearizableKeyReport): TimelineSubject {
  const { states, named } = traceOrder(failure);
  if (!own.named.keys().some((id) => named.has(id))) return own;
  return { ...own, states, named: mergeNamed(named, own.named) };
}

export function toKeySubject(failure: NonLinearizableKeyReport): TimelineSubject {
  const { key, couldNotPlace, counterexample } = failure;
  const parts = (counterexample?.operations ?? []).slice(-COUNTEREXAMPLE_OPS_MAX);
  const rows = listExplanationRows(failure);
  const { states, named } = traceOrder(failure);
  const entry = (one: ReportedOperation, role: Partial<TimelineOperation>) =>
    [one.id, { text: truncateAndSanitize(labelOperation(one, key)), ...role }] as const;
  const clean = (text: string): string => truncateAndSanitize(text, 1_000);
  return {
    key,
    label: truncateAndSanitize(formatKeyLabel(key)),
    explanation: clean(failure.sentence),
    rows: rows.map(({ label, operation, text, note }) => ({
      label,
      ...(operation && { begin: operation.id }),
      text: clean(text),
      ...(note !== undefined && { note: clean(note) }),
    })),
    notes: listViolationNotes(failure),
    states,
    named: mergeNamed(
      named,
      (failure.explanation?.changes ?? []).map(({ operation }) =>
        entry(operation, { isExplained: true }),
      ),
      parts
        .filter(({ isOwn }) => !isOwn)
        .map((one) => entry(one, { isProof: !one.isWeak, isWeak: one.isWeak })),
      [entry(couldNotPlace, { isProof: true, isWeak: false, isCulprit: true })],
    ),
    // Real operations and their states say more than those that summarize the earlier history.
    synthetic:
      states.length > 0 ? [] : parts.filter(({ isOwn }) => isOwn).map(toSyntheticOperation),
  };
}

function mergeNamed(
  ...all: readonly Iterable<readonly [number, Partial<TimelineOperation>]>[]
): NamedOperations {
  const merged = new Map<number, Partial<TimelineOperation>>();
  for (const some of all)
    for (const [id, fields] of some) merged.set(id, { ...merged.get(id), ...fields });
  return merged;
}

export function toOrderSubject({ key, valid, length, trace }: KeyOrder): TimelineSubject {
  const drawn = trace.order.length;
  const part = drawn < length ? `; the timeline shows its last ${drawn}` : '';
  const order = `legal order of ${plural(length, 'operation')}${part}.`;
  return {
    key,
    label: truncateAndSanitize(formatKeyLabel(key)),
    explanation:
      valid === true ? `Linearizable, with a ${order}` : `Not decided. The search found a ${order}`,
    rows: [],
    notes: [],
    ...numberTrace(trace),
    synthetic: [],
  };
}

/** Numbers the end of the longest legal order, and adds the states if the result has them. */
function traceOrder({
  key,
  stuck,
  trace,
}: NonLinearizableKeyReport): Pick<TimelineSubject, 'states' | 'named'> {
  if (trace !== undefined) return numberTrace(trace);
  const named = new Map<number, Partial<TimelineOperation>>();
  const placed = stuck.lastPlaced.filter(({ id }) => id >= 0).slice(-LAST_LINEARIZED_OPS_MAX);
  for (const [i, one] of placed.entries())
    named.set(one.id, { text: truncateAndSanitize(labelOperation(one, key)), place: i + 1 });
  return { states: [], named };
}

function numberTrace(trace: ReportedTrace): Pick<TimelineSubject, 'states' | 'named'> {
  const named = new Map<number, Partial<TimelineOperation>>();
  const states: TimelineState[] = [];
  const addState = ({ text, change }: TimelineState): number =>
    states.push({
      text: truncateAndSanitize(text),
      ...(change !== undefined && { change: truncateAndSanitize(change) }),
    }) - 1;
  let before = addState(trace.start);
  for (const { operation, after, isResultIgnored } of trace.order) {
    const step = { before, ...(isResultIgnored && { isResultIgnored }) };
    if (after !== null) before = addState(after);
    // An operation that stands for the initial state is not in the history.
    if (operation.id < 0) continue;
    named.set(operation.id, {
      text: truncateAndSanitize(operation.label),
      place: named.size + 1,
      step: after === null ? step : { ...step, after: before },
    });
  }
  for (const [i, { operation, after, rejection }] of trace.next.entries()) {
    // The order may need the effect of the operation that ends it, which is then tried in its place.
    const placed = named.get(operation.id);
    const step: TimelineStep = {
      before,
      ...placed?.step,
      ...(i === 0 && { endsOrder: true }),
      ...(after !== null && { after: addState(after) }),
      ...(rejection !== null && { rejection: truncateAndSanitize(rejection) }),
    };
    named.set(operation.id, { ...placed, text: truncateAndSanitize(operation.label), step });
  }
  return { states, named };
}

function toSyntheticOperation(part: CounterexampleOperation): TimelineOperation {
  const { id, key, outcome, returnIndex, isWeak } = part;
  return {
    line: -1 - Math.abs(id),
    client: 'before',
    process: null,
    text: truncateAndSanitize(labelOperation(part, key)),
    node: 'synthetic',
    outcome,
    begin: id,
    end: returnIndex,
    beginNs: null,
    endNs: null,
    isProof: !isWeak,
    isWeak,
  };
}

function listViolationNotes({
  counterexample,
  stuck,
  couldNotPlace,
  explanation,
}: NonLinearizableKeyReport): readonly string[] {
  const notes: string[] = [];
  const proof = (counterexample?.operations ?? []).filter(({ isWeak }) => !isWeak).length;
  const needsStart = explanation === undefined || proof > 1;
  const states = needsStart ? listStartStates(counterexample) : [];
  if (states.length > 0) notes.push(`The counterexample starts in state ${states.join(', or ')}.`);
  if (proof > 1) {
    const minimal = counterexample?.isMinimal === true;
    notes.push(
      `${minimal ? 'Minimal counterexample' : 'Counterexample'}: ${proof} operations that ` +
        'cannot be linearized, regardless of all others.',
    );
  }
  const rejected = stuck.rejection === null ? '' : `: ${stuck.rejection}`;
  const after =
    stuck.placed === 0 ? '' : ` after a legal order of ${plural(stuck.placed, 'operation')}`;
  if (explanation === undefined)
    notes.push(`Cannot be linearized${after}: ${couldNotPlace.description}${rejected}.`);
  if (stuck.note !== null) notes.push(stuck.note);
  return notes.map((note) => truncateAndSanitize(note, 1_000));
}
