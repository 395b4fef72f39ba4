import { MODELS } from '../../../checker/linearizability.ts';
import { plural } from '../../lib/text.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import { describeStop } from '../../results/operation-text.ts';
import { findViolatingOperations, type JudgeVerdict } from '../../results/verdict.ts';
import { passedResult, type SuiteResult } from '../check-result.ts';
import { findMatchingExpectation } from '../known-failures.ts';
import { codeBlock, escapeMarkdown } from '../markdown.ts';
import type { RunResults } from '../record.ts';
import { listDiagnosisLines } from '../text/diagnosis.ts';
import { formatExplanationRows, listExplanationRows } from '../text/explanation.ts';
import { describeActiveFaults } from '../text/faults.ts';
import { limitLines, withPriority } from '../text/fit-lines.ts';
import { formatKeyLabel } from '../text/run-details.ts';
import { explainKeys, explainUndecidedKeys, listCounterNotes } from '../text/verdict.ts';
import { findOpenHeadline, NOTHING_PROVED, type VerdictView } from './view.ts';
import { readExcuseDecision } from '../../results/excuses.ts';

const NAME = 'linearizable';
/** The maximum number of failed or undecided keys that get their own result. */
const PROBLEM_KEYS_MAX = 200;
/** Valid keys are grouped into results of this size, or larger if there are very many. */
const VALID_KEYS_PER_RESULT = 100;
const VALID_KEY_RESULTS_MAX = 500;
const MARKDOWN_FAILURES_MAX = 10;

/** The view of a check of each key for linearizability. */
export function viewKeys(verdict: JudgeVerdict): VerdictView {
  const { valid, keys, completed, crashed, model } = verdict;
  const { allows } = MODELS.get(model) ?? {};
  const kept =
    allows === undefined ? 'LINEARIZABLE' : `LINEARIZABLE BUT FOR ${allows.toUpperCase()}`;
  const headline = findOpenHeadline(verdict) ?? (valid ? kept : 'NOT LINEARIZABLE');
  const failed = keys.invalid > 0 ? `; ${plural(keys.invalid, 'key')} failed` : '';
  return {
    name: NAME,
    headline,
    breach: 'not linearizable',
    subject: `${plural(completed, 'operation')} on ${plural(keys.total, 'key')}, model ${model}${failed}`,
    listed: {},
    listViolations: () =>
      verdict.failures.map(({ key, sentence, counterexample, couldNotPlace }) => {
        const recorded = counterexample?.operations.filter(({ isOwn }) => !isOwn) ?? [
          couldNotPlace,
        ];
        return { name: 'not-linearizable', key, sentence, lines: recorded.map(({ line }) => line) };
      }),
    listResults: (run) => [
      ...listFailedKeys(verdict, run),
      ...listUndecidedKeys(verdict),
      ...listValidKeys(verdict),
    ],
    explain: (options) => explainKeys(verdict, headline, options),
    drawExample: (diagnosis) => drawExplanation(verdict, diagnosis),
    summarize: (checked) => [
      ...checked,
      ...withPriority(valid === false ? 6 : 1, [
        ...listCounterNotes(verdict),
        ...limitLines(
          explainUndecidedKeys(verdict),
          2 + describeStop(verdict.unknown[0]?.stoppedAt).length,
        ),
      ]),
    ],
    formatMarkdown: (countsStaleReads) => ({
      head: [
        `Model ${escapeMarkdown(model)}: ${completed} operations completed, ${crashed} with unknown ` +
          `outcome; ${plural(keys.total, 'key')}: ${keys.valid} valid, ${keys.invalid} invalid, ` +
          `${keys.unknown} unknown.`,
      ],
      section: keys.invalid === 0 ? [] : formatFailedKeys(verdict, countsStaleReads),
    }),
    describeForPage: (run) => ({ sentence: describeVerdict(verdict, run) }),
    formatEvidence: () => undefined,
  };
}

/** A named pattern has its own operations, which show it better than the first violation of the key. */
function drawExplanation(
  { failures, model }: JudgeVerdict,
  { name, key, line }: Diagnosis,
): readonly string[] | undefined {
  const failure = failures.find((one) => one.key === key && one.couldNotPlace.line === line);
  if (name !== 'undiagnosed' || failure?.explanation === undefined) return undefined;
  // For a custom model, the summary of the diagnosis has the clue.
  return formatExplanationRows(
    listExplanationRows(failure).filter(({ role }) => role !== 'clue' || MODELS.has(model)),
  );
}

