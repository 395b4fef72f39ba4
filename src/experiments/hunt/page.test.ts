import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { createSampleRunDirectory } from '../../report/testing/sample-run.ts';
import { writeHunt } from '../browse/testing/sample-results.ts';
import { renderStoredHuntPage } from './page.ts';

/** Returns the markup without the style and the script. */
function bodyOf(page: string): string {
  return page.slice(page.indexOf('<body>'), page.lastIndexOf('<script>'));
}

test('the page of a hunt opens with its finding and the timeline of its run, and folds the coverage', async () => {
  using project = new ScratchProject();
  using run = await createSampleRunDirectory({ isStale: true });
  const directory = await writeHunt(project.root, 11, run.paths.root);
  const body = bodyOf(readFileSync(path.join(directory, 'hunt.html'), 'utf8'));
  expect(
    body.match(/class="finding bad"|data-timeline|class="tiles"|<details|<table/g)?.slice(0, 5),
  ).toEqual(['class="finding bad"', 'data-timeline', 'class="tiles"', '<details', '<table']);
  expect(body).toContain('&quot;isCulprit&quot;:true');
  expect(body).not.toContain('result-grid');

  rmSync(run.paths.history);
  const withoutHistory = bodyOf(await renderStoredHuntPage(directory));
  expect(withoutHistory).toContain('class="finding bad"');
  expect(withoutHistory).not.toContain('data-timeline');
});

test('the page of a hunt without findings opens with its figures, and shows the coverage', async () => {
  using project = new ScratchProject();
  const body = bodyOf(await renderStoredHuntPage(await writeHunt(project.root, 11)));
  expect(body).toMatch(/<dt>passed trials<\/dt><dd><strong>2<.*<\/header>/s);
  expect(body).not.toContain('<details');
});
