import { plural } from '../lib/text.ts';
import { NODE_CRASHED } from '../results/cluster-log.ts';

import { formatAnomalyCount, describeAnomaly } from './text/anomalies.ts';
import { meaningOfExit } from './text/exit.ts';
import { summarizeCrashes, describeExit, hasCrashed } from './node-exit.ts';
import {
  describeAppliedEntry,
  describeExpectation,
  findMatchingExpectation,
} from './known-failures.ts';
import {
  type FailedResult,
  type PassedResult,
  type SkippedResult,
  type Suite,
  suiteElement,
  type SuiteAttributes,
  type TestCase,
  toXmlToken,
} from './junit-elements.ts';
import type { ReportFormat } from './format.ts';
import { writeAtomically } from '../results/atomic-file.ts';
import { formatProgram } from '../results/program.ts';
import type { RunRecord } from './record.ts';
import { formatOption } from './command-line.ts';
import { listThresholdResults } from './thresholds.ts';
import { writeXml } from './xml.ts';
import { type ViolatingOperation, type JudgeVerdict, findCulprits } from '../results/verdict.ts';
import { formatAnomaly, type RunIsolation } from '../results/run-isolation.ts';
import { explainEdges, summarizeIsolation, formatTransactions } from './isolation/wording.ts';
import { describeViolationSite, keyName } from './text/run-details.ts';

/** Valid keys are grouped into test cases of this size, or larger if there are very many. */
const KEYS_PER_CASE = 100;
const KEY_CASES_MAX = 500;
/** The maximum number of failed or undecided keys that get their own test case. */
const NAMED_KEYS_MAX = 200;

const PASSED_RESULT: PassedResult = { type: 'passed' };

export const junit: ReportFormat = {
  name: 'junit.xml',
  write: (path, record) => writeAtomically(path, junitXml(record)),
};

/**
 * Formats a run as JUnit XML, with one suite each for keys, node crashes, sanity checks,
 * thresholds, known failures and the run itself. It uses Ant's format, which Jenkins, GitLab and
 * GitHub actions also read. CI systems track suite and test case names over time, so they must not
 * change.
 */
export function junitXml(record: RunRecord): string {
  const suites = [
    linearizabilitySuite(record),
    crashSuite(record),
    sanityCheckSuite(record),
    thresholdSuite(record),
    knownFailureSuite(record),
    runErrorSuite(record),
  ].filter(({ cases }) => cases.length > 0);
  const facts = suiteAttributes(record);
  return writeXml({
    name: 'testsuites',
    children: suites.map((suite, id) => suiteElement(suite, id, facts)),
  });
}

function linearizabilitySuite({ verdict, outcome }: RunRecord): Suite {
  const name = 'linearizable';
  if (verdict === undefined) return { name, seconds: 0, cases: [] };
  if (verdict.transactions !== undefined) {
    const cases = isolationCases(verdict.transactions, outcome?.expectations?.excuses === true);
    return { name: 'isolation', seconds: verdict.elapsedNs / 1e9, cases };
  }
  const all = findCulprits(verdict);
  const failed = all.slice(0, NAMED_KEYS_MAX).map((culprit): TestCase => {
    const failure = verdict.failures.find(({ key }) => key === culprit.key);
    const excuse =
      failure === undefined
        ? undefined
        : findMatchingExpectation(outcome?.expectations ?? null, failure);
    const known = excuse === undefined ? '' : `known until ${excuse.expires}: ${excuse.reason}; `;
    const result: FailedResult | SkippedResult =
      excuse === undefined
        ? violationResult(culprit)
        : { type: 'skipped', message: `${known}${culprit.sentence}` };
    return { name: keyName(culprit.key), result };
  });
  const unnamed = verdict.keys.invalid - failed.length;
  if (unnamed > 0) {
    const excused = outcome?.expectations?.excuses === true;
    const message = `${plural(unnamed, 'more key is', 'more keys are')} not linearizable`;
    failed.push({
      name: 'more keys that failed',
      result: excused
        ? { type: 'skipped', message: `known; ${message}` }
        : { type: 'failure', kind: 'linearizable', message },
    });
  }
  const cases = [...failed, ...undecidedCases(verdict), ...validKeyCases(verdict)];
  return { name, seconds: verdict.elapsedNs / 1e9, cases };
}

