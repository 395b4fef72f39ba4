import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { MODELS } from '../../checker/index.ts';
import { judgeFile } from '../analysis/judge/index.ts';
import { defined } from '../lib/assert.ts';
import { formatDuration } from '../lib/duration.ts';
import { UserError } from '../lib/user-error.ts';
import { layoutTimeline } from './browser/timeline-layout.ts';
import { runPaths } from '../results/paths.ts';
import {
  failuresInOrder,
  type FaultWindow,
  type JudgeVerdict,
  type NonLinearizableKeyReport,
  type ReportedOperation,
  type ReportedStaleRead,
} from '../results/verdict.ts';
import { renderExplanationFiles } from './failure/document.ts';
import { writeHistoryExplanation } from './failure/files.ts';
import { CounterexampleHistory } from './failure/minimal-history.ts';
import { buildTimeline } from './failure/timeline.ts';
import { junitXml } from './junit.ts';
import { truncate } from './markdown.ts';
import { readHistoryForPage } from './html/history-pass.ts';
import { listTimelineSubjects } from './html/timeline-subjects.ts';
import type { LoadedRunDirectory } from './record.ts';
import { summaryMarkdown } from './summary.ts';
import {
  generateRecordedHistory,
  readFaultVictims,
  type OperationOrFaultSpan,
  type GeneratedHistoryFile,
} from './testing/random-recording.ts';
import { ExplanationOracle } from './testing/recorded-facts.ts';
import { timelineText } from './text/timeline.ts';
import { explainFailure } from './text/verdict.ts';
import { explainVerdict } from './verdicts/index.ts';
import { propertyTestRuns } from '../../checker/testing/runs.ts';
import { measureReads } from '../analysis/checks/reads.ts';

const HISTORIES = propertyTestRuns(1_000, 125);

const directory = mkdtempSync(join(tmpdir(), 'gong-evidence-'));
const paths = runPaths(directory);
afterAll(() => rmSync(directory, { recursive: true }));

function checkOperation(reported: ReportedOperation, facts: ExplanationOracle): void {
  if (reported.id < 0) return;
  const recorded = facts.operationAtLine(reported.line);
  const { begin, end } = recorded;
  const ok = facts.okCompletionOf(recorded);
  expect(end?.type).not.toBe('fail');
  facts.rememberJsonPropertyOrder(reported.input);
  facts.rememberJsonPropertyOrder(reported.output);
  expect(reported).toMatchObject({
    f: begin.f,
    input: begin.value,
    output: ok?.value ?? null,
    outcome: ok === undefined ? 'info' : 'ok',
    applied: ok?.applied ?? true,
    description: facts.describeOperation(recorded),
    invokeTime: facts.isTimed ? begin.time : null,
    returnTime: facts.isTimed ? (ok?.time ?? null) : null,
    node: begin.node,
    servedBy: ok?.servedBy ?? null,
  });
  expect(reported.key).toBe(begin.key ?? null);
  expect(reported.processName ?? `process ${reported.process}`).toBe(facts.formatProcess(recorded));
  expect(reported.returnLine).toBe(facts.isTimed ? undefined : ok?.line);
}

function checkFaults(
  reported: readonly FaultWindow[],
  { line }: ReportedOperation,
  facts: ExplanationOracle,
): void {
  expect(reported).toMatchObject(
    facts.faultsDuring(facts.operationAtLine(line)).map(({ begin, end }) => ({
      kind: begin.f,
      victims: readFaultVictims(begin),
      ...(facts.isTimed
        ? { startTime: begin.time, healTime: end?.time ?? null }
        : { lines: { start: begin.line, heal: end?.line ?? null } }),
    })),
  );
}

function precedes(a: OperationOrFaultSpan, b: OperationOrFaultSpan): boolean {
  return a.end?.type === 'ok' && a.end.index < b.begin.index;
}

