import { plural } from '../../lib/text.ts';
import type {
  InstantForm,
  Latencies,
  QueueElements,
  SetElements,
  SomeElements,
} from '../../../checker/index.ts';
import { formatDuration, SECOND } from '../../lib/duration.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { assessCircumstances } from '../../results/circumstances.ts';
import { describeOperation, describeStop } from '../../results/operation-text.ts';
import { formatExplanationRows, listExplanationRows } from './explanation.ts';
import { describeActiveFault } from './faults.ts';
import {
  type FaultWindow,
  type JudgeVerdict,
  type NonLinearizableKeyReport,
  type ReportedOperation,
  type UndecidedReason,
  failuresInOrder,
} from '../../results/verdict.ts';
import { listStartStates } from '../../results/start-states.ts';
import { formatCheckTime } from './check-time.ts';
import { formatTable } from './table.ts';
import { describeShortageLines } from './write-shortage.ts';

const EXAMPLE_ELEMENTS_MAX = 4;
const ELEMENT_LENGTH_MAX = 30;
/** The output fits one screen: the evidence for one key, and one line each for this many others. */
const LISTED_KEYS_MAX = 8;
const EXPLANATION_LENGTH_MAX = 100;
const COUNTEREXAMPLE_OPS_MAX = 12;
const STALE_READS_SHOWN_MAX = 3;

/** Draws a counterexample as lines of text, or returns no lines if a drawing would not help. */
export type CounterexampleRenderer = (failure: NonLinearizableKeyReport) => readonly string[];

export interface ExplainOptions {
  readonly draw?: CounterexampleRenderer;
  /** Notes on how the history was read, and hints about flags that would change the verdict. */
  readonly notes?: readonly string[];
  readonly elements?: QueueElements | SetElements | undefined;
}

export function explainKeys(
  verdict: JudgeVerdict,
  headline: string,
  options: ExplainOptions,
): string {
  const { draw, notes = [], elements } = options;
  const lines = [headline, formatCheckSummary(verdict)];
  lines.push(...[...listCounterNotes(verdict), ...notes].map((note) => `  note: ${note}`));
  if (elements !== undefined) lines.push(...summarizeSetOrQueueElements(elements));
  const { total, worst } = verdict.stale;
  const [first, ...others] = failuresInOrder(verdict);
  // If the only stale read is the failing operation, the evidence for its key already covers it.
  const isCovered = total === 1 && worst?.read.id === first?.couldNotPlace.id;
  if (worst !== null && !isCovered) {
    lines.push('', total === 1 ? 'stale read:' : `stalest of ${total} stale reads:`);
    lines.push(
      worst.sentence,
      ...worst.duringFaults.map((fault) =>
        explainActiveFault(fault, worst.read, first?.instantForm),
      ),
    );
  }
  if (first !== undefined) lines.push('', ...explainFailure(first, draw));
  if (others.length > 0) {
    const shownKeys = others.slice(0, LISTED_KEYS_MAX);
    lines.push('', 'other failed keys:', ...formatFailedKeyTable(shownKeys));
    const more = verdict.keys.invalid - 1 - shownKeys.length;
    if (more > 0) lines.push(`  … and ${more} more`);
  }
  const { circumstances } = assessCircumstances(verdict);
  if (circumstances !== undefined) lines.push(`  ${circumstances}`);
  if (verdict.unknown.length > 0) lines.push('', ...explainUndecidedKeys(verdict));
  // Keys and reasons come from the history and may contain line breaks.
  return `${lines.map(escapeToOneLine).join('\n')}\n`;
}

/** Says what the counter that a custom model declares means for the verdict. */
export function listCounterNotes({ counter }: JudgeVerdict): readonly string[] {
  const { keysRelying = 0, problem = null } = counter ?? {};
  const notes = problem === null ? [] : [`the model's counter is declared wrongly: ${problem}`];
  if (keysRelying === 0) return notes;
  const keys = plural(keysRelying, 'key');
  return [...notes, `the verdict on ${keys} relies on the counter that the model declares`];
}

function formatCheckSummary(verdict: JudgeVerdict): string {
  const { keys } = verdict;
  const parts = [
    `model ${verdict.model}`,
    `${plural(verdict.completed, 'operation')} completed, ` +
      `${verdict.crashed} with unknown outcome`,
    `${plural(keys.total, 'key')}: ${keys.valid} valid, ` +
      `${keys.invalid} invalid, ${keys.unknown} unknown`,
    formatCheckTime(verdict),
  ];
  if (verdict.evidenceNs >= SECOND) {
    parts.push(`including ${formatDuration(verdict.evidenceNs)} for the explanation`);
  }
  const engines = Object.entries(verdict.engines);
  if (engines.length > 0) {
    const all = engines.map(([name, count]) => (engines.length > 1 ? `${name} (${count})` : name));
    parts.push(`engine ${all.join(', ')}`);
  }
  const unverified = keys.valid - verdict.witnessesVerified;
  if (unverified > 0) parts.push(`${plural(unverified, 'witness', 'witnesses')} not replayed`);
  if (verdict.torn) parts.push('the last line of the history was truncated');
  return `  ${parts.join(' · ')}`;
}

