import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import type { ListedRun } from '../report/index.ts';
import { formatRunTable } from './ls.ts';
import { createDiscardingStream } from '../dev/testing/fake-terminal.ts';

const RUN: ListedRun = {
  directory: 'results/run/20261121T082207Z-7',
  startedAt: '2026-11-21T08:22:07.123Z',
  valid: false,
  completed: 812,
  exit: 1,
  meaning: 'violation',
  workload: 'register',
  target: 'raft',
  plantedBug: null,
  nodes: 5,
  nemesis: 'partition,kill,pause,slow,reset',
  set: [],
  okPerSecond: 1234.5,
  p99Ns: 12e6,
  durationNs: 60e9,
  seed: '7',
};
const CRASHED: ListedRun = {
  directory: 'results/run/20261120T082207Z-1',
  startedAt: null,
  valid: null,
  completed: null,
  exit: null,
  meaning: 'no end',
  workload: null,
  target: null,
  plantedBug: null,
  nodes: null,
  nemesis: null,
  set: [],
  okPerSecond: null,
  p99Ns: null,
  durationNs: null,
  seed: '\u001B[2J\n',
};

function renderLines(
  columns: number | undefined,
  runs: readonly ListedRun[] = [RUN, CRASHED],
): readonly string[] {
  const stream = createDiscardingStream(columns === undefined ? undefined : { columns });
  return stripVTControlCharacters(formatRunTable(runs, stream, 'results'))
    .trimEnd()
    .split('\n');
}

test('gong ls prints every column to a pipe, regardless of width', () => {
  const [head, run, crashed] = renderLines(undefined);
  expect(head?.split(/ {2,}/)).toEqual(
    'started (UTC),verdict,exit,workload,target,nodes,nemesis,ok/s,p99,ran,seed,directory'.split(
      ',',
    ),
  );
  expect(run?.split(/ {2,}/)).toEqual([
    '2026-11-21 08:22:07',
    'INVALID',
    '1 violation',
    'register',
    'raft',
    '5',
    'partition,kill,pause,slow,reset',
    '1235',
    '12.0 ms',
    '60.0 s',
    '7',
    'results/run/20261121T082207Z-7',
  ]);
  expect(crashed).toContain('unfinished');
});

test('gong ls fits the terminal width and drops the verdict and directory columns last', () => {
  for (let columns = 12; columns < 200; columns++) {
    for (const line of renderLines(columns)) expect(line.length).toBeLessThanOrEqual(columns);
  }
  const [head, run] = renderLines(80);
  expect(head).toMatch(/^verdict +exit +.*nemesis +in results$/);
  expect(run).toMatch(/^INVALID .* run\/20261121T082207Z-7$/);
});

test('gong ls removes control characters that come from run files', () => {
  // oxlint-disable-next-line no-control-regex -- the pattern must match control characters
  expect(renderLines(undefined).join('')).not.toMatch(/[\u0000-\u001F]/);
});

test('gong ls shows settings below the run on a terminal, and as a column in a pipe', () => {
  const set = ['raft.fsync=never', 'workload.keys=2'];
  const runs = [{ ...RUN, set }, CRASHED];
  expect(renderLines(80, runs)[2]).toBe('  set raft.fsync=never workload.keys=2');
  expect(renderLines(80, runs)).toHaveLength(4);
  for (const line of renderLines(20, runs)) expect(line.length).toBeLessThanOrEqual(20);
  const [head, run, crashed] = renderLines(undefined, runs);
  expect(head).toMatch(/seed +set +directory$/);
  expect(run).toContain('  raft.fsync=never workload.keys=2  ');
  expect(crashed?.indexOf('results/')).toBe(run?.indexOf('results/'));
});

test('gong ls does not show a run without operations as valid', () => {
  const [, empty, sound] = renderLines(undefined, [
    { ...RUN, valid: true, completed: 0 },
    { ...RUN, valid: true },
  ]);
  expect(empty).toMatch(/:07 +nothing /);
  expect(sound).toMatch(/:07 +valid /);
});

test('gong ls marks the cut in a very long cell', () => {
  const [, line] = renderLines(undefined, [{ ...RUN, nemesis: `${'kill,'.repeat(60)}pause` }]);
  expect(line).toMatch(/ kill,\S+…\S+,pause /);
});
