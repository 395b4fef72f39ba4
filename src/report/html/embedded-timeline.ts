import type { EmbeddedTimelineData } from '../browser/data.ts';
import { findDecidingWorkload } from '../deciding-workload.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { readClusterLogForPage } from './cluster-pass.ts';
import { readHistoryForPage } from './history-pass.ts';
import { escapedHtml, type SafeHtml } from './html.ts';
import { listTimelineSubjects } from './timeline-subjects.ts';

/**
 * Renders one timeline of a run for another page; undefined if the run has no violation or no history.
 *
 * @param title - the title of the diagnosis to draw. The default is the first timeline of the run.
 */
export async function renderRunTimeline(
  run: LoadedRunDirectory,
  title: string | undefined,
): Promise<SafeHtml | undefined> {
  const all = run.workloads ?? [run];
  const diagnosed = all.filter(({ outcome }) =>
    outcome?.diagnoses?.some((one) => one.title === title),
  );
  const record = findDecidingWorkload(diagnosed.length > 0 ? diagnosed : all);
  const subjects = listTimelineSubjects(record);
  const subject = subjects.find(({ label }) => label === title) ?? subjects[0];
  if (subject === undefined || record.historyBytes === undefined) return undefined;
  const cluster = await readClusterLogForPage(record.paths.cluster);
  const clients = { concurrency: record.manifest?.config['concurrency'], ...cluster };
  const { violations } = await readHistoryForPage(record.paths.history, [subject], clients);
  if (violations.length === 0) return undefined;
  const data: EmbeddedTimelineData = { violations, nodes: { lanes: cluster.lanes } };
  return escapedHtml`<div data-timeline="${JSON.stringify(data)}"></div>`;
}
