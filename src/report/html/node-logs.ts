import { createReadStream } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { nodeLogPath } from '../../results/paths.ts';
import type { ChartData, NodeLogLine } from '../browser/data.ts';
import type { LoadedRunDirectory } from '../record.ts';
import type { ClusterScanResult } from './cluster-pass.ts';
import { LogLineClock } from './log-times.ts';
import { truncateAndSanitize } from './texts.ts';

/** These limits bound the size of the page, whatever the size of the logs. */
const SHOWN_LINES_MAX = 2_000;
const LINE_BYTES_MAX = 300;
/** The lines are sampled evenly from this many intervals of the run. */
const INTERVAL_COUNT = 60;
/** Within this distance of the first diagnosis, the intervals are much shorter. */
const NEAR_VIOLATION_NS = 2 * SECOND;
const NEAR_INTERVAL_NS = 25 * MILLISECOND;

/** Selects log lines of all nodes: all lines if they are few, and otherwise most near the violation. */
export async function readNodeLogsForPage(
  { paths, manifest, outcome }: LoadedRunDirectory,
  { lanes, logGrowth, endNs }: ClusterScanResult,
): Promise<Pick<ChartData, 'logLines' | 'logLinesLeftOut'>> {
  const nearNs = outcome?.diagnoses?.[0]?.operations.map(({ invokeTime }) => invokeTime) ?? [];
  const intervalOf = (timeNs: number): number =>
    nearNs.some((ns) => Math.abs(ns - timeNs) < NEAR_VIOLATION_NS)
      ? -1 - Math.floor(timeNs / NEAR_INTERVAL_NS)
      : Math.floor((INTERVAL_COUNT * timeNs) / Math.max(1, endNs));
  const linesMax = Math.floor(SHOWN_LINES_MAX / lanes.length);
  const selected: NodeLogLine[] = [];
  let total = 0;
  for (const { node } of lanes) {
    const clock = new LogLineClock(manifest?.startedAt ?? '', endNs, logGrowth.get(node));
    const intervals = new Map<number, (NodeLogLine & { readonly offset: number })[]>();
    await forEachLine(nodeLogPath(paths, node), (text, offset) => {
      total++;
      const time = clock.timeOf(text, offset);
      if (time === undefined) return;
      const lines = getOrCreate(intervals, intervalOf(time.timeNs), () => []);
      if (lines.length < linesMax) lines.push({ node, ...time, text, offset });
    });
    const sample = [...intervals.values()]
      .flatMap((lines) => lines.map((line, rank) => ({ line, rank })))
      .toSorted((a, b) => a.rank - b.rank)
      .slice(0, linesMax)
      .toSorted((a, b) => a.line.offset - b.line.offset);
    for (const {
      line: { offset: _, text, ...rest },
    } of sample)
      selected.push({
        ...rest,
        text: truncateAndSanitize(
          stripVTControlCharacters(text).replaceAll('\t', '  '),
          2 * LINE_BYTES_MAX,
        ),
      });
  }
  return {
    logLines: selected.toSorted((a, b) => a.timeNs - b.timeNs),
    logLinesLeftOut: total - selected.length,
  };
}

/** Visits the start of every line that is not blank. A missing or unreadable log has no lines. */
async function forEachLine(
  path: string,
  visit: (text: string, offset: number) => void,
): Promise<void> {
  let [text, lineOffset, chunkOffset] = ['', 0, 0];
  const endLine = (endOffset: number): void => {
    const isCut = endOffset - lineOffset > LINE_BYTES_MAX;
    if (text.trim() !== '') visit(`${text.trimEnd()}${isCut ? '…' : ''}`, lineOffset);
    [text, lineOffset] = ['', endOffset + 1];
  };
  try {
    for await (const chunk of createReadStream(path, {
      highWaterMark: 1 << 20,
    }) as AsyncIterable<Buffer>) {
      for (let start = 0; start < chunk.length;) {
        const newline = chunk.indexOf(0x0a, start);
        const end = newline < 0 ? chunk.length : newline;
        text += chunk.toString(
          'utf8',
          start,
          Math.min(end, lineOffset + LINE_BYTES_MAX - chunkOffset),
        );
        if (newline >= 0) endLine(chunkOffset + newline);
        start = end + 1;
      }
      chunkOffset += chunk.length;
    }
    endLine(chunkOffset);
  } catch {
    // A cluster that Gong did not start has no logs.
  }
}
