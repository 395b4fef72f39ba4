import { expect, test, vi } from 'vitest';
import { runWithCapturedOutput } from '../dev/testing/captured.ts';
import { showEvents } from '../dev/testing/events.ts';
import { FakeTerminal } from '../dev/testing/fake-terminal.ts';
import { FLAWED_RUN_ARGS, ScratchProject } from '../dev/testing/scratch-project.ts';
import { FakeRunPerformer } from '../dev/testing/scripted-runs.ts';
import { sendStart } from '../experiments/control.ts';
import { interruptExit } from '../lib/exit-codes.ts';

const gong = (...args: string[]) =>
  runWithCapturedOutput(args, () => Promise.reject(new TypeError('unexpected')));

test.for([
  ['SIGINT', 130],
  ['SIGTERM', 143],
  ['SIGHUP', 143],
] as const)(
  '%s aborts a started experiment, and a later one exits with %d',
  async ([name, code]) => {
    using exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
    using now = vi.spyOn(performance, 'now').mockReturnValue(0);
    const before = process.listeners(name);
    const deliver = () => process.listeners(name).at(-1)?.(name);
    const terminal = new FakeTerminal(80);
    await showEvents(terminal, (control) => {
      expect(process.listeners(name)).toEqual(before);
      sendStart(control, 'ending the series');
      sendStart(control, 'ending one of its runs');
      deliver();
      deliver();
      expect([interruptExit(control.signal), exit.mock.calls]).toEqual([code, []]);
      now.mockReturnValue(1500);
      deliver();
    });
    expect(exit.mock.calls).toEqual([[code]]);
    expect(terminal.written).toBe('\ninterrupted: ending the series\n');
    expect(process.listeners(name)).toEqual(before);
  },
);

test.for([
  ['nonsense', 64],
  ['run --nonsense', 64],
  ['run --nodes 0', 64],
  ['run --schedule absent.json', 64],
  ['run --until-failure 2', 70],
  ['hunt --budget soon', 64],
  ['nightly --shard 3/2', 64],
  ['sim --seeds many', 64],
  ['compare one', 64],
  ['sweep', 64],
  ['bench --duration long', 64],
  ['stale', 64],
  ['merge', 64],
  ['check absent --engine none', 64],
  ['report absent', 64],
  ['nemeses none', 64],
] as const)('gong %s --json prints its error as one object', async ([line, code]) => {
  const { exit, stdout, stderr } = await gong(...line.split(' '), '--json');
  const { error, ...rest } = JSON.parse(stdout);
  expect([exit, rest]).toEqual([code, { schema: 1, exit: code }]);
  expect(stderr).toBe(`${error.code}  ${error.what}\n  why   ${error.why}\n  fix   ${error.fix}\n`);
});

test('an argument named --json does not ask for JSON', async () => {
  expect(await gong('nemeses', '--', '--json')).toMatchObject({ exit: 64, stdout: '' });
});

test('an error after the result adds no second document', async () => {
  using project = new ScratchProject();
  const events = ['invoke', 'ok'].map(
    (type) => `${JSON.stringify({ type, process: 0, f: 'write', value: 1 })}\n`,
  );
  const file = project.write('history.jsonl', events.join(''));
  const { exit, stdout } = await gong('stale', file, '--csv', `${file}/reads.csv`, '--json');
  expect([exit, JSON.parse(stdout)]).toMatchObject([75, { file }]);
});

test('recording a baseline prints JSON', async () => {
  using project = new ScratchProject();
  using runs = new FakeRunPerformer();
  const baseline = `${project.root}/baseline.json`;
  const args = ['--baseline', baseline, '--max-time=1ms', '--results-dir', project.root, '--json'];
  const { stdout } = await runWithCapturedOutput(
    ['compare', ...FLAWED_RUN_ARGS, ...args],
    runs.perform,
  );
  expect(JSON.parse(stdout)).toMatchObject({ exit: 0, reasons: [], baseline, recorded: 1 });
});
