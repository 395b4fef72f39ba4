import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { readCharts, readTable } from '../../dev/testing/page-content.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';
import { NightlyLog } from '../nightly/log.ts';
import { refreshNightlyPages } from '../nightly/save.ts';
import { listPageLinks } from './page-links.ts';
import { writeFiles, writeHunt, writeNight } from './testing/sample-results.ts';

const read = (...names: readonly string[]): string => readFileSync(path.join(...names), 'utf8');

function listGridLinks(page: string): readonly string[] {
  const grid = page.split('class="result-grid"')[1]?.split('</table>')[0] ?? '';
  return Array.from(grid.matchAll(/href="([^"]*)"/g), ([, href = '']) => href);
}

test('a cell of the nightly grid links to its worst run, else to its night, else to a section', async () => {
  using project = new ScratchProject();
  const { root } = project;
  writeFiles(path.join(root, 'nightly', 'a b'), { 'report.html': '' });
  const failed = { exit: 1, finding: 'lost write' };
  rmSync(
    await writeNight(root, 18, [{ cell: 'kv', ...failed, directory: 'results/nightly/deleted' }]),
    { recursive: true },
  );
  const kept = await writeNight(root, 19, [{ cell: 'kv' }, { cell: 'set' }]);
  await writeNight(root, 20, [{ cell: 'of another shard' }]);
  const runs = [
    { cell: 'kv', ...failed, directory: '/elsewhere/nightly/a b' },
    { cell: 'kv' },
    { cell: 'set' },
  ];
  const folder = await writeNight(root, 21, runs);
  const page = read(folder, 'index.html');
  expect(readTable(page, 'Combinations by date')).toEqual([
    ['combination', '12-21', '12-19', '12-18'],
    ['kv', '✕ 2', '✓ 1', '✕ 1'],
    ['set', '✓ 1', '✓ 1', '–'],
  ]);
  const night = '../20261219T020000Z-nightly/index.html';
  expect(listGridLinks(page)).toEqual([
    '../../nightly/a%20b/report.html',
    night,
    '#earlier',
    '#combination-2',
    night,
  ]);
  expect(readTable(page, 'Injected faults')).toEqual([
    ['combination', 'runs', 'kill', 'partition'],
    ['kv', '2', '4', '1'],
    ['set', '1', '2', '2'],
  ]);
  expect([...readCharts(page).keys()]).toContain('Cluster states reached: 4');

  await writeNight(root, 22, [{ cell: 'kv' }]);
  rmSync(kept, { recursive: true });
  const nights = path.dirname(folder);
  await refreshNightlyPages(nights, 'nightly', new NightlyLog(path.join(nights, 'log.jsonl')));
  const refreshed = read(folder, 'index.html');
  expect(listPageLinks(refreshed)).not.toContain(night);
  expect(readTable(refreshed, 'Combinations by date')[0]).not.toContain('12-22');
});

test('the grid of a hunt shows the earlier hunts of the same target and planted bug', async () => {
  using project = new ScratchProject();
  const { root } = project;
  const run = writeFiles(path.join(root, 'hunt', 'one'), { 'report.html': '' });
  await writeHunt(root, 17);
  await writeHunt(root, 18, undefined, { target: 'etcd' });
  await writeHunt(root, 19, undefined, { plantedBug: 'no-fsync' });
  writeFiles(await writeHunt(root, 20), { 'hunt.json': '{' });
  const page = read(await writeHunt(root, 21, run), 'hunt.html');
  expect(readTable(page, 'Combinations by date')).toEqual([
    ['combination', '12-21', '12-17'],
    ['kv/lease', '✓ 1', '✓ 1'],
    ['register/lease', '✕ 1', '✓ 1'],
  ]);
  const earlier = '../20261217T090000Z-1/hunt.html';
  expect(listGridLinks(page)).toEqual(['#trial-1', earlier, '../../hunt/one/report.html', earlier]);
});