function checkStaleRead(stale: ReportedStaleRead, facts: ExplanationOracle): void {
  checkOperation(stale.read, facts);
  checkOperation(stale.overwrittenBy, facts);
  checkFaults(stale.duringFaults, stale.read, facts);
  facts.checkExplanation(stale.sentence, stale.read.key);
  if (stale.overwrittenBy.id < 0) return expect(stale.staleByNs).toBeNull();
  const [write, read] = [
    facts.operationAtLine(stale.overwrittenBy.line),
    facts.operationAtLine(stale.read.line),
  ];
  expect(precedes(write, read)).toBe(true);
  expect(stale.staleByNs).toBe(facts.isTimed ? read.begin.time - (write.end?.time ?? 0) : null);
}

function checkFailure(failure: NonLinearizableKeyReport, facts: ExplanationOracle): void {
  const { couldNotPlace, counterexample, stuck, staleReads } = failure;
  const concurrent = stuck.concurrent.map(({ operation }) => operation);
  const parts = counterexample?.operations ?? [];
  expect(failure.explanation).toBeDefined();
  const changes = failure.explanation?.changes.map(({ operation }) => operation) ?? [];
  for (const each of [couldNotPlace, ...parts, ...changes, ...stuck.lastPlaced, ...concurrent]) {
    checkOperation(each, facts);
  }
  checkFaults(failure.duringFaults, couldNotPlace, facts);
  for (const stale of staleReads) checkStaleRead(stale, facts);
  // The explanations of the kubernetes model have their own tests.
  if (facts.recording.model.name !== 'kubernetes') {
    facts.checkExplanation(failure.sentence, failure.key);
  }
  const culprit = facts.operationAtLine(couldNotPlace.line);
  for (const { operation, rejection } of stuck.concurrent) {
    const other = facts.operationAtLine(operation.line);
    expect(precedes(other, culprit) || precedes(culprit, other)).toBe(false);
    if (operation.outcome === 'ok') expect(rejection ?? '').not.toContain('unknown');
    const isPending = (facts.okCompletionOf(other)?.index ?? Infinity) > (culprit.end?.index ?? 0);
    if (isPending) expect(rejection ?? '').not.toContain('the operation returned');
    else expect(operation.isResultIgnored).toBeUndefined();
  }
  const order = stuck.lastPlaced
    .filter(({ id }) => id >= 0)
    .map(({ line }) => facts.operationAtLine(line));
  for (const [i, later] of order.entries()) {
    expect(order.slice(0, i).some((earlier) => precedes(later, earlier))).toBe(false);
  }
}

function checkCounts(verdict: JudgeVerdict, facts: ExplanationOracle): void {
  const count = (type: string): number =>
    facts.recording.operations.filter(({ end }) => (end?.type ?? 'info') === type).length;
  const [completed, crashed, failed] = [count('ok'), count('info'), count('fail')];
  expect(verdict).toMatchObject({ completed, crashed, failed, operations: completed + crashed });
  const stale = verdict.failures.reduce((sum, each) => sum + each.staleReadsTotal, 0);
  expect(verdict.stale.total).toBe(stale);
}

const LISTED = /^(?: {4}|- | {2}cannot be linearized: )(line \d+: .+? on n\d.*)$/;
const STALE = /^(.+): overwritten by (.+?)(?:, ([\d.]+ m?s) late)?$/;

/** Checks the lines that list an operation, and returns their number. */
function checkListedOperations(lines: readonly string[], facts: ExplanationOracle): number {
  const recordedIn = (text: string): OperationOrFaultSpan =>
    facts.operationAtLine(/^line (\d+)/.exec(text)?.[1]);
  const listed = lines.flatMap((line) => LISTED.exec(line)?.[1] ?? []);
  for (const text of listed) {
    const [, read = text, write, late] = STALE.exec(text) ?? [];
    const recorded = recordedIn(read);
    const summary = facts.formatOperationLine(recorded);
    expect(read.slice(0, summary.length)).toBe(summary);
    const wrongMark = facts.okCompletionOf(recorded) ? 'or never' : 'result not needed';
    expect(read).not.toContain(wrongMark);
    if (write === undefined) continue;
    if (write.endsWith('before the history began')) {
      expect(late).toBeUndefined();
      continue;
    }
    const overwrite = recordedIn(write);
    expect(write).toBe(facts.formatOperationLine(overwrite));
    const lateNs = recorded.begin.time - (overwrite.end?.time ?? 0);
    expect(late).toBe(facts.isTimed ? formatDuration(lateNs) : undefined);
  }
  return listed.length;
}