/** Explains one failed key with its changes, counterexample, stale reads and active faults. */
export function explainFailure(
  failure: NonLinearizableKeyReport,
  draw?: CounterexampleRenderer,
): string[] {
  const { stuck, couldNotPlace, instantForm: form } = failure;
  const drawing = draw?.(failure) ?? [];
  const explanation = formatExplanationRows(listExplanationRows(failure));
  const blocks = [explanation, drawing].filter(({ length }) => length > 0);
  return [
    failure.sentence,
    ...blocks.flatMap((block) => ['', ...block.map((each) => `  ${each}`)]),
    ...(blocks.length === 0 ? [] : ['']),
    ...explainCounterexample(failure),
    ...describeShortageLines(failure).map((each) => `  ${each}`),
    ...explainStuckOperation(failure),
    ...(stuck.note === null ? [] : [`  ${stuck.note}`]),
    ...explainStaleReads(failure),
    ...failure.duringFaults.map((fault) => explainActiveFault(fault, couldNotPlace, form)),
  ];
}

/** States only what the explanation and the counterexample lack. */
function explainStuckOperation(failure: NonLinearizableKeyReport): readonly string[] {
  const { stuck, couldNotPlace, explanation, counterexample, instantForm: form } = failure;
  const isListed = counterexample?.operations.some(({ id }) => id === couldNotPlace.id) === true;
  if (explanation !== undefined && isListed) return [];
  const lines = [`  cannot be linearized: ${describeOperation(couldNotPlace, form)}`];
  if (!stuck.isExact) {
    lines.push('    (the budget ran out, so another operation may be the first to fail)');
  }
  if (stuck.placed > 0 && explanation === undefined) {
    const rejected = stuck.rejection === null ? '' : `: ${stuck.rejection}`;
    const before = plural(stuck.placed, 'operation');
    lines.push(`    after a valid linearization of ${before}${rejected}`);
  }
  return lines;
}

function explainCounterexample(failure: NonLinearizableKeyReport): readonly string[] {
  const { counterexample, couldNotPlace, instantForm: form } = failure;
  if (!counterexample) return [];
  const { isMinimal, start, operations } = counterexample;
  // When there are too many operations, show only those that the proof needs.
  const proof = operations.filter(({ isWeak }) => !isWeak);
  const shownParts = (operations.length > COUNTEREXAMPLE_OPS_MAX ? proof : operations).slice(
    -COUNTEREXAMPLE_OPS_MAX,
  );
  const lines = shownParts.map((part) => {
    if (part.isOwn) return `    ${part.description} [summary of the earlier history]`;
    const text = `    ${describeOperation(part, form)}`;
    if (!part.isWeak) return part.id === couldNotPlace.id ? `${text} [cannot be linearized]` : text;
    return part.outcome === 'ok'
      ? `${text} [result not needed for the proof]`
      : `${text} [may take effect at any later time, or never]`;
  });
  const hidden = operations.length - shownParts.length + (start?.unlisted ?? 0);
  const count = proof.length;
  return [
    ...listStartStates(counterexample).map((state, i) =>
      i === 0 ? `  the counterexample starts in state ${state}` : `    or ${state}`,
    ),
    `  ${isMinimal ? 'Minimal counterexample' : 'Counterexample'} (${plural(count, 'operation')}):`,
    ...lines,
    ...(hidden > 0 ? [`    … and ${hidden} more`] : []),
  ];
}

/** Formats one line per key with the line and the explanation of its violation. */
function formatFailedKeyTable(failures: readonly NonLinearizableKeyReport[]): readonly string[] {
  const rows = failures.map(({ key, sentence, couldNotPlace }) => [
    key ?? '(no key)',
    `line ${couldNotPlace.line}: ${truncateWithEllipsis(sentence, EXPLANATION_LENGTH_MAX)}`,
  ]);
  return formatTable(rows, { indent: '  ' });
}

function explainStaleReads(failure: NonLinearizableKeyReport): readonly string[] {
  if (failure.staleReadsTotal === 0) return [];
  const shownReads = failure.staleReads.slice(0, STALE_READS_SHOWN_MAX).map((stale) => {
    const { staleByNs } = stale;
    const isLate = staleByNs !== null && staleByNs >= 0;
    const late = isLate ? `, ${formatDuration(staleByNs)} late` : '';
    const by = describeOperation(stale.overwrittenBy, failure.instantForm);
    return `    ${describeOperation(stale.read, failure.instantForm)}: overwritten by ${by}${late}`;
  });
  return [`  proven stale reads of this key: ${failure.staleReadsTotal}`, ...shownReads];
}

