// Steps the clock of one program of this folder, and fails unless it behaves as on a real machine.
// node step-clock.ts sleep|until COMMAND…
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClockTracer } from '../../../../clusters/clock/tracer.ts';
import { wrapInLauncher } from '../../../../clusters/native/launch-command.ts';
import { nodeId } from '../../../../contracts/names.ts';
import { must } from '../../scenario.ts';

const NODE = nodeId('n1');
const HOUR_MS = 3_600_000;
const WAIT_MS = 200;
/** Programs round their times, and a timer of Node.js counts from the start of its loop's iteration. */
const WAIT_MS_MIN = WAIT_MS / 2;
/** A wait that a step has distorted lasts half an hour or more. */
const TIMEOUT_MS = 120_000;

const [ownWait = '', command = '', ...args] = process.argv.slice(2);
setTimeout(() => must(false, `${command} still waits`), TIMEOUT_MS).unref();
await using tracer = await ClockTracer.start('tracer.log');
const launcher = wrapInLauncher(
  { tracer: { pid: tracer.pid, filter: tracer.filter } },
  { command, args, env: process.env, extraFds: [] },
);
const child = spawn(launcher.command, launcher.args, {
  env: launcher.env,
  stdio: ['pipe', 'pipe', 'inherit'],
});
tracer.attach(NODE, child.pid ?? 0);
const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
let offsetMs = 0;

/** Returns whether the program has read its wall clock since the previous step. */
async function step(ms: number): Promise<boolean> {
  offsetMs = ms;
  return (await tracer.requestClocks({ nodes: [NODE], aheadNs: ms * 1e6 })).length > 0;
}

async function wait(kind: string, ms: number, meanwhile?: () => Promise<unknown>): Promise<number> {
  const beganMs = Date.now();
  child.stdin.write(`${kind} ${ms}\n`);
  if (kind === 'until') await lines.next();
  await meanwhile?.();
  const { value: line = '' } = await lines.next();
  const [wallMs = NaN, waitedMs = NaN] = line.split(' ').map(Number);
  const realMs = wallMs - offsetMs;
  must(
    realMs >= beganMs - 1 && realMs <= Date.now() + 1,
    `${command} responded "${line}" with an offset of ${offsetMs} ms`,
  );
  return waitedMs;
}

for (const ms of [0, HOUR_MS, -HOUR_MS, 250, 29 * 24 * HOUR_MS]) {
  const previousMs = offsetMs;
  must((await step(ms)) || previousMs === 0, `no evidence of a read at ${previousMs} ms`);
  for (const kind of new Set(['sleep', ownWait])) {
    const waitedMs = await wait(kind, WAIT_MS);
    must(waitedMs >= WAIT_MS_MIN, `${kind} took ${waitedMs} ms with an offset of ${ms} ms`);
  }
}
if (ownWait === 'until') {
  await step(0);
  await wait('until', HOUR_MS / 2, () => sleep(WAIT_MS).then(() => step(HOUR_MS)));
}
child.kill('SIGKILL');
