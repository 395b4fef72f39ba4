import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { HistoryEvent } from '../../../checker/index.ts';
import { generateRegisterHistory } from '../../../checker/testing/generate.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { AnalysisRequest } from './analysis.ts';
import { analyzeHistory } from './analyze.ts';
import { judgeFile } from './judge.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'gong-merged-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, lines: readonly object[] | string): string {
  const its = path.join(directory, name);
  const text =
    typeof lines === 'string' ? lines : lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  writeFileSync(its, text);
  return its;
}

async function judgeLogs(paths: readonly string[], options: Partial<AnalysisRequest> = {}) {
  const analysis = await analyzeHistory({ name: 'all', paths, isMerged: true, ...options });
  if (analysis.type !== 'model') throw new Error('expected the verdict of a model');
  return analysis;
}

/** Extracts the log of one client, renumbered as process 1. */
function extractClientLog(events: readonly HistoryEvent[], process: number): readonly object[] {
  return events
    .filter((event) => event.process === process)
    .map(({ time, type, f, key, value, applied }) => ({
      time,
      type,
      f,
      process: 1,
      ...(key === undefined ? {} : { key }),
      value,
      ...(applied === undefined ? {} : { applied }),
    }));
}

test('merged logs of three clients get the verdict of the single log, even if all use process 1', async () => {
  const verdicts = new Set<boolean | 'unknown'>();
  for (let seed = 0; seed < 24; seed++) {
    const events = generateRegisterHistory({
      seed,
      model: 'cas-register',
      operations: 40,
      processes: 3,
      keys: 2,
      values: 4,
      isCasObserved: true,
      ...(seed % 2 === 0 ? {} : { plant: { kind: 'stale-read', at: 0.5 } }),
    }).map((event, index) => ({ ...event, index, time: 1000 * index }));
    const whole = await judgeFile(file('whole.jsonl', events), { model: 'cas-register' });
    const processes = [...new Set(events.map(({ process }) => process))] as readonly number[];
    const paths = processes.map((process) =>
      file(`client-${process}.jsonl`, extractClientLog(events, process)),
    );
    const merged = await judgeLogs(paths, { model: 'cas-register' });
    expect(merged.verdict.valid, `seed ${seed}`).toBe(whole.verdict.valid);
    expect(merged.verdict.completed).toBe(whole.verdict.completed);
    expect(merged.remarks.join()).toContain('--clock-error');
    verdicts.add(merged.verdict.valid);
  }
  expect(verdicts).toEqual(new Set([true, false]));
});

const WRITER = 'process,type,f,value,start,end\n1,ok,write,1,100,104\n1,ok,write,2,110,114\n';

test('a violation is unknown if clock error can explain it, and invalid otherwise', async () => {
  const paths = [
    file('writer.csv', WRITER),
    file('reader.csv', 'process,type,f,value,start,end\n1,ok,read,1,117,118\n'),
  ];
  const timeUnit = 'ms' as const;
  const judged = async (clockErrorNs?: number) =>
    judgeLogs(paths, { reading: { timeUnit }, clockErrorNs });
  expect((await judged()).verdict.valid).toBe(false);
  expect((await judged(MILLISECOND)).verdict.valid).toBe(false);
  const open = await judged(5 * MILLISECOND);
  expect(open.verdict).toMatchObject({
    valid: 'unknown',
    keys: { total: 1, valid: 0, invalid: 0, unknown: 1 },
    unknown: [{ reason: 'clocks' }],
    failures: [],
  });
  expect(open.remarks.join()).toContain('synchronized clocks');
});

test('a verdict on merged logs identifies the log of each process and the line within that log', async () => {
  const paths = [
    file('writer.csv', WRITER),
    file('reader.csv', '\nprocess,type,f,value,start,end\n1,ok,read,1,117,118\n'),
  ];
  const { verdict } = await judgeLogs(paths);
  const failure = defined(verdict.failures[0], 'it failed');
  expect(failure.sentence).toContain('reader.csv');
  expect(failure.sentence).toContain('writer.csv');
  expect(failure.couldNotPlace.line).toBe(3);
});

test('a log with integer seconds can be merged with a log with fractional seconds', async () => {
  const paths = [
    file('writer.csv', 'process,type,f,value,start,end\na,ok,write,1,3,4\na,ok,write,2,5,6\n'),
    file('reader.csv', 'process,type,f,value,start,end\nb,ok,read,1,4.5,4.75\n'),
  ];
  expect((await judgeLogs(paths)).verdict.valid).toBe(true);
});

test('a log without timestamps or with a different kind of clock cannot be merged', async () => {
  const dated =
    'process,type,f,value,start,end\n1,ok,read,1,2026-03-01T10:00:00Z,2026-03-01T10:00:01Z\n';
  const writer = file('writer.csv', WRITER);
  for (const other of [file('untimed.txt', '1\t:invoke\t:read\tnil\n'), file('dated.csv', dated)]) {
    const judging = judgeLogs([writer, other]);
    await expect(judging).rejects.toMatchObject({ code: 'GONG-E275' });
  }
});
