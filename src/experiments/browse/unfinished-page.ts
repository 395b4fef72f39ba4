import path from 'node:path';
import { renderLink, renderList, renderResultPage } from '../../report/html/result-page.ts';
import { linkToExistingFile, linkToRun } from '../../report/html/result-grid.ts';
import type { UnfinishedResult } from '../../results/unfinished.ts';

export function renderUnfinishedPage(
  folder: string,
  noun: string,
  { findings, replays }: UnfinishedResult,
): Promise<string> {
  const items = findings.map(({ text, directory }) => {
    // The runs of a comparison or a sweep lie inside its own directory.
    const inside = directory?.split(`/${path.basename(folder)}/`)[1];
    const href =
      inside === undefined
        ? linkToRun(folder, directory)
        : linkToExistingFile(folder, [path.join(folder, inside, 'summary.md')]);
    return renderLink(text, href);
  });
  return renderResultPage({
    headline: `Unfinished ${noun}`,
    tone: 'doubt',
    summary: 'The command is still running, was killed, or could not save its result.',
    sections: [
      {
        id: 'findings',
        title: 'Findings so far',
        content: [renderList(items) ?? 'No finished run has failed.'],
      },
      {
        id: 'replays',
        title: 'Replay commands',
        content: replays.map((command) => ({ type: 'command', command })),
      },
    ],
  });
}
