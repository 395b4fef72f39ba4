import { beginOf, endOf, instantsText, timelineOf } from './timeline.ts';
import { describeFaultInForce } from '../text/faults.ts';
import { describeOperation, processOf } from '../../results/operation-text.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { fenced, plain, table } from '../markdown.ts';
import { timelineSvg } from './timeline-svg.ts';
import { timelineText } from '../text/timeline.ts';
import type {
  JudgeVerdict,
  ReportedCounterexample,
  ReportedFailure,
  ReportedOperation,
  ReportedPart,
} from '../../results/verdict.ts';

/** Operations that a table holds, and a timeline draws. */
const ROWS_MAX = 24;
const LAST_PLACED_MAX = 5;

/** A failed key, with what was written of it. */
export interface FailureParts {
  readonly failure: ReportedFailure;
  /** Its histories, as `gong check` reads them: what they hold, and under which name. */
  readonly histories: readonly { readonly what: string; readonly file: string }[];
}

export interface ExplainParts {
  readonly verdict: JudgeVerdict;
  readonly failures: readonly FailureParts[];
  /** Of the nodes that answered. */
  readonly plantedBug?: string | undefined;
  /** File names of pictures begin with it: `explain` gives `explain-1.svg`. */
  readonly stem: string;
}

/** A file by its name in the directory of the explanation. */
export interface ExplainFile {
  readonly name: string;
  readonly text: string;
}

/**
 * Explains a violation to people, as Markdown that reads anywhere and pictures that it refers to: of each failed
 * key the sentence, the minimal counterexample as a timeline and as a table, where the history stopped being
 * linearizable, and which faults were in force. The same verdict gives the same bytes.
 *
 * @returns the document first
 */
export function explainDocument(parts: ExplainParts): readonly ExplainFile[] {
  const { verdict, failures, plantedBug, stem } = parts;
  const pictures: ExplainFile[] = [];
  const lines = ['# Why this history is not linearizable', ''];
  if (plantedBug !== undefined) lines.push(`**${plain(describePlantedBug(plantedBug))}.**`, '');
  lines.push(...counts(verdict));
  for (const failure of failures) {
    const name = `${stem}-${pictures.length + 1}.svg`;
    const picture = pictureOf(failure, plantedBug);
    if (picture !== undefined) pictures.push({ name, text: picture });
    lines.push('', ...section(failure, verdict.model, picture === undefined ? undefined : name));
  }
  const more = verdict.keys.invalid - failures.length;
  if (more > 0) lines.push('', `${more} more ${more === 1 ? 'key' : 'keys'} failed.`);
  return [{ name: `${stem}.md`, text: `${lines.join('\n')}\n` }, ...pictures];
}

function counts(verdict: JudgeVerdict): readonly string[] {
  const { keys, stale } = verdict;
  const failed = `${keys.invalid} of ${keys.total} ${keys.total === 1 ? 'key' : 'keys'}`;
  const lines = [
    `Model ${plain(verdict.model)}: ${failed} failed, of ${verdict.completed} operations that completed and ` +
      `${verdict.crashed} with unknown outcome.`,
  ];
  if (stale.worst !== null) {
    const what = stale.total === 1 ? 'The stale read' : `The worst of ${stale.total} stale reads`;
    lines.push('', `${what}: ${plain(stale.worst.sentence)}.`);
  }
  return lines;
}

function pictureOf({ failure }: FailureParts, plantedBug: string | undefined): string | undefined {
  const drawn = drawnOf(failure.counterexample);
  if (drawn === undefined) return undefined;
  const timeline = timelineOf(drawn, failure.couldNotPlace.id);
  const key = failure.key === null ? '' : `key ${failure.key}: `;
  const strong = failure.counterexample?.operations.filter(({ isWeak }) => !isWeak).length;
  const count = strong === 1 ? 'one operation fits' : `${strong} operations fit`;
  const cause = plantedBug === undefined ? '' : ` (planted bug ${plantedBug})`;
  return timelineSvg(timeline, `${key}${count} no order${cause}`);
}

/** The strong ones first of all: these are the proof. */
function drawnOf(
  counterexample: ReportedCounterexample | null | undefined,
): readonly ReportedPart[] | undefined {
  if (counterexample === null || counterexample === undefined) return undefined;
  const { operations } = counterexample;
  if (operations.length <= ROWS_MAX) return operations;
  const strong = operations.filter(({ isWeak }) => !isWeak);
  return strong.slice(-ROWS_MAX);
}

