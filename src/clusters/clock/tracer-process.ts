/**
 * Traces the nodes of one cluster, in order to give each a wall clock of its own. This must be a process
 * of its own, because libuv would consume the events of the nodes in their parent. Any error ends the
 * process, and the kernel then kills the nodes.
 */
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../contracts/names.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { readStat } from '../local/proc.ts';
import { ClockPage } from './clock-page.ts';
import { buildClockFilter } from './filter.ts';
import { installImage, SCRATCH, SCRATCH_BYTES } from './image.ts';
import type { TracerRequest, TracerResponse } from './protocol.ts';
import { CALL_BOUNDARY, ptrace, readEventThread, takeStop, type ThreadStop } from './ptrace.ts';
import { enterCall, type TracedCall } from './timed-calls.ts';
import { InterruptedCall } from './interrupted-call.ts';

const EVENTS = { fork: 1, vfork: 2, clone: 3, exec: 4, seccomp: 7, stop: 128 } as const;
/** TRACESYSGOOD, the events above, and EXITKILL. */
const TRACE_OPTIONS = 0x10_009f;
const SCRATCH_SLOT_BYTES = 32;
const ATTACH_RETRY_MS = 5;
const ATTACH_TIMEOUT_MS = 30_000;
/** A busy node must not keep the tracer from its requests. */
const STOPS_PER_TURN_MAX = 256;

interface Thread {
  readonly clock: ClockPage;
  readonly scratch: bigint;
  call?: TracedCall | undefined;
  readonly interrupted: InterruptedCall;
  isPaused?: boolean;
}

const clocks = new Map<NodeId, ClockPage>();
const threads = new Map<number, Thread>();
/** The first stop of a thread may precede the event of its parent, which names its node. */
const earlyStops = new Map<number, ThreadStop>();
const freeScratch: bigint[] = [];

const clockOf = (node: NodeId): ClockPage => getOrCreate(clocks, node, () => new ClockPage());

function addThread(id: number, clock: ClockPage): void {
  const offset = threads.size * SCRATCH_SLOT_BYTES;
  if (offset >= SCRATCH_BYTES) throw new Error('the nodes have too many threads');
  const scratch = freeScratch.pop() ?? SCRATCH + BigInt(offset);
  threads.set(id, { clock, scratch, interrupted: new InterruptedCall(id) });
  const early = earlyStops.get(id);
  if (earlyStops.delete(id) && early !== undefined) handleStop(early);
}

function removeThread(id: number): void {
  const thread = threads.get(id);
  if (thread !== undefined) freeScratch.push(thread.scratch);
  threads.delete(id);
  earlyStops.delete(id);
}

/** A thread can be killed at any time, even while it is stopped. */
function unlessKilled(id: number, act: () => void): void {
  try {
    act();
  } catch (error) {
    // Only a thread that is still stopped accepts this request.
    try {
      readEventThread(id);
    } catch {
      return;
    }
    throw error;
  }
}

function handleStop(stop: ThreadStop): void {
  const thread = threads.get(stop.thread);
  if (stop.hasExited) removeThread(stop.thread);
  else if (thread === undefined) earlyStops.set(stop.thread, stop);
  else unlessKilled(stop.thread, () => resume(stop, thread));
}

function resume({ thread: id, signal, event }: ThreadStop, thread: Thread): void {
  thread.isPaused = event === EVENTS.stop && signal !== constants.signals.SIGTRAP;
  if (thread.isPaused) return ptrace('stayStopped', id);
  const { interrupted } = thread;
  if (event === 0 && signal !== CALL_BOUNDARY) {
    interrupted.handleSignal(signal);
    return ptrace(interrupted.isRestarted ? 'continueToCallBoundary' : 'continue', id, signal);
  }
  if (signal === CALL_BOUNDARY) {
    thread.call?.finish();
    interrupted.handleCallBoundary();
  }
  thread.call = event === EVENTS.seccomp ? enterCall(id, thread.clock, thread.scratch) : undefined;
  if (event >= EVENTS.fork && event <= EVENTS.clone) addThread(readEventThread(id), thread.clock);
  if (event === EVENTS.exec) {
    const former = readEventThread(id);
    if (former !== id) removeThread(former);
    installImage(id, thread.clock.id);
  }
  const isInCall = thread.call !== undefined || interrupted.isRestarted;
  ptrace(isInCall ? 'continueToCallBoundary' : 'continue', id);
}

function handlePendingStops(): void {
  for (let i = 0; i < STOPS_PER_TURN_MAX; i++) {
    const stop = takeStop();
    if (stop === undefined) return;
    handleStop(stop);
  }
  setImmediate(handlePendingStops);
}

/** Under Yama, the request fails until the launcher has permitted it. */
async function attach(node: NodeId, pid: number): Promise<void> {
  const endMs = performance.now() + ATTACH_TIMEOUT_MS;
  while (!['Z', undefined].includes(readStat(pid)?.state)) {
    try {
      ptrace('seize', pid, TRACE_OPTIONS);
    } catch (error) {
      // A pause can keep the launcher from its work for any time.
      if (performance.now() > endMs && readStat(pid)?.state !== 'T') throw error;
      await sleep(ATTACH_RETRY_MS);
      continue;
    }
    removeThread(pid);
    return addThread(pid, clockOf(node));
  }
}

function step(clock: ClockPage, aheadNs: number): void {
  clock.step(BigInt(Math.round(aheadNs)));
  for (const [id, thread] of threads) {
    if (thread.clock === clock && thread.call?.isWait === true)
      unlessKilled(id, () => ptrace('interrupt', id));
  }
}

function respond(request: TracerRequest): TracerResponse {
  if (request.type === 'is-paused') return threads.get(request.pid)?.isPaused === true;
  if (request.type === 'attach') {
    void attach(request.node, request.pid);
    return true;
  }
  const { nodes, aheadNs } = request;
  const readers = nodes.filter((node) => clockOf(node).wasRead);
  if (aheadNs !== undefined) for (const node of nodes) step(clockOf(node), aheadNs);
  return readers;
}

process.on('SIGCHLD', handlePendingStops);
process.on('message', (request) => process.send?.(respond(request as TracerRequest), () => {}));
process.on('disconnect', () => process.exit(0));
if (process.connected) process.send?.(buildClockFilter());
else process.exit(0);
