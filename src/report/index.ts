export { addAnomalies } from './anomalies.ts';
export { formatRunCommand, shellQuote, withoutDefectFlag } from './command-line.ts';
export { githubAnnotations } from './annotations.ts';
export { describeEarlyEnd } from './text/run-details.ts';
export { meaningOfExit } from './text/exit.ts';
export {
  renderExplanationFiles,
  type ExplanationFile,
  type ExplainedFailure,
} from './failure/document.ts';
export { summarizeCrashes, describeExit, hasCrashed } from './node-exit.ts';
export { describeFault, formatVictims } from './text/faults.ts';
export {
  JSON_SCHEMA_VERSION,
  type ListedRun,
  type RunListJson,
  buildReportJson,
  buildRunJson,
} from './json.ts';
export { describeExpectations } from './known-failures.ts';
export { renderReportPage } from './html/index.ts';
export { type NamedRun, sideBySidePage } from './html/side-by-side.ts';
export { listRuns, readListedRun, listRunDirectories } from './list.ts';
export { OPS_CSV_HISTORY_BYTES_MAX, opsCsvNote } from './ops-csv-limit.ts';
export { readRunRecord, type RunFacts, type RunRecord } from './record.ts';
export { timeSinceLastWrite } from './record.ts';
export { describeStaleness } from './text/staleness.ts';
export { explain, explainFailure } from './text/verdict.ts';
export { describeThreshold, listThresholdResults } from './thresholds.ts';
export { writeReports, type WrittenReports } from './write.ts';
