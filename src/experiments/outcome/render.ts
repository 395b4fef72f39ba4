import { meaningOfExit } from '../../report/index.ts';
import type { Suite, TestCase } from '../../report/junit-elements.ts';
import { plain, printable, shortened } from '../../report/markdown.ts';
import { type Html, html } from '../../report/html/html.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import type { Excused, Reason, SetOutcome } from './outcome.ts';

/** JUnit calls these a failure of the store. Any other exit code is an error of the test. */
const FAILURES: ReadonlySet<ExitCode> = new Set([
  EXIT.violation,
  EXIT.nodeCrashed,
  EXIT.thresholdBroken,
  EXIT.regression,
]);

/** `exit 3 (threshold broken): new, 6 of 8 runs: p99 < 400ms is broken: 603 ms`. */
export function describeReason(reason: Reason): string {
  const { exit, text } = reason;
  const parts = [`exit ${exit} (${meaningOfExit(exit)})`, describeScope(reason), text];
  return oneLine(parts.filter((part) => part !== '').join(': '));
}

/** `excused: cached, 8 of 8 runs: 412 × stale-read (a cache serves reads)`. */
export function describeExcused(excused: Excused): string {
  const kinds = excused.anomalies.map(({ kind, count }) => `${count} × ${kind}`).join(', ');
  const excuses = [...new Set(excused.anomalies.flatMap(({ excuse }) => excuse ?? []))];
  const why = excuses.length === 0 ? '' : ` (${excuses.join('; ')})`;
  return oneLine(`excused: ${describeScope(excused)}: ${kinds}${why}`);
}

/** The list that every report format prints: the reasons, then the excused violations. */
export function outcomeLines({ reasons, excused }: SetOutcome): readonly string[] {
  return [...reasons.map(describeReason), ...excused.map(describeExcused)];
}

/** For the terminal. No line starts with text of the store, which could be a workflow command. */
export function outcomeText(outcome: SetOutcome): string {
  return outcomeLines(outcome)
    .map((line) => `${line}\n`)
    .join('');
}

/** A Markdown list with a blank line after it; no lines for a plain pass. */
export function outcomeMarkdown(outcome: SetOutcome): readonly string[] {
  const items = outcomeLines(outcome).map((line) => `- ${plain(line)}`);
  return items.length === 0 ? [] : [...items, ''];
}

export function outcomeHtml(outcome: SetOutcome): Html {
  const items = outcomeLines(outcome).map((line) => html`<li>${line}</li>`);
  return items.length === 0
    ? html``
    : html`<ul id="outcome">
        ${items}
      </ul>`;
}

/** One failed test for each reason, one skipped test for each excused subject, or one passed test. */
export function outcomeSuite({ reasons, excused }: SetOutcome): Suite {
  const failed = reasons.map((reason): TestCase => {
    const { exit, subject, directory } = reason;
    const message = describeReason(reason);
    const details = [message, ...(directory === undefined ? [] : [directory])];
    const kind = meaningOfExit(exit);
    return {
      name: subject === null ? kind : `${subject}: ${kind}`,
      result: { type: FAILURES.has(exit) ? 'failure' : 'error', kind, message, details },
    };
  });
  const skipped = excused.map((each): TestCase => ({
    name: `${each.subject}: excused violations`,
    result: { type: 'skipped', message: describeExcused(each) },
  }));
  const passed: TestCase = { name: 'all runs', result: { type: 'passed' } };
  return {
    name: 'outcome',
    seconds: 0,
    cases: [...(failed.length === 0 ? [passed] : failed), ...skipped],
  };
}

function describeScope({ subject, runs }: Pick<Reason, 'subject' | 'runs'>): string {
  const counted =
    runs === undefined ? null : `${runs.count} of ${runs.of} ${runs.of === 1 ? 'run' : 'runs'}`;
  return [subject, counted].filter((part) => part !== null).join(', ');
}

/** Short enough that no format shortens it again. */
function oneLine(text: string): string {
  return printable(shortened(text, 360));
}