function checkFaultLines(
  lines: readonly string[],
  of: OperationOrFaultSpan[],
  facts: ExplanationOracle,
): void {
  const expected = of.flatMap((operation) => {
    const servedBy = facts.okCompletionOf(operation)?.servedBy;
    const server = servedBy ?? defined(operation.begin.node, 'a node');
    const hit =
      servedBy === undefined ? `; the operation was sent to ${server}` : `; ${server} served it`;
    return facts
      .formatFaultsDuring(operation)
      .map((text) => text + (text.includes(server) ? hit : ''));
  });
  const stated = lines.flatMap((line) => /^ {2}active fault: (.+)$/.exec(line)?.[1] ?? []);
  expect(stated).toEqual(expected);
}

function checkTerminal(verdict: JudgeVerdict, facts: ExplanationOracle): void {
  for (const failure of verdict.failures) {
    const lines = explainFailure(failure);
    expect(checkListedOperations(lines, facts)).toBeGreaterThan(0);
    checkFaultLines(lines, [facts.operationAtLine(failure.couldNotPlace.line)], facts);
  }
  const { worst } = verdict.stale;
  const headline = explainVerdict(verdict)
    .split('\n\n')
    .find((paragraph) => /^(stalest|stale read)/.test(paragraph));
  if (worst === null || headline === undefined) return;
  checkFaultLines(headline.split('\n'), [facts.operationAtLine(worst.read.line)], facts);
}

/**
 * Checks that bars follow the recorded event order and that only crashed operations are open-ended.
 */