function violationResult(culprit: ViolatingOperation): FailedResult {
  const details = [culprit.sentence, ...describeViolationSite(culprit)];
  return { type: 'failure', kind: 'linearizable', message: culprit.sentence, details };
}

function undecidedCases({ unknown, keys }: JudgeVerdict): readonly TestCase[] {
  const cases = unknown.slice(0, NAMED_KEYS_MAX).map(({ key, reason, operations }): TestCase => {
    const message = `not decided (${reason}), ${operations} operations`;
    return { name: keyName(key), result: { type: 'error', kind: 'unknown', message } };
  });
  const more = keys.unknown - cases.length;
  if (more > 0) {
    const message = `${plural(more, 'more key was', 'more keys were')} not decided`;
    cases.push({
      name: 'more keys that were not decided',
      result: { type: 'error', kind: 'unknown', message },
    });
  }
  return cases;
}

/** Valid keys are counted rather than named, because the verdict does not list them. */
function validKeyCases({ keys, completed, valid }: JudgeVerdict): readonly TestCase[] {
  if (keys.total === 0 || completed === 0) {
    const result: FailedResult = {
      type: 'error',
      kind: 'proved-nothing',
      message: 'no operation completed: nothing was proved',
    };
    return valid === true ? [{ name: 'the history', result }] : [];
  }
  const size = Math.max(KEYS_PER_CASE, Math.ceil(keys.valid / KEY_CASES_MAX));
  const cases: TestCase[] = [];
  for (let first = 1; first <= keys.valid; first += size) {
    const last = Math.min(first + size - 1, keys.valid);
    cases.push({ name: `keys that hold, ${first} to ${last}`, result: PASSED_RESULT });
  }
  return cases;
}

function crashSuite({ exits }: RunRecord): Suite {
  const { listed, more } = summarizeCrashes(exits);
  const cases = listed.map(({ node, description, lastLines = [] }, i): TestCase => {
    const details = [description, ...lastLines];
    const result: FailedResult = {
      type: 'failure',
      kind: NODE_CRASHED,
      message: description,
      details,
    };
    return { name: `node ${node} crashed (${i + 1})`, result };
  });
  if (more > 0) {
    const message = `nodes crashed ${more} more times`;
    const result: FailedResult = { type: 'failure', kind: NODE_CRASHED, message };
    cases.push({ name: 'more nodes that crashed', result });
  }
  return { name: 'nodes', seconds: 0, cases };
}

function sanityCheckSuite({ gateFailures, outcome }: RunRecord): Suite {
  const failed = gateFailures.map(({ gate, sentence }): TestCase => {
    return { name: gate, result: { type: 'failure', kind: 'gate', message: sentence } };
  });
  const kept = (outcome?.gatesKept ?? []).map((name): TestCase => ({
    name,
    result: PASSED_RESULT,
  }));
  return { name: 'gates', seconds: 0, cases: [...failed, ...kept] };
}

function thresholdSuite({ statistics }: RunRecord): Suite {
  const cases = listThresholdResults(statistics).map(({ text, shown, kept }): TestCase => {
    const broken: FailedResult = {
      type: 'failure',
      kind: 'threshold',
      message: `${text}: ${shown}`,
    };
    return { name: text, result: kept ? PASSED_RESULT : broken };
  });
  return { name: 'thresholds', seconds: 0, cases };
}

function knownFailureSuite({ outcome }: RunRecord): Suite {
  const { entries = [], file = '' } = outcome?.expectations ?? {};
  const cases = entries.map((entry): TestCase => {
    const message = describeAppliedEntry(entry, file);
    const name = describeExpectation(entry.expectation);
    const expired: FailedResult = { type: 'failure', kind: 'expired', message };
    const result: Record<typeof entry.outcome, TestCase['result']> = {
      seen: PASSED_RESULT,
      expired,
      'not-seen': { type: 'skipped', message },
      undecided: { type: 'skipped', message },
    };
    return { name, result: result[entry.outcome] };
  });
  const excused = (outcome?.anomalies ?? [])
    .filter(({ excusedBy }) => excusedBy === 'expectation')
    .map((anomaly): TestCase => {
      const message = describeAnomaly(anomaly);
      return { name: `excused: ${anomaly.kind}`, result: { type: 'skipped', message } };
    });
  return { name: 'known failures', seconds: 0, cases: [...cases, ...excused] };
}

