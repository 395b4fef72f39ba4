import type { Scheduler } from '../driver/ports.ts';
import { makeSuspendAwareClock } from './node-clock.ts';

/**
 * A step is deferred for at most this many event loop turns while client requests keep arriving,
 * since clients that were answered together return a few per turn. Peer and disk inputs never defer
 * a step; if they did, a write at one connection would take 9 % more CPU and time.
 *
 * At 64 connections, 29 writes share an fsync on a busy machine, against 19 on an idle one without
 * deferral. In an isolated trial 42 did, and a write cost 41 instead of 49 µs of CPU on three
 * nodes. At one connection the cost is one empty turn, a few microseconds.
 */
const STEP_DEFERRAL_TURNS_MAX = 6;

/**
 * Returns a `Scheduler` on the Node.js event loop.
 *
 * A due timer runs only after the sockets have been polled once more. Otherwise a process that was
 * paused would start an election before reading the heartbeats that had arrived in the meantime.
 */
export function makeScheduler(): Scheduler & Disposable {
  const now = makeSuspendAwareClock();
  let wakeup: { readonly atNs: number; readonly run: () => void } | undefined;
  let timer: NodeJS.Timeout | undefined;
  let timerAtNs = Infinity;
  const setTimer = (atNs: number): void => {
    clearTimeout(timer);
    timerAtNs = atNs;
    const waitMs = Math.min(Math.max(0, Math.ceil((atNs - now()) / 1e6)), 60_000);
    timer = setTimeout(onTimer, waitMs);
  };
  const onTimer = (): void => {
    timerAtNs = Infinity;
    if (wakeup === undefined) return;
    const { atNs, run } = wakeup;
    if (atNs > now()) return setTimer(atNs);
    wakeup = undefined;
    setImmediate(run);
  };
  return {
    now,
    wakeAt(atNs, run) {
      if (atNs === Infinity) wakeup = undefined;
      else if (wakeup?.atNs !== atNs) wakeup = { atNs, run };
      // A timer that fires early is simply rearmed. A busy leader postpones its heartbeat in every
      // turn and would otherwise set 10,000 timers per second that never fire.
      if (atNs < timerAtNs) setTimer(atNs);
    },
    soon(run, waiting) {
      let seen = 0;
      let turns = 0;
      const poll = (): void => {
        const arrived = waiting();
        if (arrived === seen || turns === STEP_DEFERRAL_TURNS_MAX) return run();
        seen = arrived;
        turns += 1;
        setImmediate(poll);
      };
      setImmediate(poll);
    },
    [Symbol.dispose]() {
      wakeup = undefined;
      clearTimeout(timer);
    },
  };
}
