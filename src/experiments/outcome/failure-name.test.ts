import { expect, test } from 'vitest';
import { openRecordedRun } from '../../dev/testing/recorded-runs.ts';
import { githubAnnotations } from '../../report/annotations.ts';
import { junitXml } from '../../report/junit.ts';
import { describeCrash, findFatalLine, nameFailures } from './failure-name.ts';
import { summarizeRun } from './summarize-run.ts';

const NODE_SOURCE = ['file:///store.mjs:19', "    if (isFatal) throw new Error('x');", '      ^'];

test.each([
  ['Error: index out of range', [...NODE_SOURCE, 'Error: index out of range', 'Node.js v26.1.0']],
  ['TypeError: no', [...NODE_SOURCE, 'TypeError: no', "  code: 'E'", '}', 'Node.js v26.1.0']],
  ['a thrown string', [...NODE_SOURCE, 'a thrown string', '(Use `node`)', 'Node.js v26.1.0']],
  ['panic: nil map', ['panic: nil map', 'goroutine 1 [running]:', '  /go/panic.go:12 +0x1d']],
  ['overflow', ["thread 'main' panicked at src/main.rs:2:5:", 'overflow', 'note: run with `X=1`']],
  ["a.c:3: main: Assertion `n' failed.", ["a.c:3: main: Assertion `n' failed.", 'Aborted']],
  ['FATAL: bad page', ['FATAL: bad page', 'shutting down']],
  ['KeyError: 3', ['Traceback (most recent call last):', '  File "a.py"', 'KeyError: 3']],
  ['the disk is corrupt', ['Error: a client left', 'the disk is corrupt']],
  ['Error: bad segment', ['Error: bad segment', 'Usage:', '  -v, --verbose']],
  [undefined, []],
])('findFatalLine extracts %s from a crash log', (expected, lines) => {
  expect(findFatalLine(lines)).toBe(expected);
});

test('the finding, JUnit and the annotations of a violation carry its diagnosis', async () => {
  using run = await openRecordedRun('stale-leader-read');
  const options = { target: 'raft', workload: 'register', honorsPromise: false };
  const [failure] = await nameFailures(run, await summarizeRun(run, options), options);
  expect(failure?.diagnosis).toMatchObject({ name: 'deposed-leader-read' });
  for (const text of [junitXml(run), githubAnnotations(run).join()])
    expect(text).toMatch(/Stale read from a deposed leader[^]*usual cause: /);
});

test('a crash is described with the lines before its last message', () => {
  const lastLines = ['start', 'open', 'bad record', 'setup failed', 'exit status 1'];
  const crash = { node: 'n1', code: 1, signal: null, atNs: 0, lastLines };
  expect(describeCrash({ ...crash, hasFailedToRestart: true }, findFatalLine(lastLines))).toBe(
    'n1 failed to restart; it logged "open", then "bad record", then "setup failed"',
  );
  expect(describeCrash(crash, 'panic: earlier')).toBe('n1 crashed; it logged "panic: earlier"');
});
