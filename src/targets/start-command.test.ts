import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { prefixLastCommandWithExec } from './start-command.ts';

test.each([
  ['./store --port {port}', 'exec ./store --port {port}'],
  ['LOG=debug node store.mjs', 'LOG=debug exec node store.mjs'],
  [`A="x y" B='; z' ./store c=d`, `A="x y" B='; z' exec ./store c=d`],
  ['A=1 \\\n  B=2 ./store', 'A=1 \\\n  B=2 exec ./store'],
  ['cd db && A=1 ./store "a && b"', 'cd db && A=1 exec ./store "a && b"'],
  ['export A=1; ./store > log 2>&1 ', 'export A=1; exec ./store > log 2>&1'],
])('prefixLastCommandWithExec adds exec before the program in %j', (script, expected) => {
  expect(prefixLastCommandWithExec(script)).toBe(expected);
});

test.each([
  'exec ./store',
  './store | tee log',
  './proxy & ./store',
  '(cd db && ./store)',
  'while true; do ./store; done',
  'A=${B:-x y} ./store',
  'node <<END\nserve()\nEND',
  'A=1',
  './store "unclosed',
])('prefixLastCommandWithExec leaves %j unchanged', (script) => {
  expect(prefixLastCommandWithExec(script)).toBe(script);
});

test("a program started with exec keeps the script's pid, directory and variables", () => {
  const script = prefixLastCommandWithExec(
    `echo $$; cd / && LOG='a b' sh -c 'echo $$; echo "$LOG"; pwd'`,
  );
  const [shell, ...printed] = execFileSync('sh', ['-c', script]).toString().trim().split('\n');
  expect(printed).toEqual([shell, 'a b', '/']);
});
