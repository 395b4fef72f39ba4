import { describeShortageLines } from '../text/write-shortage.ts';
import { plural } from '../../lib/text.ts';
import {
  invokeTimestampOf,
  returnTimestampOf,
  formatTimestamps,
  buildTimeline,
} from './timeline.ts';
import { formatExplanationRows, listExplanationRows } from '../text/explanation.ts';
import { describeActiveFault } from '../text/faults.ts';
import { describeOperation, formatProcess } from '../../results/operation-text.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { listStartStates } from '../../results/start-states.ts';
import { codeBlock, escapeMarkdown, markdownTable } from '../markdown.ts';
import { timelineSvg } from './timeline-svg.ts';
import { timelineText } from '../text/timeline.ts';
import type {
  JudgeVerdict,
  ReportedCounterexample,
  NonLinearizableKeyReport,
  ReportedOperation,
  CounterexampleOperation,
} from '../../results/verdict.ts';

const SHOWN_OPERATIONS_MAX = 24;
const LAST_LINEARIZED_OPS_MAX = 5;

export interface FailureWithHistoryFiles {
  readonly failure: NonLinearizableKeyReport;
  /** The description and name of each file, which `gong check` can read. */
  readonly histories: readonly { readonly what: string; readonly file: string }[];
}

export interface ExplanationInput {
  readonly verdict: JudgeVerdict;
  readonly failures: readonly FailureWithHistoryFiles[];
  readonly plantedBug?: string | undefined;
  /** The prefix of the image files: `explain` gives `explain-1.svg`. */
  readonly stem: string;
}

export interface ExplanationFile {
  readonly name: string;
  readonly text: string;
}

/**
 * Explains a violation as Markdown with SVG images. For each failed key it shows the explanation,
 * the minimal counterexample as a timeline and a table, the first operation that cannot be
 * linearized, and the active faults. The output is deterministic.
 *
 * @returns the Markdown file, followed by the images
 */
export function renderExplanationFiles(options: ExplanationInput): readonly ExplanationFile[] {
  const { verdict, failures, plantedBug, stem } = options;
  const pictures: ExplanationFile[] = [];
  const lines = ['# Why this history is not linearizable', ''];
  if (plantedBug !== undefined)
    lines.push(`**${escapeMarkdown(describePlantedBug(plantedBug))}.**`, '');
  lines.push(...formatVerdictCounts(verdict));
  for (const failure of failures) {
    const name = `${stem}-${pictures.length + 1}.svg`;
    const picture = renderTimelineImage(failure.failure, plantedBug);
    if (picture !== undefined) pictures.push({ name, text: picture });
    lines.push('', ...renderFailureSection(failure, verdict.model, name));
  }
  const more = verdict.keys.invalid - failures.length;
  if (more > 0) lines.push('', `${plural(more, 'more key')} failed.`);
  return [{ name: `${stem}.md`, text: `${lines.join('\n')}\n` }, ...pictures];
}

function formatVerdictCounts(verdict: JudgeVerdict): readonly string[] {
  const { keys, stale } = verdict;
  const failed = `${keys.invalid} of ${plural(keys.total, 'key')}`;
  const lines = [
    `Model ${escapeMarkdown(verdict.model)}: ${failed} failed; ${verdict.completed} operations ` +
      `completed, ${verdict.crashed} with unknown outcome.`,
  ];
  if (stale.worst !== null) {
    const what = stale.total === 1 ? 'Stale read' : `Stalest of ${stale.total} stale reads`;
    lines.push('', `${what}: ${escapeMarkdown(stale.worst.sentence)}.`);
  }
  return lines;
}

function renderTimelineImage(
  { counterexample, couldNotPlace, key }: NonLinearizableKeyReport,
  plantedBug: string | undefined,
): string | undefined {
  if (!counterexample) return undefined;
  const timeline = buildTimeline(selectDrawnOperations(counterexample), couldNotPlace.id);
  const prefix = key === null ? '' : `key ${key}: `;
  const count = plural(
    counterexample.operations.filter(({ isWeak }) => !isWeak).length,
    'operation',
  );
  const cause = plantedBug === undefined ? '' : ` (planted bug ${plantedBug})`;
  return timelineSvg(timeline, `${prefix}${count} cannot be linearized${cause}`);
}

/** Selects the operations to draw. If there are too many, only those of the proof are kept. */
function selectDrawnOperations({ operations }: ReportedCounterexample) {
  if (operations.length <= SHOWN_OPERATIONS_MAX) return operations;
  return operations.filter(({ isWeak }) => !isWeak).slice(-SHOWN_OPERATIONS_MAX);
}

function renderFailureSection(
  { failure, histories }: FailureWithHistoryFiles,
  model: string,
  picture: string,
): readonly string[] {
  const lines = [
    failure.key === null ? '## Violation' : `## Key ${escapeMarkdown(failure.key)}`,
    '',
    `${escapeMarkdown(failure.sentence)}.`,
  ];
  const shortage = describeShortageLines(failure).map((each) => `- ${each}`);
  if (shortage.length > 0) lines.push('', ...shortage);
  const { counterexample } = failure;
  if (!counterexample) {
    lines.push('', 'No counterexample small enough to show was found within the budget.');
  } else {
    const drawn = selectDrawnOperations(counterexample);
    lines.push('', describeCounterexample(counterexample, drawn.length));
    const timeline = buildTimeline(drawn, failure.couldNotPlace.id);
    lines.push('', `![Timeline](${picture})`, '', ...codeBlock(timelineText(timeline)));
    lines.push('', ...renderOperationTable(drawn, failure.couldNotPlace));
  }
  lines.push('', ...describeFirstNonLinearizable(failure));
  for (const fault of failure.duringFaults) {
    const described = describeActiveFault(fault, failure.instantForm);
    lines.push('', `Active fault: ${escapeMarkdown(described)}.`);
  }
  const commands = histories.map(
    ({ file, what }) => `gong check --model ${model} ${file}   # ${what}`,
  );
  if (commands.length > 0)
    lines.push('', 'To check these histories again:', '', ...codeBlock(commands));
  return lines;
}

