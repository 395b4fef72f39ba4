/** The node's side of the tracer: a seccomp filter that stops the system calls with a wall-clock time. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import {
  ALLOW,
  ANY_BIT,
  buildFilter,
  type Code,
  ifAnyBit,
  ifEqual,
  installFilter,
  keepBits,
  loadArgument,
  returnErrno,
  STOP_FOR_TRACER,
} from '../native/bpf.ts';
import { call, tryCall } from '../native/calls.ts';
import type { SeccompFilter } from '../native/launch-command.ts';
import { ClockPage } from './clock-page.ts';
import { Memory, ptrace } from './ptrace.ts';

/** The calls that read the wall clock without the vDSO. */
export const READING_CALLS = { gettimeofday: 96, time: 201, clock_gettime: 228 } as const;

const WALL_CLOCKS = [0, 5, 8, 11];
const [ABSOLUTE, FUTEX_CLOCK_REALTIME, FUTEX_PRIVATE] = [1, 256, 128];
/** `LOCK_PI`, and `WAIT_BITSET`, `WAIT_REQUEUE_PI` and `LOCK_PI2` on the wall clock. */
const WALL_FUTEX_OPERATIONS = [6, ...[9, 11, 13].map((one) => one | FUTEX_CLOCK_REALTIME)];

const ifWallClock = (position: number, ...body: readonly Code[]): Code =>
  [loadArgument(position), ...WALL_CLOCKS.map((id) => ifEqual(id, ...body, ALLOW))].flat();
const ifAbsolute = (...body: readonly Code[]): Code => [
  ...loadArgument(1),
  ...ifAnyBit(ABSOLUTE, ...body),
];
const stopIfGiven = (position: number): Code =>
  (['low', 'high'] as const).flatMap((half) => [
    ...loadArgument(position, half),
    ...ifAnyBit(ANY_BIT, STOP_FOR_TRACER),
  ]);

interface DeadlineCall {
  /** The argument that points to the deadline. */
  readonly position: number;
  /** Whether the argument is an `itimerspec`, and the call arms a timer instead of waiting. */
  readonly isTimer?: true;
  readonly rule: Code;
}

/** The calls that may take a deadline on the wall clock, by their numbers. */
export const DEADLINE_CALLS: ReadonlyMap<number, DeadlineCall> = new Map<number, DeadlineCall>([
  // futex
  [
    202,
    {
      position: 3,
      rule: [
        loadArgument(1),
        keepBits(~FUTEX_PRIVATE),
        ...WALL_FUTEX_OPERATIONS.map((one) => ifEqual(one, stopIfGiven(3), ALLOW)),
      ].flat(),
    },
  ],
  // futex_waitv and futex_wait
  [449, { position: 3, rule: ifWallClock(4, stopIfGiven(3)) }],
  [455, { position: 4, rule: ifWallClock(5, stopIfGiven(4)) }],
  // clock_nanosleep
  [230, { position: 2, rule: ifAbsolute(ifWallClock(0, STOP_FOR_TRACER)) }],
  // mq_timedsend and mq_timedreceive
  [242, { position: 4, rule: stopIfGiven(4) }],
  [243, { position: 4, rule: stopIfGiven(4) }],
  // timer_settime and timerfd_settime
  [223, { position: 2, isTimer: true, rule: ifAbsolute(STOP_FOR_TRACER) }],
  [286, { position: 2, isTimer: true, rule: ifAbsolute(STOP_FOR_TRACER) }],
]);

const [PRCTL, PR_SET_DUMPABLE, PR_SET_PTRACER] = [157, 4, 0x5961_6d61];
const ATTACH_POLL_MS = 2;

export function buildClockFilter(): SeccompFilter {
  const { gettimeofday, time, clock_gettime: clockGettime } = READING_CALLS;
  const rules = [
    ifEqual(gettimeofday, stopIfGiven(0), ALLOW),
    ifEqual(time, STOP_FOR_TRACER),
    ifEqual(clockGettime, ifWallClock(0, STOP_FOR_TRACER), ALLOW),
    ...Array.from(DEADLINE_CALLS, ([number, { rule }]) => ifEqual(number, rule, ALLOW)),
    // The tracer could not read the memory of a process that is not dumpable.
    ifEqual(
      PRCTL,
      loadArgument(0),
      ifEqual(PR_SET_DUMPABLE, loadArgument(1), ifEqual(0, returnErrno(0))),
      ALLOW,
    ),
  ];
  return buildFilter(rules, ALLOW);
}

/** Waits until the tracer has attached to this process. */
export function waitForTracer(tracerPid: number): void {
  // Yama requires this permission. Other kernels reject the call.
  tryCall('prctl', PR_SET_PTRACER, tracerPid);
  while (/^TracerPid:\s+0$/m.test(readFileSync('/proc/self/status', 'utf8'))) {
    // This throws if the tracer has ended.
    process.kill(tracerPid, 0);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ATTACH_POLL_MS);
  }
}

/** Exits with 0 if this process may use every call that the tracer and its filter need, or throws. */
export function probeTracing(): void {
  const KILL_ON_EXIT = 0x10_0000;
  // The child ends when its input closes.
  const { pid = 0 } = spawn('/bin/sh', ['-c', 'read line'], {
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  ptrace('seize', pid, KILL_ON_EXIT);
  new Memory(pid)[Symbol.dispose]();
  new ClockPage().step(0n);
  installFilter(buildClockFilter());
  call('exit_group', 0);
}
