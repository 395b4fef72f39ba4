import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';

const GONG = path.join(import.meta.dirname, '../gong.mjs');
const directory = mkdtempSync(path.join(tmpdir(), 'gong-stale-'));
afterAll(() => rmSync(directory, { recursive: true }));

const HEADER = 'process,f,value,start_ms,end_ms';

/** Runs `gong stale` on a file that contains these lines. */
function stale(name: string, lines: readonly string[], ...args: readonly string[]) {
  const file = path.join(directory, name);
  writeFileSync(file, `${lines.join('\n')}\n`);
  const { status, stdout } = spawnSync(process.execPath, [GONG, 'stale', file, ...args], {
    cwd: directory,
    encoding: 'utf8',
    // Only a hang reaches this limit.
    timeout: 240_000,
  });
  return { status, stdout };
}

type Event = readonly [type: string, process: number, f: string, value: unknown];

/** Formats events as JSON Lines without timestamps. */
function events(...all: readonly Event[]): readonly string[] {
  return all.map(([type, process, f, value]) => JSON.stringify({ type, process, f, value }));
}

function completed(process: number, f: string, value: unknown): readonly Event[] {
  return [
    ['invoke', process, f, f === 'read' || f === 'get' ? null : value],
    ['ok', process, f, value],
  ];
}

test('a client that reads the value its own compare-and-set replaced violates read-your-writes', () => {
  const csv = path.join(directory, 'own-swap.stale.csv');
  const history = events(
    ['invoke', 7, 'cas', ['red', 'blue']],
    ...completed(3, 'write', 'red'),
    ['ok', 7, 'cas', ['red', 'blue']],
    ...completed(7, 'read', 'red'),
  );
  const { stdout } = stale('own-swap.jsonl', history, '--csv', csv);
  expect(stdout).toContain('read your writes: VIOLATED by 1 of 1');
  expect(readFileSync(csv, 'utf8')).toMatch(/,readYourWrites$/m);
});

const ALTERNATING = [
  HEADER,
  'ann,write,40,0,9',
  'bob,write,50,1,8',
  'eve,read,50,20,21',
  'eve,read,40,30,31',
  'eve,read,50,40,41',
];

test('reads that alternate between two concurrent writes violate monotonic reads', () => {
  expect(stale('alternating.csv', ALTERNATING).stdout).toContain('monotonic reads: VIOLATED');
});

test('monotonic reads is not decided if only an unknown initial value can satisfy it', () => {
  expect(stale('alternating.csv', ALTERNATING, '--initial', 'unknown').stdout).toContain(
    'monotonic reads: undecided',
  );
});

test('a client stays one session when its operations overlap', () => {
  const history = [HEADER, 'a,write,1,0,1', 'b,read,1,2,6', 'b,write,2,4,8', 'b,read,1,10,11'];
  expect(stale('overlap.csv', history).stdout).toContain('read your writes: VIOLATED');
});

test('session guarantees are checked even if the staleness of no read can be measured', () => {
  const history = events(
    ...completed(1, 'put', 'a'),
    ...completed(1, 'delete', null),
    ...completed(1, 'put', 'b'),
    ...completed(1, 'get', null),
  );
  const { status, stdout } = stale('deleted.jsonl', history);
  expect(stdout).toContain('read your writes: VIOLATED');
  expect(status).toBe(5);
});

test.each([
  ['a crashed compare-and-set from a value that never existed', 6],
  ['a read of a value that nobody wrote', 99],
])(
  'a history with %s is neither Δ-atomic nor k-atomic, and no session guarantee is reported as satisfied',
  (_, value) => {
    const history = events(
      ['invoke', 4, 'cas', [5, 6]],
      ['info', 4, 'cas', [5, 6]],
      ...completed(0, 'write', 2),
      ...completed(0, 'read', value),
    );
    const { stdout } = stale('impossible.jsonl', history);
    expect(stdout).toMatch(/^Δ-atomic.* (no|every) Δ.*\nk-atomic.* (no|every) k$/m);
    expect(stdout).toContain('read your writes: undecided');
    expect(stdout).not.toMatch(/: (kept|passed|satisfied)/);
  },
);

test('gong stale finds a key with appends and an unknown initial value linearizable', () => {
  const history = events(...completed(0, 'append', 'b'), ...completed(0, 'get', 'ab'));
  const { stdout } = stale('append.jsonl', history, '--initial', 'unknown');
  expect(stdout).toMatch(/Δ = 0\b.* linearizable/);
  expect(stdout).toMatch(/read your writes: (kept|passed|satisfied)/);
});

test('gong stale computes a Δ that exceeds 2^53 ns', () => {
  const history = [
    'process,f,value,start,end',
    'a,write,1,2024-03-01T00:00:00Z,2024-03-01T00:00:02Z',
    'b,write,2,2024-03-01T00:00:01Z,2024-03-01T00:00:03Z',
    'c,read,1,2025-03-01T00:00:00Z,2025-03-01T00:00:01Z',
    'd,read,2,2026-03-01T00:00:00Z,2026-03-01T00:00:01Z',
  ];
  expect(stale('years.csv', history).stdout).toMatch(/Δ.* 365 days/);
});

test('a versions(...) threshold works on a history without timestamps', () => {
  const writes = [10, 20, 30, 40].flatMap((value) => completed(0, 'write', value));
  const reads = [40, 40, 10].flatMap((value) => completed(1, 'read', value));
  const history = events(...writes, ...reads);
  const limits = ['--threshold', 'versions(max) < 3', '--threshold', 'versions(p50) <= 0'];
  const { status, stdout } = stale('behind.jsonl', history, ...limits);
  expect(stdout).toContain('BROKEN  versions(max) < 3: versions(max) 3');
  expect(stdout).toMatch(/(kept|passed) +versions\(p50\) <= 0: versions\(p50\) 0/);
  expect(status).toBe(3);
  expect(stale('behind.jsonl', history, '--threshold', 'versions(max) <= 3').status).toBe(0);
});

test('a staleness(...) threshold fails on a history without timestamps, even if no read is stale', () => {
  const history = events(...completed(0, 'write', 1), ...completed(1, 'read', 1));
  const { status, stdout } = stale('fresh.jsonl', history, '--threshold', 'staleness(max) < 1h');
  expect(stdout).toContain('versions(max)');
  expect(status).toBe(3);
});

test('a get that returns the empty string does not hide stale reads of its key', () => {
  const history = events(
    ...completed(0, 'get', ''),
    ...completed(0, 'put', 'a'),
    ...completed(0, 'put', 'b'),
    ...completed(1, 'get', ''),
  );
  const { status, stdout } = stale('empty.jsonl', history, '--threshold', 'versions(max) < 1');
  expect(stdout).toContain('line 7: read by process 1');
  expect(status).not.toBe(0);
});
