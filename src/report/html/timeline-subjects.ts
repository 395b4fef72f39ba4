import { plural } from '../../lib/text.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import { labelOperation } from '../../results/operation-text.ts';
import type {
  CounterexampleOperation,
  NonLinearizableKeyReport,
  ReportedOperation,
} from '../../results/verdict.ts';
import type { TimelineOperation } from '../browser/data.ts';
import type { RunResults } from '../record.ts';
import { formatKeyLabel } from '../text/run-details.ts';
import { truncateAndSanitize } from './texts.ts';
import type { TimelineSubject } from './violation-context.ts';

/** The maximum number of failed keys on the page. `verdict.json` may list more. */
export const SHOWN_KEYS_MAX = 50;
/** The maximum number of counterexample operations. A longer counterexample loses its start. */
const COUNTEREXAMPLE_OPS_MAX = 200;
const LAST_LINEARIZED_OPS_MAX = 20;

/** Lists the example of each diagnosis, and then the counterexample of each failed key. */
export function listTimelineSubjects({
  outcome,
  verdict,
}: Pick<RunResults, 'outcome' | 'verdict'>): readonly TimelineSubject[] {
  return [
    ...(outcome?.diagnoses ?? []).map(toDiagnosisSubject),
    ...(verdict?.failures ?? []).slice(0, SHOWN_KEYS_MAX).map(toKeySubject),
  ];
}

function toDiagnosisSubject({
  title,
  key,
  explanation,
  operations,
  line,
}: Diagnosis): TimelineSubject {
  return {
    key,
    label: title,
    explanation: truncateAndSanitize(explanation, 1_000),
    notes: [],
    order: [],
    culprit: line ?? 0,
    named: new Map(
      operations.map((one) => [
        one.line - 1,
        { text: truncateAndSanitize(labelOperation(one, key)), isProof: true },
      ]),
    ),
    synthetic: [],
  };
}

function toKeySubject(failure: NonLinearizableKeyReport): TimelineSubject {
  const { key, couldNotPlace, stuck, counterexample } = failure;
  const parts = (counterexample?.operations ?? []).slice(-COUNTEREXAMPLE_OPS_MAX);
  const placed = stuck.lastPlaced.slice(-LAST_LINEARIZED_OPS_MAX);
  const entry = (one: ReportedOperation, role: Partial<TimelineOperation> = {}) =>
    [one.id, { text: truncateAndSanitize(labelOperation(one, key)), ...role }] as const;
  return {
    key,
    label: truncateAndSanitize(formatKeyLabel(key)),
    explanation: truncateAndSanitize(failure.sentence, 1_000),
    notes: listViolationNotes(failure),
    order: placed.map(({ line }) => line),
    culprit: couldNotPlace.line,
    named: new Map([
      ...placed.map((one) => entry(one)),
      ...parts
        .filter(({ isOwn }) => !isOwn)
        .map((one) => entry(one, { isProof: !one.isWeak, isWeak: one.isWeak })),
      entry(couldNotPlace, { isProof: true }),
    ]),
    synthetic: parts.filter(({ isOwn }) => isOwn).map(toSyntheticOperation),
  };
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
}: NonLinearizableKeyReport): readonly string[] {
  const notes: string[] = [];
  const proof = (counterexample?.operations ?? []).filter(({ isWeak }) => !isWeak).length;
  if (counterexample !== null && counterexample.before !== null) {
    notes.push(`The earlier history left ${counterexample.before}.`);
  }
  if (proof > 1) {
    const minimal = counterexample?.isMinimal === true;
    notes.push(
      `${minimal ? 'Minimal counterexample' : 'Counterexample'}: ${proof} operations that ` +
        'cannot be linearized, regardless of all others.',
    );
  }
  const rejected = stuck.rejection === null ? '' : `: ${stuck.rejection}`;
  const after =
    stuck.placed === 0
      ? ''
      : ` after a valid linearization of ${plural(stuck.placed, 'operation')}`;
  notes.push(`Cannot be linearized${after}: ${couldNotPlace.description}${rejected}.`);
  if (stuck.note !== null) notes.push(stuck.note);
  return notes.map((note) => truncateAndSanitize(note, 1_000));
}
