import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { EXIT } from '../../lib/exit-codes.ts';
import { lastLines } from '../../lib/log-tail.ts';
import { plural } from '../../lib/text.ts';
import { findFastestMeasurement } from '../../report/bench.ts';
import { RESULT_PAGES, type ResultKindName, runPaths } from '../../results/paths.ts';
import { readStoredResult } from '../../results/stored-result.ts';
import { readUnfinishedResult, UNFINISHED_FILE } from '../../results/unfinished.ts';
import { readBenchJson } from '../bench/document.ts';
import { HUNT_FILE, HUNT_PAGE_FILE, readHunt } from '../hunt/stored.ts';
import { describeHuntOutcome } from '../hunt/text.ts';
import { PAGE_FILE, RESULT_FILE } from '../nightly/find-nightly-runs.ts';
import { readStaleReport, STALE_FILE, STALE_PAGE_FILE } from '../stale/stored.ts';

export interface ResultSummary {
  /** Null if the result is unfinished or unreadable. */
  readonly exit: number | null;
  readonly summary: string;
  /** In ISO 8601 format. The default is the time in the name of the directory. */
  readonly startedAt?: string | undefined;
}

/** A kind of result other than a run. A run directory may also hold a benchmark or stale reads. */
export interface ResultKind {
  readonly name: ResultKindName;
  /** The name in sentences and headings, in the singular. */
  readonly noun: string;
  /** The file that identifies a directory of this kind. */
  readonly marker: string;
  /** The file that listings link to. */
  readonly page: string;
  /** Renders `page`; absent if that file is not generated. Pages are loaded late, for `gong ls`. */
  readonly render?: (directory: string) => Promise<string>;
  /** @throws if the files of the result are corrupt */
  readonly summarize: (
    directory: string,
    files: readonly string[],
  ) => ResultSummary | Promise<ResultSummary>;
}

// Each schema checks only the fields that a listing shows, and that every released version wrote.
const NIGHTLY_SCHEMA = z.object({
  exit: z.int(),
  suite: z.string(),
  cells: z.array(z.object({ runs: z.int() })),
  findings: z.array(z.object({ name: z.string() })),
});
const COMPARISON_SCHEMA = z.object({
  exit: z.int(),
  sentence: z.string(),
});
const SWEEP_SCHEMA = z.object({
  exit: z.int(),
  combinations: z.array(z.object({ name: z.string() })),
  runs: z.array(z.object({ startedAt: z.string().nullish() })),
});

const LISTED_NAMES_MAX = 3;

function listNames(all: readonly { readonly name: string }[]): string {
  const names = all.slice(0, LISTED_NAMES_MAX).map(({ name }) => name);
  const more = all.length - names.length;
  return [...names, ...(more > 0 ? [`and ${more} more`] : [])].join('; ');
}