function section(
  { failure, histories }: FailureParts,
  model: string,
  picture: string | undefined,
): readonly string[] {
  const lines = [
    failure.key === null ? '## What happened' : `## Key ${plain(failure.key)}`,
    '',
    `${plain(failure.sentence)}.`,
  ];
  const { counterexample } = failure;
  const drawn = drawnOf(counterexample);
  if (counterexample === null || counterexample === undefined || drawn === undefined) {
    lines.push('', 'No counterexample that is small enough to show was found within the budget.');
  } else {
    lines.push('', ...meaning(counterexample, drawn.length));
    const timeline = timelineOf(drawn, failure.couldNotPlace.id);
    if (picture !== undefined) lines.push('', `![Timeline](${picture})`);
    lines.push('', ...fenced(timelineText(timeline)));
    lines.push('', ...rows(drawn, failure.couldNotPlace));
  }
  lines.push('', ...place(failure));
  for (const fault of failure.duringFaults) {
    lines.push('', `Fault in force: ${plain(describeFaultInForce(fault, failure.instantForm))}.`);
  }
  if (histories.length > 0) {
    lines.push('', 'To be judged again:', '');
    lines.push(
      ...fenced(
        histories.map(({ file, what }) => `gong check --model ${model} ${file}   # ${what}`),
      ),
    );
  }
  return lines;
}

/** What a counterexample claims. */
function meaning(
  { isMinimal, before, operations }: ReportedCounterexample,
  drawn: number,
): readonly string[] {
  const weak = operations.filter(({ isWeak }) => isWeak).length;
  const strong = operations.length - weak;
  const crashed = operations.filter(({ outcome }) => outcome === 'info').length;
  const own = operations.some(({ isOwn }) => isOwn);
  const sentences = [
    before === null
      ? undefined
      : `Whatever the order of all that had happened before, it had left ${plain(before)}.`,
    strong === 1
      ? 'This operation fits into no order, whatever happened to all others.'
      : `No order of these ${strong} operations is legal, whatever happened to all others.`,
    isMinimal && strong > 1
      ? 'It is minimal: were the outcome of any one of them unknown, there would be an order.'
      : undefined,
    isMinimal ? undefined : 'The budget ended before it was known to be minimal.',
    weak > crashed
      ? `The proof does not need the result of ${weak - crashed} more that completed (white, or in parentheses).`
      : undefined,
    crashed > 0
      ? `The outcome of ${crashed} more is unknown (dashed): once, at any time after the invocation, or never.`
      : undefined,
    own
      ? 'What came before (grey) is none of the history: Gong sums up with it what had happened.'
      : undefined,
    drawn < operations.length
      ? drawn === strong
        ? 'Only the operations that the proof needs are shown.'
        : `The last ${drawn} are shown.`
      : undefined,
  ];
  return [sentences.filter((sentence) => sentence !== undefined).join(' ')];
}

function rows(operations: readonly ReportedPart[], culprit: ReportedOperation): readonly string[] {
  const instants = instantsText(
    operations.flatMap((each) => [beginOf(each), endOf(each) ?? beginOf(each)]),
  );
  return table(
    ['operation', '#', 'process', 'node', 'from', 'to', 'line', 'counts as'],
    operations.map((operation, i) => {
      const { description, isOwn, invokeTime } = operation;
      const end = operation.outcome === 'ok' ? (instants[2 * i + 1] ?? '') : '…';
      return [
        description,
        String(i + 1),
        isOwn ? '' : processCell(operation),
        isOwn ? '' : nodeOf(operation),
        isOwn ? '' : (instants[2 * i] ?? ''),
        isOwn && invokeTime === null ? '' : end,
        isOwn ? '' : String(operation.line),
        roleOf(operation, culprit),
      ];
    }),
  );
}

function roleOf({ id, outcome, isWeak, isOwn }: ReportedPart, culprit: ReportedOperation): string {
  if (isOwn) return 'what came before';
  if (isWeak) return outcome === 'ok' ? 'done, result not needed' : 'left open';
  return id === culprit.id ? 'done, fits nowhere' : 'done';
}

/** In a column that says that it is a process. */
function processCell(operation: ReportedOperation): string {
  return processOf(operation).replace(/^process /, '');
}

function nodeOf({ node, servedBy }: ReportedOperation): string {
  if (servedBy === null || servedBy === node) return node ?? '';
  return `${node ?? ''} (served by ${servedBy})`;
}

/** Where the history stopped being linearizable. */
function place({ couldNotPlace, stuck, instantForm }: ReportedFailure): readonly string[] {
  const where = stuck.isExact
    ? 'All that completed before is linearizable; with this operation no order is left:'
    : 'By this operation the history is not linearizable; the budget ended before the first such one was known:';
  const lines = [where, '', `- ${plain(describeOperation(couldNotPlace, instantForm))}`];
  if (stuck.note !== null) lines.push(`- ${plain(stuck.note)}`);
  if (stuck.placed > 0) {
    const rejected = stuck.rejection === null ? '' : `: ${plain(stuck.rejection)}`;
    lines.push(`- after a legal order of ${stuck.placed} operations before it${rejected}`);
  }
  const last = stuck.lastPlaced.slice(-LAST_PLACED_MAX);
  if (last.length > 0) {
    lines.push(
      '',
      'That order ends with:',
      '',
      ...last.map((each) => `- ${plain(describeOperation(each, instantForm))}`),
    );
  }
  return lines;
}
