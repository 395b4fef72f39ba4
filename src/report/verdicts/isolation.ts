import type { IsolationResult } from '../../../checker/index.ts';
import { plural } from '../../lib/text.ts';
import type { Diagnosis } from '../../results/diagnosis.ts';
import {
  forbiddenAnomalies,
  formatAnomaly,
  formatTolerance,
  listIsolationViolations,
  type RunIsolationResult,
} from '../../results/run-isolation.ts';
import type { JudgeVerdict } from '../../results/verdict.ts';
import { passedResult, type SuiteResult } from '../check-result.ts';
import { isolationHtml, isolationMarkdown } from '../isolation/documents.ts';
import { drawCycleAsText } from '../isolation/picture.ts';
import { formatIsolationResult } from '../isolation/text.ts';
import {
  describeAllowance,
  explainEdges,
  formatTransactionCounts,
  formatTransactions,
  summarizeIsolation,
} from '../isolation/wording.ts';
import { codeBlock } from '../markdown.ts';
import type { RunResults } from '../record.ts';
import { listDiagnosisLines, SHOWN_OPERATIONS_MAX } from '../text/diagnosis.ts';
import { labelLines, limitLines, withPriority } from '../text/fit-lines.ts';
import { NOTHING_PROVED, type VerdictView } from './view.ts';

const DIAGRAM_WIDTH_COLUMNS = 76;

const LIMIT_BY_METHOD: Readonly<Record<RunIsolationResult['by'], string>> = {
  dependencies: '',
  balances: ', as far as balances show',
  'key-groups': ', as far as key groups show',
};

export function viewIsolation(verdict: JudgeVerdict, result: RunIsolationResult): VerdictView {
  const { isolation, allow, anomalies } = result;
  return {
    name: 'isolation',
    headline: formatHeadline(verdict, result),
    breach: `breaks ${isolation}`,
    subject: plural(result.completed, 'committed transaction'),
    listed: { isolation, ...(allow && { allow }) },
    strongest: result.strongest.join(' '),
    listViolations: () => listIsolationViolations(result),
    listResults: (run) => listAnomalies(result, run),
    explain: () => formatIsolationResult(result, verdict),
    summarize: (checked) => [
      ...checked,
      ...withPriority(
        verdict.valid === false ? 6 : 1,
        labelLines('isolation', ...summarizeIsolation(result)),
      ),
    ],
    formatMarkdown: () => ({
      head: [],
      section: [
        '## Isolation',
        '',
        ...codeBlock(formatIsolationResult(result).trimEnd().split('\n')),
      ],
    }),
    describeForPage: ({ outcome }) => ({
      sentence: formatTransactionCounts(result),
      section: {
        id: 'isolation',
        title: 'Isolation',
        html: isolationHtml(result, outcome?.diagnoses?.[0]?.anomaly),
      },
    }),
    formatEvidence: () => (anomalies.length > 0 ? isolationMarkdown(result) : undefined),
    drawExample: (diagnosis) => drawCycle(result, diagnosis),
  };
}

function formatHeadline({ valid, completed }: JudgeVerdict, result: RunIsolationResult): string {
  const { isolation, by } = result;
  if (valid === false) return `ISOLATION BROKEN  ${isolation}`;
  if (valid === 'unknown') return `UNKNOWN  ${isolation}`;
  if (completed === 0) return 'NOTHING PROVED: no transaction committed';
  return `ISOLATION KEPT  ${isolation}${formatTolerance(result)}${LIMIT_BY_METHOD[by]}`;
}

/** Returns one result per anomaly, which fails if the level forbids it, and one for the level unless it is violated. */
function listAnomalies(result: RunIsolationResult, run: RunResults): readonly SuiteResult[] {
  const { isolation, anomalies, valid } = result;
  const summary = summarizeIsolation(result);
  const found = anomalies.map((anomaly): SuiteResult => {
    const [{ name, isAllowed }, sentence] = [anomaly, formatAnomaly(anomaly)];
    if (isAllowed) return passedResult(`${name}, which ${describeAllowance(anomaly, result)}`);
    const evidence = [
      explainEdges(anomaly),
      formatTransactions(anomaly),
      listDiagnosisLines(run, null),
    ].flat();
    const [title, details] = [`${name} violates ${isolation}`, [...evidence, ...summary]];
    const message = evidence.join('\n');
    return { status: 'failed', name, type: 'isolation', title, sentence, details, message };
  });
  if (valid === false) return found;
  if (valid === 'unknown') {
    const sentence = summary.join('; ');
    const unknown = { name: isolation, type: 'unknown', title: 'Unknown', sentence };
    return [{ ...unknown, status: 'undecided', line: `not decided: ${sentence}` }, ...found];
  }
  if (result.completed > 0) return [passedResult(isolation), ...found];
  return [{ ...NOTHING_PROVED, name: isolation, sentence: 'no transaction committed' }, ...found];
}

function drawCycle(result: IsolationResult, diagnosis: Diagnosis): readonly string[] | undefined {
  // After lost writes, the diagnosis may show another cycle than the verdict does under the same name.
  const anomaly = forbiddenAnomalies(result).find(
    ({ name, lines }) =>
      name === diagnosis.anomaly && diagnosis.operations.every(({ line }) => lines?.includes(line)),
  );
  if (anomaly === undefined) return undefined;
  const cycle = drawCycleAsText(anomaly.edges, DIAGRAM_WIDTH_COLUMNS);
  const transactions = limitLines(formatTransactions(anomaly), SHOWN_OPERATIONS_MAX, '');
  // The horizontal drawing has three rows.
  return [...(cycle.length === 3 ? cycle : []), ...transactions];
}