export const RESULT_KINDS: readonly ResultKind[] = [
  {
    name: 'nightly',
    noun: 'nightly run',
    marker: RESULT_FILE,
    page: PAGE_FILE,
    render: async (at) => (await import('../nightly/page.ts')).renderStoredNightlyPage(at),
    summarize(directory) {
      const file = path.join(directory, RESULT_FILE);
      const { exit, suite, cells, findings } = readStoredResult(file, NIGHTLY_SCHEMA);
      const runs = cells.reduce((sum, cell) => sum + cell.runs, 0);
      const found = findings.length === 0 ? 'nothing found' : `found ${listNames(findings)}`;
      return { exit, summary: `${suite}, ${plural(runs, 'run')}: ${found}` };
    },
  },
  {
    name: 'hunt',
    noun: 'hunt',
    marker: HUNT_FILE,
    page: HUNT_PAGE_FILE,
    render: async (at) => (await import('../hunt/page.ts')).renderStoredHuntPage(at),
    summarize(directory) {
      const { result } = readHunt(directory);
      const { exit, target, plantedBug, findings, trialLog } = result;
      const subject = plantedBug === null ? target : `${target} with the planted bug ${plantedBug}`;
      const found =
        findings.length === 0 ? describeHuntOutcome(result) : `found ${listNames(findings)}`;
      return { exit, summary: `${subject}, ${plural(trialLog.length, 'trial')}: ${found}` };
    },
  },
  {
    name: 'benchmark',
    noun: 'benchmark',
    marker: 'bench.json',
    page: RESULT_PAGES.benchmark,
    render: async (at) => (await import('../bench/page.ts')).renderStoredBenchPage(at),
    async summarize(directory) {
      const json = await readBenchJson(runPaths(directory));
      const { exit, target, nodes, commit, plantedBug } = json;
      const fastest = findFastestMeasurement(json);
      const subject = [
        `${target} × ${nodes}`,
        ...(plantedBug ? [`planted bug ${plantedBug}`] : []),
        ...(commit ? [`commit ${shortenCommit(commit)}`] : []),
      ];
      const figure = fastest?.perSecond
        ? `up to ${fastest.perSecond.value.toFixed(0)} ok/s (${fastest.name})`
        : 'no measurement';
      return {
        exit: json.unfinished === true ? null : z.int().parse(exit),
        summary: `${subject.join(', ')}: ${figure}`,
      };
    },
  },
  {
    name: 'comparison',
    noun: 'comparison',
    marker: 'comparison.json',
    page: RESULT_PAGES.comparison,
    render: async (at) => (await import('../compare/page.ts')).renderStoredComparisonPage(at),
    summarize(directory) {
      const file = path.join(directory, 'comparison.json');
      const { exit, sentence } = readStoredResult(file, COMPARISON_SCHEMA);
      return { exit, summary: sentence };
    },
  },
  {
    name: 'sweep',
    noun: 'sweep',
    marker: 'sweep.json',
    page: RESULT_PAGES.sweep,
    render: async (at) => (await import('../sweep/page.ts')).renderStoredSweepPage(at),
    summarize(directory, files) {
      const created = statSync(path.join(directory, 'sweep.json')).mtime.toISOString();
      if (!files.includes('result.json'))
        return { exit: null, summary: 'the sweep has not finished', startedAt: created };
      const file = path.join(directory, 'result.json');
      const { exit, combinations, runs } = readStoredResult(file, SWEEP_SCHEMA);
      const [startedAt = created] = runs.flatMap((run) => run.startedAt ?? []).toSorted();
      return {
        exit,
        summary: `${plural(runs.length, 'run')}: ${listNames(combinations)}`,
        startedAt,
      };
    },
  },
  {
    name: 'stale-reads',
    noun: 'stale-read report',
    marker: STALE_FILE,
    page: STALE_PAGE_FILE,
    render: async (at) => (await import('../stale/page.ts')).renderStoredStalePage(at),
    summarize(directory) {
      const { exit, summary, startedAt } = readStaleReport(directory);
      return { exit, summary, startedAt };
    },
  },
  {
    name: 'simulation',
    noun: 'failed simulation',
    marker: 'trace.txt',
    page: RESULT_PAGES.simulation,
    summarize(directory) {
      const tail = lastLines(path.join(directory, 'trace.txt')).join('\n');
      const invariant = /VIOLATION of (\S+)/.exec(tail)?.[1] ?? 'an invariant';
      return { exit: EXIT.violation, summary: `violation of ${invariant}` };
    },
  },
];

/** Abbreviates a Git hash, and keeps a suffix such as `-dirty` and any other name. */
export function shortenCommit(commit: string): string {
  return commit.replace(/^([\da-f]{7})[\da-f]+(?=-|$)/, '$1');
}

/** Returns the kinds of result in a directory. An unfinished result hides any earlier reports. */
export function findResultKinds(
  directory: string,
  hasFile = (name: string): boolean => existsSync(path.join(directory, name)),
): readonly ResultKind[] {
  const unfinished = hasFile(UNFINISHED_FILE) ? readUnfinishedResult(directory) : undefined;
  const kind = RESULT_KINDS.find(({ name }) => name === unfinished?.kind);
  if (unfinished === undefined || kind === undefined)
    return RESULT_KINDS.filter(({ marker }) => hasFile(marker));
  const summary = `the ${kind.noun} has not finished; so far: ${unfinished.findings[0]?.text ?? 'no finding'}`;
  return [
    {
      ...kind,
      marker: UNFINISHED_FILE,
      render: async (at) =>
        (await import('./unfinished-page.ts')).renderUnfinishedPage(at, kind.noun, unfinished),
      // Only the name of a sweep has no start time.
      summarize: async (at) => ({
        ...(kind.name === 'sweep' && (await kind.summarize(at, []))),
        exit: null,
        summary,
      }),
    },
  ];
}
