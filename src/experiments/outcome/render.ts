import { exitCodeName } from '../../report/index.ts';
import { type JunitTestSuite, type TestCase, suiteElement } from '../../report/junit-elements.ts';
import { sanitizeLine, truncate, escapeMarkdown } from '../../report/markdown.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import {
  type ExcusedRunsSummary,
  type FailureReason,
  findLargestLossShare,
  type OverallOutcome,
} from './outcome.ts';
import { plural } from '../../lib/text.ts';
import type { Block } from '../../report/result-page.ts';
import { STORE_FAILURE_EXIT_CODES, toneOfExit } from '../../report/text/exit.ts';
import type { Annotation } from '../../report/annotations.ts';
import { serializeXmlDocument } from '../../report/xml.ts';
import { formatBlocksAsMarkdown } from '../../report/text/result-page.ts';

/** Returns `exit 3 (threshold broken): new, 6 of 8 runs: threshold p99 < 400ms failed: 603 ms`. */
function describeFailureReason(reason: FailureReason): string {
  const { exit, text } = reason;
  const parts = [`exit ${exit} (${exitCodeName(exit)})`, describeAffectedRuns(reason), text];
  return truncateToOneLine(parts.filter((part) => part !== '').join(': '));
}

/** No excuse was applied to a run that a further violation has failed. */
function nameCoverage({ subject }: ExcusedRunsSummary, reasons: readonly FailureReason[]): string {
  const hasFailed = reasons.some((one) => one.subject === subject && one.exit === EXIT.violation);
  return hasFailed ? 'known or documented' : 'excused';
}

/** Returns `excused: cached, 8 of 8 runs: 412 × stale-read (a cache serves reads)`. */
function describeExcusedViolations(
  excused: ExcusedRunsSummary,
  reasons: readonly FailureReason[],
): string {
  const kinds = excused.anomalies.map(({ kind, count }) => `${count} × ${kind}`).join(', ');
  const excuses = [...new Set(excused.anomalies.flatMap(({ excuse }) => excuse ?? []))];
  const why = excuses.length === 0 ? '' : ` (${excuses.join('; ')})`;
  const line = truncateToOneLine(
    `${nameCoverage(excused, reasons)}: ${describeAffectedRuns(excused)}: ${kinds}${why}`,
  );
  return line + describeLossWindows(excused);
}

function describeLossWindows({ anomalies, runs }: ExcusedRunsSummary): string {
  const largest = findLargestLossShare(anomalies);
  if (largest === undefined) return '';
  const share = `${runs.count > 1 ? 'up to ' : ''}${Math.ceil(100 * largest)}%`;
  return `; ${share} of the load lay in loss windows`;
}

function describeUntestedDurability({ durability = [] }: OverallOutcome): readonly string[] {
  return durability.flatMap((one) =>
    one.isTested ? [] : truncateToOneLine(`tested no durability: ${one.subject}: ${one.why}`),
  );
}

/** Returns the lines that every report format prints: the reasons, then the excused violations. */
export function outcomeLines(outcome: OverallOutcome): readonly string[] {
  return [...outcome.reasons.map(describeFailureReason), ...excuseLines(outcome)];
}

/** Returns what the excuses have covered, and where they have left nothing to test. */
export function excuseLines(outcome: OverallOutcome): readonly string[] {
  return [
    ...outcome.excused.map((each) => describeExcusedViolations(each, outcome.reasons)),
    ...describeUntestedDurability(outcome),
  ];
}

/** No line starts with text from the store, which GitHub Actions could take for a command. */
export function outcomeText(outcome: OverallOutcome): string {
  return outcomeLines(outcome)
    .map((line) => `${line}\n`)
    .join('');
}

/** Returns the reasons and the excused violations for a page; undefined if there are none. */
export function outcomeBlock(outcome: OverallOutcome): Block {
  const items = outcomeLines(outcome);
  if (items.length === 0) return undefined;
  const isPassed = outcome.exit === EXIT.pass;
  const doubt = outcome.excused.length > 0 ? 'Excused violations' : 'Not tested';
  const title = isPassed ? doubt : `Reasons for exit code ${outcome.exit}`;
  return { type: 'outcome', tone: isPassed ? 'doubt' : toneOfExit(outcome.exit), title, items };
}

