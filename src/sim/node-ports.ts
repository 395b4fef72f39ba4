import type { NodeId } from '../raft/core/types.ts';
import type { Disk, Network, Scheduler } from '../raft/driver/ports.ts';

/** Every I/O call that a Raft driver makes through its ports. */
export const PORT_CALLS = [
  'Disk.list',
  'Disk.read',
  'Disk.append',
  'Disk.sync',
  'Disk.rename',
  'Disk.remove',
  'Disk.syncDirectory',
  'Network.send',
  'Scheduler.wakeAt',
  'Scheduler.soon',
  'Disk.readAt',
  'Disk.allocate',
] as const;
export type PortCall = (typeof PORT_CALLS)[number];

/** The calls that a node makes only at startup, to recover its log. */
export const RECOVERY_IO_CALLS: readonly PortCall[] = [
  'Disk.list',
  'Disk.read',
  'Disk.rename',
  'Disk.remove',
];

/** Whether a process dies before a call takes effect, or between the effect and the return. */
export type CrashSideOfCall = 'before' | 'after';

/** Unwinds the stack of a simulated process that died. Only the simulator may catch it. */
export class ProcessDied extends Error {
  override readonly name = 'ProcessDied';
}

/** The hooks through which the ports of one incarnation consult the simulated node. */
export interface ProcessLifecycleHooks {
  readonly isAlive: () => boolean;
  /**
   * Called when a port call starts. Returns a function to call after the effect if the process must
   * die then. Throws ProcessDied.
   */
  readonly enterCall: (call: PortCall) => (() => void) | undefined;
  /** Delivers the result of a call, deferring it while the process is paused. */
  readonly whenRunning: (act: () => void) => void;
}

/** Wraps an incarnation's ports. After it dies, calls throw and pending calls never settle. */
export function makeCrashablePorts(ports: {
  readonly incarnation: ProcessLifecycleHooks;
  readonly disk: Disk;
  readonly network: Network;
  readonly scheduler: Scheduler;
}): { readonly disk: Disk; readonly network: Network; readonly scheduler: Scheduler } {
  const { incarnation, disk, network, scheduler } = ports;
  const now = <T>(call: PortCall, act: () => T): T => {
    const dies = incarnation.enterCall(call);
    const value = act();
    if (dies !== undefined) {
      dies();
      throw new ProcessDied();
    }
    return value;
  };
  const later = <T>(call: PortCall, act: () => Promise<T>): Promise<T> => {
    const dies = incarnation.enterCall(call);
    const settle = (hand: () => void): void => {
      if (!incarnation.isAlive()) return;
      if (dies !== undefined) return dies();
      incarnation.whenRunning(hand);
    };
    return new Promise<T>((resolve, reject: (error: unknown) => void) => {
      act().then(
        (value) => settle(() => resolve(value)),
        (error: unknown) => settle(() => reject(error)),
      );
    });
  };
  return {
    disk: {
      list: () => later('Disk.list', () => disk.list()),
      read: (name) => later('Disk.read', () => disk.read(name)),
      readAt: (name, offset, length) =>
        later('Disk.readAt', () => disk.readAt(name, offset, length)),
      append: (name, bytes) => now('Disk.append', () => disk.append(name, bytes)),
      allocate: (name, bytes) => later('Disk.allocate', () => disk.allocate(name, bytes)),
      sync: (name) => later('Disk.sync', () => disk.sync(name)),
      rename: (from, to) => later('Disk.rename', () => disk.rename(from, to)),
      remove: (name) => later('Disk.remove', () => disk.remove(name)),
      syncDirectory: () => later('Disk.syncDirectory', () => disk.syncDirectory()),
    },
    network: {
      send: (to: NodeId, bytes) => now('Network.send', () => network.send(to, bytes)),
    },
    scheduler: {
      now: () => scheduler.now(),
      wakeAt: (atNs, run) => now('Scheduler.wakeAt', () => scheduler.wakeAt(atNs, run)),
      soon: (run, waiting) => now('Scheduler.soon', () => scheduler.soon(run, waiting)),
    },
  };
}