function checkTimeline(failure: NonLinearizableKeyReport, facts: ExplanationOracle): void {
  const operations = failure.counterexample?.operations ?? [];
  if (operations.length === 0) return;
  const timeline = buildTimeline(operations, failure.couldNotPlace.id);
  // A width of 0 replaces each label with the bar's number.
  const bars = timelineText(timeline, 0).flatMap((line) => [
    ...line.matchAll(/[|(]#(\d+)[ ~]*([|)>])/g),
  ]);
  expect(bars).toHaveLength(operations.length);
  const events = bars.flatMap(({ 0: bar, 1: number, 2: last, index: column }) => {
    const { line, isOwn, isWeak } = defined(operations[Number(number) - 1], 'a bar');
    if (isOwn) return [];
    const recorded = facts.operationAtLine(line);
    const ok = facts.okCompletionOf(recorded);
    expect(last).toBe(ok === undefined ? '>' : isWeak ? ')' : '|');
    const end = ok === undefined ? [] : [{ index: ok.index, column: column + bar.length - 1 }];
    return [{ index: recorded.begin.index, column }, ...end];
  });
  const drawn = events.toSorted((a, b) => a.column - b.column);
  expect(drawn).toEqual(events.toSorted((a, b) => a.index - b.index));
}

function checkDocument(verdict: JudgeVerdict, facts: ExplanationOracle): void {
  const failures = failuresInOrder(verdict).map((failure) => ({ failure, histories: [] }));
  const [document] = renderExplanationFiles({ verdict, failures, stem: 'explain' });
  const sections = defined(document, 'it').text.replaceAll('\\', '').split('\n## ').slice(1);
  expect(sections).toHaveLength(verdict.failures.length);
  for (const [i, { counterexample, couldNotPlace }] of failuresInOrder(verdict).entries()) {
    const section = defined(sections[i], 'a section');
    const lines = section.split('\n');
    expect(checkListedOperations(lines, facts)).toBeGreaterThan(0);
    const faults = lines.flatMap((line) => /^Active fault: (.+)\.$/.exec(line)?.[1] ?? []);
    expect(faults).toEqual(facts.formatFaultsDuring(facts.operationAtLine(couldNotPlace.line)));
    if (counterexample === null) continue;
    for (const row of lines.filter((line) => line.startsWith('| ')).slice(2)) checkRow(row, facts);
    const weak = counterexample.operations.filter(({ isWeak }) => isWeak);
    const crashed = weak.filter(
      ({ isOwn, line }) => !isOwn && !facts.okCompletionOf(facts.operationAtLine(line)),
    ).length;
    const stated = (pattern: RegExp): number => Number(pattern.exec(section)?.[1] ?? 0);
    expect(stated(/(\d+) more operations with unknown outcome/)).toBe(crashed);
    expect(stated(/(\d+) more operations completed, but/)).toBe(weak.length - crashed);
  }
}

/**
 * @param isReread - reads the events from the history file, as `--explain` does for a small file
 */
async function checkMinimalHistories(
  verdict: JudgeVerdict,
  { model, reading }: GeneratedHistoryFile,
  isReread: boolean,
): Promise<void> {
  if (isReread)
    await writeHistoryExplanation(paths.history, verdict, { directory, stem: 'explain', reading });
  for (const [i, { counterexample }] of failuresInOrder(verdict).entries()) {
    if (counterexample === null) continue;
    const file = join(directory, `explain-${i + 1}.jsonl`);
    if (!isReread)
      writeFileSync(file, new CounterexampleHistory(counterexample).toJsonlLines().join(''));
    expect((await judgeFile(file, { model, isHinting: false })).verdict.valid).toBe(false);
  }
}

function checkRow(row: string, facts: ExplanationOracle): void {
  const [description, , process, node, from, to, line, role] = row
    .slice(1, -1)
    .split('|')
    .map((cell) => cell.trim());
  if (role === 'earlier history') return expect(row).not.toMatch(/unknown|line/);
  const recorded = facts.operationAtLine(line);
  const ok = facts.okCompletionOf(recorded);
  expect(description).toBe(facts.describeOperation(recorded));
  expect(process).toBe(facts.formatProcess(recorded).replace('process ', ''));
  expect(facts.formatOperationLine(recorded)).toContain(` on ${node}, `);
  expect([from, to]).toEqual([
    facts.formatEventTime(recorded.begin),
    ok ? facts.formatEventTime(ok) : '…',
  ]);
  expect(role?.startsWith('completed')).toBe(ok !== undefined);
}

async function checkPage(verdict: JudgeVerdict, facts: ExplanationOracle): Promise<void> {
  const subjects = listTimelineSubjects({ verdict, outcome: undefined });
  const { violations } = await readHistoryForPage(paths.history, subjects, {
    concurrency: undefined,
    finalReadsNs: Infinity,
  });
  for (const violation of violations) {
    const lastShown = Math.max(...violation.operations.map(({ begin, end }) => end ?? begin));
    const { bars } = layoutTimeline(violation, { step: 1, detail: 'key' });
    for (const { operation, caption, isKeyOperation } of bars) {
      if (operation.line < 0) continue;
      const recorded = facts.operationAtLine(operation.line);
      const { begin, end } = recorded;
      expect(operation).toMatchObject({
        client: facts.formatProcess(recorded),
        outcome: end?.type ?? 'info',
        begin: begin.index,
        end: end?.index ?? null,
        beginNs: begin.time,
        endNs: end?.time ?? null,
      });
      if (end?.type === 'ok') expect(operation.text).not.toContain('outcome unknown');
      const during = facts.faultsDuring(recorded).filter((fault) => fault.begin.index <= lastShown);
      const faults = during.map(({ begin: { f, value } }) => {
        const { fault } = value as { readonly fault?: number };
        return fault === undefined ? f : `fault ${fault + 1}`;
      });
      const parts = caption.replaceAll(' (affected)', '').split(' · ');
      expect(parts.filter((part) => part !== '' && part !== operation.node)).toEqual(
        isKeyOperation ? faults.slice(0, 2) : [],
      );
    }
  }
}

function checkSummaries(verdict: JudgeVerdict, facts: ExplanationOracle): void {
  const record: LoadedRunDirectory = {
    paths,
    reads: measureReads(paths, undefined),
    verdict,
    faults: [],
    gateFailures: [],
    exits: [],
    findings: [],
    missing: [],
    manifest: undefined,
    historyBytes: 0,
    statistics: undefined,
    load: undefined,
    outcome: undefined,
  };
  const summary = /on node (\w+), (.+):\n\n.+\n.+\n(.+), line (\d+) of history/g;
  const junit = /operation: (.+), line (\d+) of history.jsonl\nnode: (\w+)\nfault: ([^<\n]+)/g;
  const stated = [
    ...summaryMarkdown(record)
      .matchAll(summary)
      .map(([, node, faults, description, line]) => ({ node, faults, description, line })),
    ...junitXml(record)
      .replaceAll('&quot;', '"')
      .matchAll(junit)
      .map(([, description, line, node, faults]) => ({ node, faults, description, line })),
  ];
  expect(stated).toHaveLength(2 * verdict.failures.length);
  for (const { line, faults: statedFaults, ...claims } of stated) {
    const recorded = facts.operationAtLine(line);
    const faults = facts.formatFaultsDuring(recorded);
    const during = faults.length === 0 ? 'no fault was active' : `during ${faults.join(' and ')}`;
    // The summary shortens a long list.
    expect([during, truncate(during)]).toContain(statedFaults);
    expect(claims).toEqual({
      node: recorded.end?.servedBy ?? recorded.begin.node,
      description: facts.describeOperation(recorded),
    });
  }
}

/** @returns the checked failures; none if the history is linearizable or malformed */
async function checkReports(
  name: string,
  seed: number,
): Promise<readonly NonLinearizableKeyReport[]> {
  const facts = new ExplanationOracle(generateRecordedHistory(name, seed));
  const { text, model, reading, style } = facts.recording;
  writeFileSync(paths.history, text);
  const judged = await judgeFile(paths.history, { model, reading, isHinting: false }).catch(
    (error: unknown) => {
      // A falsified result may be one that the model cannot read.
      if (error instanceof UserError && error.code === 'GONG-E104') return undefined;
      throw error;
    },
  );
  if (judged?.verdict.valid !== false) return [];
  const verdict: JudgeVerdict = JSON.parse(JSON.stringify(judged.verdict));
  // The counts include the operations that produce an initial state.
  checkCounts(verdict, facts);
  for (const failure of verdict.failures) {
    checkFailure(failure, facts);
    checkTimeline(failure, facts);
  }
  if (verdict.stale.worst !== null) checkStaleRead(verdict.stale.worst, facts);
  checkTerminal(verdict, facts);
  checkDocument(verdict, facts);
  // Writing the files takes longer than everything else.
  await checkMinimalHistories(verdict, facts.recording, seed % 7 === 1);
  if (style === 'run') {
    checkSummaries(verdict, facts);
    await checkPage(verdict, facts);
  }
  return verdict.failures;
}

test.each([...MODELS.keys()])('reports on %s histories state only recorded facts', async (name) => {
  let failures = 0;
  // The search takes long on etcd histories.
  const histories = name === 'etcd' ? HISTORIES / 2 : HISTORIES;
  for (let seed = 1; seed <= histories; seed++) {
    try {
      failures += (await checkReports(name, seed)).length;
    } catch (cause) {
      throw new Error(`seed ${seed} fails`, { cause });
    }
  }
  expect(failures).toBeGreaterThan(0);
});
