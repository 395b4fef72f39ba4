import type { ViolationFaqEntry } from '../browser/data.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { formatProcess } from '../../results/operation-text.ts';
import {
  type ViolatingOperation,
  findViolatingOperations,
  type JudgeVerdict,
  type ReportedOperation,
  type ReportedStaleRead,
  worstStaleRead,
} from '../../results/verdict.ts';
import { formatRunCommand, withoutFaultFlags } from '../command-line.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { describeActiveFault } from '../text/faults.ts';
import { truncateAndSanitize } from './texts.ts';

const NODES_LISTED_MAX = 8;

/**
 * Answers the five standard questions about a violation from the recorded evidence.
 *
 * @param fateOfMissedWrite - whether other operations saw the write that the stalest read missed
 */
export function buildViolationFaq(
  { verdict, manifest, faults }: LoadedRunDirectory,
  fateOfMissedWrite: string | undefined,
): readonly ViolationFaqEntry[] {
  if (verdict === undefined) return [];
  const all = findViolatingOperations(verdict);
  const [first] = all;
  if (first === undefined) return [];
  const hadFaults = faults.some(({ outcome }) => outcome === 'injected');
  const stale = worstStaleRead(verdict, first.key);
  const answers: ViolationFaqEntry[] = [
    answerWhatWentWrong(first, stale, fateOfMissedWrite),
    { question: 'Which node served the operation?', answer: describeServingNodes(first, all) },
    {
      question: 'Which faults were active?',
      answer: [describeActiveFaults(first)],
      ...(first.faults.length === 0
        ? undefined
        : { more: { text: 'observed effects of each fault', href: '#faults' } }),
    },
    {
      question: 'Does the violation occur without faults?',
      answer: describeFaultFreeViolations(all, verdict, hadFaults),
      ...(manifest === undefined || !hadFaults
        ? undefined
        : { command: formatRunCommand(withoutFaultFlags(manifest)) }),
    },
  ];
  if (manifest !== undefined) {
    answers.push({
      question: 'How do I reproduce the violation?',
      answer: [
        'This command repeats the fault plan and the operations. Timing differs from run to run.',
      ],
      command: formatRunCommand(manifest),
      more: { text: 'other commands', href: '#again' },
    });
  }
  return answers.map((each) => ({
    ...each,
    answer: each.answer.map((line) => truncateAndSanitize(line, 1_000)),
  }));
}

function answerWhatWentWrong(
  { operation, sentence }: ViolatingOperation,
  stale: ReportedStaleRead | undefined,
  fate: string | undefined,
): ViolationFaqEntry {
  const more = { text: 'show in the timeline', href: `#line-${operation.line}` };
  if (stale === undefined) {
    return {
      question: 'Which operation cannot be linearized?',
      answer: [sentence, `${formatOperationWithLine(operation)}.`],
      more,
    };
  }
  const { read, overwrittenBy: write, staleByNs } = stale;
  const late = staleByNs === null ? '' : `, ${formatDuration(staleByNs)} later`;
  const acknowledged =
    write.returnTime === null ? '' : `, acknowledged at ${formatTimeSinceStart(write.returnTime)}`;
  return {
    question: 'Which write was lost?',
    answer: [
      `${formatOperationWithLine(write)}${acknowledged}.`,
      `The write was missing when ${formatProcess(read)} read${late}: ${read.description}, line ${read.line}.`,
      ...(fate === undefined ? [] : [fate]),
    ],
    more,
  };
}

function formatOperationWithLine(operation: ReportedOperation): string {
  const on = operation.node === null ? '' : ` on ${operation.node}`;
  return `${operation.description}, by ${formatProcess(operation)}${on}, line ${operation.line}`;
}

function describeServingNodes(
  first: ViolatingOperation,
  all: readonly ViolatingOperation[],
): readonly string[] {
  const { servedBy, node } = first.operation;
  const answer =
    servedBy !== null
      ? `${servedBy} served ` +
        `it${node === null || node === servedBy ? '' : `; the request was sent to ${node}`}.`
      : node === null
        ? 'The history does not record the node.'
        : `The request was sent to ${node}; the response does not name the node that served it.`;
  if (all.length === 1) return [answer];
  const counts = [...Map.groupBy(all, (each) => each.node ?? '?')]
    .map(([name, { length }]) => ({ name, length }))
    .toSorted((a, b) => b.length - a.length);
  const listed = counts.slice(0, NODES_LISTED_MAX).map(({ name, length }) => `${name} ${length}`);
  return [answer, `The ${all.length} failed keys by node: ${listed.join(', ')}.`];
}

function describeActiveFaults({ faults, node }: ViolatingOperation): string {
  if (faults.length === 0) return 'No injected fault was active.';
  const isVictim = faults.some(({ victims }) => node !== null && victims.includes(node));
  const text = faults.map((fault) => describeActiveFault(fault)).join(' and ');
  return `${text}${isVictim ? `; ${node} was affected` : ''}.`;
}

function describeFaultFreeViolations(
  all: readonly ViolatingOperation[],
  { keys }: JudgeVerdict,
  hadFaults: boolean,
): readonly string[] {
  if (!hadFaults) return ['Yes: this run had no faults.'];
  const calm = all.filter(({ faults }) => faults.length === 0).length;
  const of = all.length < keys.invalid ? `the ${all.length} listed` : `${all.length}`;
  if (calm === 0) {
    return [
      `Not in this run: all of ${of} failed keys failed during a fault. To test without faults:`,
    ];
  }
  return [`Yes: ${calm} of ${of} failed keys failed while no fault was active. To confirm:`];
}