function explainActiveFault(
  fault: FaultWindow,
  { node, servedBy }: ReportedOperation,
  form: InstantForm | undefined,
): string {
  const text = `  active fault: ${describeActiveFault(fault, form)}`;
  const server = servedBy ?? node;
  if (server === null || !fault.victims.includes(server)) return text;
  return servedBy === null
    ? `${text}; the operation was sent to ${server}`
    : `${text}; ${server} served it`;
}

const UNDECIDED_REASON_LABELS: Readonly<Record<UndecidedReason, string>> = {
  time: 'the time budget ran out',
  memory: 'the memory budget ran out',
  interrupted: 'interrupted',
  engine: 'the selected engine does not support this history',
  clocks: 'not linearizable if the clocks are exact, but clock error could explain the violation',
  counter: "only the model's counter refutes it, and that is declared wrongly",
  'final-reads': 'the final reads are incomplete',
  witness:
    'the linearization that the engine found is invalid when replayed, which is a bug in Gong',
};

const UNDECIDED_KEYS_SHOWN_MAX = 5;

export function explainUndecidedKeys(verdict: JudgeVerdict): readonly string[] {
  const reasons = Map.groupBy(verdict.unknown, ({ reason }) => reason);
  return [...reasons].flatMap(([reason, keys]) => {
    const shownKeys = keys.slice(0, UNDECIDED_KEYS_SHOWN_MAX);
    const names = shownKeys.map(({ key }) => key ?? '(no key)').join(', ');
    const more = keys.length > UNDECIDED_KEYS_SHOWN_MAX ? `, … (${keys.length})` : '';
    const progress = shownKeys.flatMap(
      ({ key, engine, completionsProven, completions, stoppedAt }) =>
        engine === null || ['witness', 'engine', 'clocks', 'counter'].includes(reason)
          ? []
          : [
              `  ${key ?? '(no key)'}: ${engine} proved the first ${completionsProven} of ` +
                `${completions} completions linearizable`,
              ...describeStop(stoppedAt).map((line) => `    ${line}`),
            ],
    );
    return [`not decided (${UNDECIDED_REASON_LABELS[reason]}): ${names}${more}`, ...progress];
  });
}

function truncateWithEllipsis(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text;
}

/** Summarizes what happened to the elements of a queue or set. Empty kinds are omitted. */
export function summarizeSetOrQueueElements(
  elements: QueueElements | SetElements,
): readonly string[] {
  const { attempted, acknowledged } = elements;
  const totals = `elements: ${attempted} attempted, ${acknowledged} acknowledged`;
  if (elements.type === 'queue') {
    const { lost, left, duplicated, recovered, unexpected } = elements;
    const recoveredLabel = 'recovered (enqueue outcome unknown)';
    const groups = { lost, duplicated, unexpected, [recoveredLabel]: recovered };
    return [formatElementCountsLine(totals, { ...groups, 'not dequeued': left })];
  }
  const { stable, stale, lost, neverRead, unexpected, stableLatency, lostLatency } = elements;
  const isLate = stableLatency !== null && stableLatency.maxNs > 0;
  const groups = { lost, unexpected, stale, 'never read': neverRead };
  return [
    formatElementCountsLine(`${totals} · ${stable} stable`, groups),
    ...(isLate
      ? [`  time until an element appeared in all reads: ${formatLatencies(stableLatency)}`]
      : []),
    ...(lostLatency === null ? [] : [`  time until lost: ${formatLatencies(lostLatency)}`]),
  ];
}

function formatElementCountsLine(totals: string, groups: Record<string, SomeElements>): string {
  const nonEmpty = Object.entries(groups).filter(([, { count }]) => count !== 0);
  return `  ${[totals, ...nonEmpty.map((group) => formatElementGroup(...group))].join(' · ')}`;
}

function formatElementGroup(what: string, { count, first }: SomeElements): string {
  const texts = first.slice(0, EXAMPLE_ELEMENTS_MAX).map(({ key, element }) => {
    const short = truncateWithEllipsis(JSON.stringify(element), ELEMENT_LENGTH_MAX);
    return key === null ? short : `${short} of ${key.slice(0, ELEMENT_LENGTH_MAX)}`;
  });
  return `${count} ${what}: ${texts.join(', ')}${count > texts.length ? ', …' : ''}`;
}

function formatLatencies({ medianNs, p99Ns, maxNs }: Latencies): string {
  const [median, most, all] = [medianNs, p99Ns, maxNs].map((ns) => formatDuration(ns));
  return `median ${median}, p99 ${most}, max ${all}`;
}