/** Returns the first line of a job summary, and the empty line after it. */
export function outcomeHeading(headline: string, { exit }: OverallOutcome): string {
  return `# Gong: ${escapeMarkdown(headline)} (exit ${exit}, ${exitCodeName(exit)})\n\n`;
}

/** Returns the summary of a command that has no page. */
export function outcomeMarkdown(
  headline: string,
  outcome: OverallOutcome,
  facts: readonly string[] = [],
): string {
  return (
    outcomeHeading(headline, outcome) + formatBlocksAsMarkdown([outcomeBlock(outcome), ...facts])
  );
}

/** Returns an error per reason and a warning per excused subject. */
export function outcomeAnnotations(outcome: OverallOutcome): readonly Annotation[] {
  const { reasons, excused, notices = [] } = outcome;
  const locate = (text: string, directory: string | undefined): string =>
    directory === undefined ? text : `${text}\n${directory}`;
  return [
    ...reasons.map((reason): Annotation => ({
      level: 'error',
      title: `Gong: ${exitCodeName(reason.exit)}`,
      message: locate(describeFailureReason(reason), reason.directory),
    })),
    ...excused.map((each): Annotation => ({
      level: 'warning',
      title: `Gong: ${nameCoverage(each, reasons)} violations`,
      message: locate(describeExcusedViolations(each, reasons), each.directory),
    })),
    ...describeUntestedDurability(outcome).map((message): Annotation => ({
      level: 'warning',
      title: 'Gong: tested no durability',
      message,
    })),
    ...notices.map((message): Annotation => ({ level: 'warning', title: 'Gong', message })),
  ];
}

/** Returns a JUnit file that contains only the outcome of a set of runs. */
export function outcomeJunit(
  outcome: OverallOutcome,
  { command, startedAt }: { readonly command: string; readonly startedAt: string | undefined },
): string {
  const properties = { exit: `${outcome.exit} ${exitCodeName(outcome.exit)}` };
  const facts = { packageName: `gong.${command}`, startedAt, properties };
  return serializeXmlDocument({
    name: 'testsuites',
    children: [suiteElement(outcomeJunitSuite(outcome), 0, facts)],
  });
}

/** Returns a failed test per reason (or one passed test) and a skipped test per excused subject. */
export function outcomeJunitSuite(outcome: OverallOutcome): JunitTestSuite {
  const { reasons, excused } = outcome;
  const failed = reasons.map((reason): TestCase => {
    const { exit, subject, directory } = reason;
    const message = describeFailureReason(reason);
    const details = [message, ...(directory === undefined ? [] : [directory])];
    const kind = exitCodeName(exit);
    const name = subject === null ? kind : `${subject}: ${kind}`;
    const status = STORE_FAILURE_EXIT_CODES.has(exit) ? 'failed' : 'undecided';
    return { name, status, type: kind, sentence: message, details };
  });
  const skipped = excused.map((each): TestCase => ({
    name: `${each.subject}: ${nameCoverage(each, reasons)} violations`,
    status: 'excused',
    sentence: describeExcusedViolations(each, reasons),
  }));
  const untested = describeUntestedDurability(outcome).map((sentence): TestCase => ({
    name: sentence,
    status: 'warning',
    sentence,
  }));
  const passed: TestCase = { name: 'all runs', status: 'passed', sentence: '' };
  return {
    name: 'outcome',
    seconds: 0,
    cases: [...(failed.length === 0 ? [passed] : failed), ...skipped, ...untested],
  };
}

function describeAffectedRuns({ subject, runs }: Pick<FailureReason, 'subject' | 'runs'>): string {
  const counted = runs === undefined ? null : `${runs.count} of ${plural(runs.of, 'run')}`;
  return [subject, counted].filter((part) => part !== null).join(', ');
}

/** Truncates the text enough that no report format has to truncate it again. */
function truncateToOneLine(text: string): string {
  return sanitizeLine(truncate(text, 360));
}
