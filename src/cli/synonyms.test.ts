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
  ['run ./target.ts', '--target ./target.ts'],
  ['hunt ./workload.ts store.mjs', '--workload ./workload.ts --target store.mjs'],
  ['run --target ./a.ts ./b.ts', '--workload ./b.ts'],
  ['run redis://user:secret@127.0.0.1', '--endpoints URL'],
  ['run ./target.ts quickly', undefined],
  ['ls ./target.ts', undefined],
  ['ls --faults', undefined],
  ['check history.jsonl --duration 1m', undefined],
])('the error of gong %s suggests %s', async (line, name) => {
  const { exit, stderr } = await runWithCapturedOutput(line.split(' '), () =>
    Promise.reject(new Error('a usage error starts no run')),
  );
  expect(exit).toBe(64);
  expect(stderr.match(/(?<=Did you mean ).*(?=\?)/g)?.join()).toBe(name);
});
