import { capitalize, plural } from '../../lib/text.ts';
import { readExcuseDecision } from '../../results/excuses.ts';
import type { FindingBox } from '../browser/data.ts';
import { type CheckResult, listLines, selectSuite } from '../check-result.ts';
import { listCheckResults } from '../check-results.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { describeAnomaly, describeLossCheck } from '../text/anomalies.ts';
import { nameCoveredViolations, suggestAllowDocumented } from '../text/excuses.ts';
import { truncateAndSanitize } from './texts.ts';
import { describeFailurePlace, describeStorageUsage } from '../text/storage.ts';

const FINDING_LINES_MAX = 60;

/** Lists the results of a run other than the verdict, with problems first. */
export function buildNonVerdictFindings(record: LoadedRunDirectory): readonly FindingBox[] {
  const results = listCheckResults(record);
  const tone = selectSuite(results, 'protocol', 'failed').length > 0 ? 'bad' : 'doubt';
  const crashes = selectSuite(results, 'nodes').flatMap(({ sentence, log }) =>
    log?.lines.length ? [`${sentence}; last lines of ${log.file}:`, ...log.lines] : sentence,
  );
  const findings: readonly FindingBox[] = [
    summarizeCoveredViolations(record),
    { title: 'Loss windows', tone: 'doubt', lines: describeLossCheck(record.outcome?.losses) },
    { title: 'Protocol and progress', tone, lines: listLines(results, 'protocol') },
    { title: 'Node crashes', tone: 'bad', lines: crashes },
    { title: 'Storage fault before the failure', tone: 'bad', lines: describeFailurePlace(record) },
    { title: 'Storage sites', tone: 'good', lines: describeStorageUsage(record) },
    summarizeSanityChecks(results, record.verdict?.valid === false),
    ...summarizeThresholds(results),
    { title: 'Other problems', tone: 'doubt', lines: listLines(results, 'run', 'history') },
    { title: 'Known failures', tone: 'doubt', lines: listLines(results, 'known failures') },
    { title: 'Missing data', tone: 'doubt', lines: record.missing },
  ];
  return findings
    .filter(({ lines }) => lines.length > 0)
    .map((finding) => ({ ...finding, lines: truncateFindingLines(finding.lines) }))
    .toSorted((a, b) => Number(a.tone === 'good') - Number(b.tone === 'good'));
}

function summarizeCoveredViolations(record: LoadedRunDirectory): FindingBox {
  const { isApplied } = readExcuseDecision(record.outcome);
  const lines = (record.outcome?.anomalies ?? [])
    .filter(({ excusedBy }) => excusedBy !== null)
    .map((one) => describeAnomaly(one, isApplied));
  const title = `${capitalize(nameCoveredViolations(record))} violations`;
  return { title, tone: 'doubt', lines: [...lines, ...suggestAllowDocumented(record)] };
}

function summarizeSanityChecks(results: readonly CheckResult[], isViolated: boolean): FindingBox {
  const kept = selectSuite(results, 'gates', 'passed').map(({ sentence }) => sentence);
  const lines = [...listLines(results, 'gates')];
  if (lines.length === 0) {
    return { title: `${plural(kept.length, 'sanity check')} passed`, tone: 'good', lines: kept };
  }
  if (kept.length > 0) lines.push(`${plural(kept.length, 'other check')} passed`);
  if (isViolated) return { title: 'Sanity checks failed', tone: 'doubt', lines };
  return { title: 'Sanity checks failed: this run proved nothing', tone: 'bad', lines };
}

function summarizeThresholds(results: readonly CheckResult[]): readonly FindingBox[] {
  const byStatus = Map.groupBy(
    selectSuite(results, 'thresholds'),
    (one) => one.status === 'passed',
  );
  return [...byStatus].map(([isKept, some]) => ({
    title: `${plural(some.length, 'threshold')} ${isKept ? 'passed' : 'broken'}`,
    tone: isKept ? 'good' : 'bad',
    lines: listLines(some, 'thresholds'),
  }));
}

function truncateFindingLines(lines: readonly string[]): readonly string[] {
  const shown = lines.slice(0, FINDING_LINES_MAX).map((line) => truncateAndSanitize(line, 1_000));
  const more = lines.length - shown.length;
  return more === 0 ? shown : [...shown, `… and ${more} more`];
}
