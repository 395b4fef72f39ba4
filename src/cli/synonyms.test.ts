import { expect, test } from 'vitest';
import { runWithCapturedOutput } from '../dev/testing/captured.ts';

test.each([
  ['run --faults kill', '--nemesis'],
  ['hunt --fault=kill', '--nemesis'],
  ['faults', 'nemeses'],
  ['hunt --duration 1m', '--budget'],
  ['nightly --duration 1m', '--budget'],
  ['bench --budget 1m', '--duration'],
  ['run --workloda set', '--workload'],
  ['ls --faults', undefined],
  ['check history.jsonl --duration 1m', undefined],
])('the error of gong %s suggests %s', async (line, name) => {
  const { exit, stderr } = await runWithCapturedOutput(line.split(' '), () =>
    Promise.reject(new Error('a usage error starts no run')),
  );
  expect(exit).toBe(64);
  expect(stderr.match(/(?<=Did you mean ).*(?=\?)/g)?.join()).toBe(name);
});