/** Explains what a counterexample proves and how to read its timeline. */
function describeCounterexample(counterexample: ReportedCounterexample, drawn: number): string {
  const { isMinimal, start, operations } = counterexample;
  const states = listStartStates(counterexample).join(' or ');
  const weak = operations.filter(({ isWeak }) => isWeak).length;
  const strong = operations.length - weak;
  const crashed = operations.filter(({ outcome }) => outcome === 'info').length;
  const own = operations.some(({ isOwn }) => isOwn);
  const statements = [
    states !== '' && `Every linearization of the earlier history leaves ${escapeMarkdown(states)}.`,
    strong === 1
      ? 'This operation cannot be linearized, regardless of the outcome of all others.'
      : `These ${strong} operations cannot be linearized, regardless of the outcome of all others.`,
    isMinimal &&
      strong > 1 &&
      'The counterexample is minimal: it becomes linearizable if the outcome of any one of them is unknown.',
    !isMinimal && 'The budget ran out before the counterexample was proven minimal.',
    weak > crashed &&
      `${weak - crashed} more operations completed, but the proof does not need their results (white, or in parentheses).`,
    crashed > 0 &&
      `${crashed} more operations with unknown outcome (dashed) may take effect once at any time after ` +
        'the invocation, or never.',
    own && 'The grey operation is synthetic: it summarizes the earlier history.',
    start !== undefined &&
      start.unlisted > 0 &&
      `The proof also allows for ${plural(start.unlisted, 'more operation')}, whose results it does not need.`,
    start !== undefined &&
      'The counterexample is not stored as a history, because it does not start in the initial state.',
    drawn < operations.length &&
      (drawn === strong
        ? 'Only the operations that the proof needs are shown.'
        : `Only the last ${drawn} operations are shown.`),
  ];
  return statements.filter((statement) => statement !== false).join(' ');
}

function renderOperationTable(
  operations: readonly CounterexampleOperation[],
  culprit: ReportedOperation,
): readonly string[] {
  const instants = formatTimestamps(
    operations.flatMap((each) => [
      invokeTimestampOf(each),
      returnTimestampOf(each) ?? invokeTimestampOf(each),
    ]),
  );
  return markdownTable(
    ['operation', '#', 'process', 'node', 'from', 'to', 'line', 'role'],
    operations.map((operation, i) => {
      const { description, isOwn, invokeTime } = operation;
      const end = operation.outcome === 'ok' ? (instants[2 * i + 1] ?? '') : '…';
      return [
        description,
        String(i + 1),
        isOwn ? '' : formatProcess(operation).replace(/^process /, ''),
        isOwn ? '' : formatNodeCell(operation),
        isOwn ? '' : (instants[2 * i] ?? ''),
        isOwn && invokeTime === null ? '' : end,
        isOwn ? '' : String(operation.line),
        describeRoleInProof(operation, culprit),
      ];
    }),
  );
}

function describeRoleInProof(
  { id, outcome, isWeak, isOwn }: CounterexampleOperation,
  culprit: ReportedOperation,
): string {
  if (isOwn) return 'earlier history';
  if (isWeak) return outcome === 'ok' ? 'completed, result not needed' : 'outcome unknown';
  return id === culprit.id ? 'completed, cannot be linearized' : 'completed';
}

function formatNodeCell({ node, servedBy }: ReportedOperation): string {
  if (servedBy === null || servedBy === node) return node ?? '';
  return `${node ?? ''} (served by ${servedBy})`;
}

/** Describes the point at which the history stops being linearizable. */
function describeFirstNonLinearizable(failure: NonLinearizableKeyReport): readonly string[] {
  const { couldNotPlace, stuck, instantForm } = failure;
  const where = stuck.isExact
    ? 'The history is linearizable up to this operation, which cannot be linearized:'
    : 'The history is not linearizable at this operation. The budget ran out, so another ' +
      'operation may be the first to fail:';
  const lines = [where, '', `- ${escapeMarkdown(describeOperation(couldNotPlace, instantForm))}`];
  if (stuck.note !== null) lines.push(`- ${escapeMarkdown(stuck.note)}`);
  const explanation = formatExplanationRows(listExplanationRows(failure));
  if (explanation.length > 0) return [...lines, '', ...codeBlock(explanation)];
  if (stuck.placed > 0) {
    const rejected = stuck.rejection === null ? '' : `: ${escapeMarkdown(stuck.rejection)}`;
    lines.push(`- after a valid linearization of ${plural(stuck.placed, 'operation')}${rejected}`);
  }
  const last = stuck.lastPlaced.slice(-LAST_LINEARIZED_OPS_MAX);
  if (last.length > 0) {
    const items = last.map((each) => `- ${escapeMarkdown(describeOperation(each, instantForm))}`);
    lines.push('', 'That linearization ends with:', '', ...items);
  }
  return lines;
}
