import { join } from 'node:path';

export interface RunPaths {
  readonly root: string;
  readonly manifest: string;
  /** Every operation and fault, appended during the run. */
  readonly history: string;
  /** The observed node states over time, and the faults with their evidence. */
  readonly cluster: string;
  /** The messages of Maelstrom nodes. */
  readonly messages: string;
  readonly verdict: string;
  readonly stats: string;
  readonly summaryCsv: string;
  readonly opsCsv: string;
  readonly staleCsv: string;
  /** The measurements of `gong bench`. */
  readonly benchJson: string;
  readonly benchPage: string;
  readonly benchCsv: string;
  readonly benchSeriesCsv: string;
  /** The history of the probe that runs beside a benchmark of a store with replicas. */
  readonly visibilityHistory: string;
  /** One `.hgrm` file for each measurement. */
  readonly histogramsDir: string;
  /** With `gong bench --repeat`: the run directories of the earlier repetitions. */
  readonly repetitionsDir: string;
  readonly junit: string;
  readonly summaryMarkdown: string;
  readonly report: string;
  readonly runLog: string;
  /** The minimal counterexample and its explanation. */
  readonly failureDir: string;
  readonly logsDir: string;
  /** For a failed run, an archive of the data of each node. */
  readonly archiveDir: string;
}

export function runPaths(root: string): RunPaths {
  return {
    root,
    manifest: join(root, 'manifest.json'),
    history: join(root, 'history.jsonl'),
    cluster: join(root, 'cluster.jsonl'),
    messages: join(root, 'messages.jsonl'),
    verdict: join(root, 'verdict.json'),
    stats: join(root, 'stats.json'),
    summaryCsv: join(root, 'summary.csv'),
    opsCsv: join(root, 'ops.csv'),
    staleCsv: join(root, 'stale.csv'),
    benchJson: join(root, 'bench.json'),
    benchPage: join(root, 'bench.html'),
    benchCsv: join(root, 'bench.csv'),
    benchSeriesCsv: join(root, 'bench-series.csv'),
    visibilityHistory: join(root, 'visibility.jsonl'),
    histogramsDir: join(root, 'histograms'),
    repetitionsDir: join(root, 'repetitions'),
    junit: join(root, 'junit.xml'),
    summaryMarkdown: join(root, 'summary.md'),
    report: join(root, 'report.html'),
    runLog: join(root, 'run.log'),
    failureDir: join(root, 'failure'),
    logsDir: join(root, 'logs'),
    archiveDir: join(root, 'data'),
  };
}

/** Returns the path of a node's log, such as `logs/n2.log`. */
export function nodeLogPath(paths: RunPaths, node: string): string {
  return join(paths.logsDir, `${node}.log`);
}

/** The file that listings link to, for each kind of result other than a run. */
export const RESULT_PAGES = {
  nightly: 'index.html',
  hunt: 'hunt.html',
  benchmark: 'bench.html',
  comparison: 'comparison.html',
  sweep: 'sweep.html',
  'stale-reads': 'stale.html',
  simulation: 'trace.txt',
} as const;

export type ResultKindName = keyof typeof RESULT_PAGES;

/** The data and the Markdown summary of each kind of result that is not stored as a run. */
export const RESULT_FILES = {
  nightly: { json: 'night.json', markdown: 'summary.md' },
  hunt: { json: 'hunt.json', markdown: 'hunt.md' },
  comparison: { json: 'comparison.json', markdown: 'comparison.md' },
  sweep: { json: 'result.json', markdown: 'sweep.md' },
  'stale-reads': { json: 'stale.json', markdown: 'stale.md' },
} as const;
