import type { Answer } from '../browser/data.ts';
import { formatDuration, formatInstant } from '../../lib/duration.ts';
import { processOf } from '../../results/operation-text.ts';
import {
  type Culprit,
  culprits,
  type JudgeVerdict,
  type ReportedOperation,
  type ReportedStaleRead,
  worstStaleRead,
} from '../../results/verdict.ts';
import { commandOf, withoutFaults } from '../command-line.ts';
import type { RunRecord } from '../record.ts';
import { describeFaultInForce } from '../text/faults.ts';
import { told } from './texts.ts';

const NODES_TOLD_MAX = 8;

/**
 * The five questions that a person asks of a failed night, answered from the evidence alone.
 *
 * @param fateOfMissedWrite - whether others saw the write that the worst stale read missed
 */
export function answersOf(
  { verdict, manifest, faults }: RunRecord,
  fateOfMissedWrite: string | undefined,
): readonly Answer[] {
  if (verdict === undefined) return [];
  const all = culprits(verdict);
  const [first] = all;
  if (first === undefined) return [];
  const hadFaults = faults.some(({ outcome }) => outcome === 'injected');
  const stale = worstStaleRead(verdict, first.key);
  const answers: Answer[] = [
    lostWrite(first, stale, fateOfMissedWrite),
    { question: 'Which node served it?', answer: servers(first, all) },
    {
      question: 'What was broken then?',
      answer: [brokenThen(first)],
      ...(first.faults.length === 0
        ? undefined
        : { more: { text: 'what was seen of each fault', href: '#faults' } }),
    },
    {
      question: 'Does it happen without the fault?',
      answer: withoutFault(all, verdict, hadFaults),
      ...(manifest === undefined || !hadFaults
        ? undefined
        : { command: commandOf(withoutFaults(manifest)) }),
    },
  ];
  if (manifest !== undefined) {
    answers.push({
      question: 'How do I see it again?',
      answer: ['The same plan of faults and the same operations; real processes differ in time.'],
      command: commandOf(manifest),
      more: { text: 'other ways', href: '#again' },
    });
  }
  return answers.map((each) => ({ ...each, answer: each.answer.map((line) => told(line, 1_000)) }));
}

function lostWrite(
  { operation, sentence }: Culprit,
  stale: ReportedStaleRead | undefined,
  fate: string | undefined,
): Answer {
  const more = { text: 'see it among the others', href: `#line-${operation.line}` };
  if (stale === undefined) {
    return { question: 'What does not fit?', answer: [sentence, `${where(operation)}.`], more };
  }
  const { read, overwrittenBy: write, staleByNs } = stale;
  const late = staleByNs === null ? '' : `, ${formatDuration(staleByNs)} after that`;
  const acknowledged =
    write.returnTime === null ? '' : `, acknowledged at ${formatInstant(write.returnTime)}`;
  return {
    question: 'Which write was lost?',
    answer: [
      `${where(write)}${acknowledged}.`,
      `It was missing when ${processOf(read)} asked${late}: ${read.description}, line ${read.line}.`,
      ...(fate === undefined ? [] : [fate]),
    ],
    more,
  };
}

function where(operation: ReportedOperation): string {
  const on = operation.node === null ? '' : ` on ${operation.node}`;
  return `${operation.description}, by ${processOf(operation)}${on}, line ${operation.line}`;
}

function servers(first: Culprit, all: readonly Culprit[]): readonly string[] {
  const { servedBy, node } = first.operation;
  const answer =
    servedBy !== null
      ? `${servedBy} answered${node === null || node === servedBy ? '' : `; ${node} was asked`}.`
      : node === null
        ? 'The history does not say.'
        : `${node} was asked; its answer does not say who served it.`;
  if (all.length === 1) return [answer];
  const counts = [...Map.groupBy(all, (each) => each.node ?? '?')]
    .map(([name, { length }]) => ({ name, length }))
    .toSorted((a, b) => b.length - a.length);
  const told = counts.slice(0, NODES_TOLD_MAX).map(({ name, length }) => `${name} ${length}`);
  return [answer, `Of ${all.length} failed keys: ${told.join(', ')}.`];
}

function brokenThen({ faults, node }: Culprit): string {
  if (faults.length === 0) return 'Nothing that Gong knows of: no fault was in force.';
  const isVictim = faults.some(({ victims }) => node !== null && victims.includes(node));
  const text = faults.map((fault) => describeFaultInForce(fault)).join(' and ');
  return `${text}${isVictim ? `; ${node} was hit by it` : ''}.`;
}

function withoutFault(
  all: readonly Culprit[],
  { keys }: JudgeVerdict,
  hadFaults: boolean,
): readonly string[] {
  if (!hadFaults) return ['Yes: this run had no faults.'];
  const calm = all.filter(({ faults }) => faults.length === 0).length;
  const of = all.length < keys.invalid ? `the ${all.length} that are told of` : `${all.length}`;
  if (calm === 0) {
    return [`Not in this run: of ${of} failed keys, each failed while a fault was in force. Try:`];
  }
  return [`Yes: of ${of} failed keys, ${calm} failed while none was in force. To be sure:`];
}