function listFailedKeys(verdict: JudgeVerdict, run: RunResults): readonly SuiteResult[] {
  const expectations = run.outcome?.expectations;
  const culprits = findViolatingOperations(verdict).slice(0, PROBLEM_KEYS_MAX);
  const results = culprits.map(({ key, sentence, operation, node, faults }): SuiteResult => {
    const name = formatKeyLabel(key);
    const failure = verdict.failures.find((each) => each.key === key);
    const excuse = failure && findMatchingExpectation(expectations, failure);
    if (excuse !== undefined) {
      const known = `known until ${excuse.expires}: ${excuse.reason}; ${sentence}`;
      return { status: 'excused', name, sentence: known };
    }
    if (failure?.isWithinLoss === true) return { status: 'excused', name, sentence };
    const facts = [
      `operation: ${operation.description}, line ${operation.line} of history.jsonl`,
      `node: ${node ?? 'unknown'}`,
      `fault: ${describeActiveFaults(faults)}`,
      ...listDiagnosisLines(run, key),
    ];
    const message = [sentence, `key: ${key ?? '(single object)'}`, ...facts].join('\n');
    const [title, details] = [`Not linearizable: ${name}`, [sentence, ...facts]];
    return { status: 'failed', name, type: NAME, title, sentence, details, message };
  });
  const unnamed = verdict.keys.invalid - results.length;
  if (unnamed <= 0) return results;
  const sentence = `${plural(unnamed, 'more key is', 'more keys are')} not linearizable`;
  return [...results, { status: 'failed', name: 'more keys that failed', type: NAME, sentence }];
}

/** Lists the keys that the budget left undecided. The first result has the annotation for all. */
function listUndecidedKeys({ unknown, keys }: JudgeVerdict): readonly SuiteResult[] {
  const reasons = [...new Set(unknown.map(({ reason }) => reason))].join(', ');
  const message = `${plural(keys.unknown, 'key was', 'keys were')} not decided (${reasons}): a larger --budget may decide them`;
  const why = 'the checker reached no verdict within its budget';
  const common = { status: 'undecided', type: 'unknown', reason: why } as const;
  const results = unknown
    .slice(0, PROBLEM_KEYS_MAX)
    .map(({ key, reason, operations, stoppedAt }, i) => ({
      ...common,
      name: formatKeyLabel(key),
      sentence: [
        `not decided (${reason}), ${operations} operations`,
        ...describeStop(stoppedAt),
      ].join('; '),
      line: `${formatKeyLabel(key)} was not decided (${reason})`,
      ...(i === 0 && { title: 'Unknown', message }),
    }));
  const more = keys.unknown - results.length;
  if (more <= 0) return results;
  const sentence = `${plural(more, 'more key was', 'more keys were')} not decided`;
  return [
    ...results,
    { ...common, name: 'more keys that were not decided', sentence, line: sentence },
  ];
}

/** Valid keys are counted rather than named, because the verdict does not list them. */
function listValidKeys({ keys, completed, valid }: JudgeVerdict): readonly SuiteResult[] {
  if (keys.total === 0 || completed === 0) {
    const sentence = 'no operation completed: nothing was proved';
    return valid === true ? [{ ...NOTHING_PROVED, name: 'the history', sentence }] : [];
  }
  const size = Math.max(VALID_KEYS_PER_RESULT, Math.ceil(keys.valid / VALID_KEY_RESULTS_MAX));
  return Array.from({ length: Math.ceil(keys.valid / size) }, (_, i) =>
    passedResult(`keys that hold, ${i * size + 1} to ${Math.min((i + 1) * size, keys.valid)}`),
  );
}

function formatFailedKeys(verdict: JudgeVerdict, countsStaleReads: boolean): readonly string[] {
  const lines = ['## Failed keys'];
  const culprits = findViolatingOperations(verdict).slice(0, MARKDOWN_FAILURES_MAX);
  for (const { key, operation, node, faults, sentence } of culprits) {
    lines.push(
      '',
      `**${escapeMarkdown(formatKeyLabel(key))}** on node ${escapeMarkdown(node ?? '?')}, ` +
        `${escapeMarkdown(describeActiveFaults(faults))}:`,
      '',
      ...codeBlock([sentence, `${operation.description}, line ${operation.line} of history.jsonl`]),
    );
  }
  const more = verdict.keys.invalid - culprits.length;
  if (more > 0) lines.push('', `… and ${plural(more, 'more failed key')}.`);
  const { total } = verdict.stale;
  if (countsStaleReads && total > 0) lines.push('', `Proven stale reads: ${total}.`);
  return lines;
}

function describeVerdict(
  { keys, completed, valid }: JudgeVerdict,
  { outcome }: RunResults,
): string {
  const of = `of ${plural(keys.total, 'key')}`;
  const isDocumented = readExcuseDecision(outcome).coveredBy === 'promise';
  const weaker = isDocumented ? '; the target documents these kinds of violation' : '';
  if (valid === false)
    return `The operations on ${keys.invalid} ${of} cannot be linearized${weaker}`;
  if (valid === 'unknown') return `The budget ran out for ${keys.unknown} ${of}`;
  return completed === 0
    ? 'No operation completed'
    : `All ${completed} operations are linearizable`;
}