/** Reports problems of the run itself as errors, which CI can treat as worth a retry. */
function runErrorSuite({ outcome, exits, verdict, statistics, missing }: RunRecord): Suite {
  // An exit that a user's fault script may have caused is not an error.
  const unexplained = exits.filter((exit) => !hasCrashed(exit) && exit.explainedBy === undefined);
  const ended = unexplained.map((exit): FailedResult => {
    return { type: 'error', kind: 'node', message: describeExit(exit) };
  });
  const errors = (outcome?.errors ?? []).map(({ code, what, why }): FailedResult => {
    return { type: 'error', kind: code, message: `${what}: ${why}` };
  });
  const cases: TestCase[] = [...errors, ...ended].map((result, i) => {
    return { name: `${result.kind} (${i + 1})`, result };
  });
  const isInterrupted = outcome?.interrupted === true;
  if (outcome === undefined || isInterrupted || verdict === undefined) {
    const message = isInterrupted ? 'the run was interrupted' : 'the run is incomplete';
    const whole: FailedResult = { type: 'error', kind: 'partial', message, details: missing };
    cases.push({ name: 'the run reached its end', result: whole });
  } else cases.push({ name: 'the run reached its end', result: PASSED_RESULT });
  const seconds = statistics === undefined ? 0 : (statistics.endNs - statistics.startNs) / 1e9;
  return { name: 'run', seconds, cases };
}

function suiteAttributes({ manifest, outcome, verdict }: RunRecord): SuiteAttributes {
  const packageName = ['gong', manifest?.target, manifest?.workload]
    .filter((part) => part !== undefined)
    .map((part) => toXmlToken(part))
    .join('.');
  const properties = {
    'planted-bug': manifest?.plantedBug,
    program: manifest === undefined ? undefined : formatProgram(manifest),
    seed: manifest?.seed,
    nodes: manifest?.nodes,
    model: manifest?.model,
    isolation: manifest?.isolation,
    'strongest-isolation': verdict?.transactions?.strongest.join(' ') || undefined,
    anomalies: outcome?.anomalies?.map(formatAnomalyCount).join(', ') || undefined,
    nemesis: manifest === undefined ? undefined : formatOption(manifest.config, 'nemesis'),
    gong: manifest?.gong,
    exit: outcome === undefined ? undefined : `${outcome.exit} ${meaningOfExit(outcome.exit)}`,
  };
  return { packageName, startedAt: manifest?.startedAt, properties };
}

/**
 * Returns one test case per anomaly, which fails if the isolation level forbids it, and one for the
 * level unless it is violated.
 *
 * @param isKnown - true if `--expect` excuses the violation
 */
function isolationCases(result: RunIsolation, isKnown: boolean): readonly TestCase[] {
  const { isolation, anomalies, valid } = result;
  const found = anomalies.map((anomaly): TestCase => {
    const { name, isAllowed } = anomaly;
    const message = formatAnomaly(anomaly);
    if (isAllowed) return { name: `${name}, which ${isolation} allows`, result: PASSED_RESULT };
    if (isKnown) return { name, result: { type: 'skipped', message: `known; ${message}` } };
    const details = [
      ...explainEdges(anomaly),
      ...formatTransactions(anomaly),
      ...summarizeIsolation(result),
    ];
    return { name, result: { type: 'failure', kind: 'isolation', message, details } };
  });
  return valid === false
    ? found
    : [{ name: isolation, result: isolationLevelResult(result) }, ...found];
}

function isolationLevelResult(result: RunIsolation): TestCase['result'] {
  if (result.valid === 'unknown') {
    return { type: 'error', kind: 'unknown', message: summarizeIsolation(result).join('; ') };
  }
  if (result.completed > 0) return { type: 'passed' };
  return { type: 'error', kind: 'proved-nothing', message: 'no transaction committed' };
}
