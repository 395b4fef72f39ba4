/** The system calls that Gong makes through `node:ffi`, for the storage filter and the clock tracer. */
import { dlopen, getInt32, getRawPointer } from 'node:ffi';
import { constants } from 'node:os';

/** The numbers of a system call on x86-64 and on arm64, which lacks the oldest calls. */
export type CallNumbers = readonly [x64: number, arm64?: number];

const OWN_CALLS = {
  ioctl: [16, 29],
  ppoll: [271, 73],
  sendmsg: [46, 211],
  recvmsg: [47, 212],
  socketpair: [53, 199],
  prctl: [157, 167],
  tkill: [200, 130],
  process_vm_readv: [310, 270],
  seccomp: [317, 277],
  prlimit64: [302, 261],
  exit_group: [231, 94],
  pidfd_open: [434, 434],
  pidfd_getfd: [438, 438],
  lseek: [8, 62],
  linkat: [265, 37],
  renameat2: [316, 276],
  utimensat: [280, 88],
  llistxattr: [195, 12],
  lgetxattr: [192, 9],
  lsetxattr: [189, 6],
  lremovexattr: [198, 15],
  ptrace: [101, 117],
  wait4: [61, 260],
  shmget: [29, 194],
  shmat: [30, 196],
  shmctl: [31, 195],
} as const;

export const IS_ARM: boolean = process.arch === 'arm64';
export const numberOf = (numbers: CallNumbers): number | undefined => numbers[IS_ARM ? 1 : 0];

const { functions: libc } = dlopen(null, {
  syscall: { return: 'i64', arguments: ['i64', 'i64', 'i64', 'i64', 'i64', 'i64', 'i64'] },
  signal: { return: 'i64', arguments: ['i32', 'i64'] },
  __errno_location: { return: 'pointer', arguments: [] },
});
const errnoAddress = libc.__errno_location();

export type Word = number | bigint | NodeJS.ArrayBufferView;

export function toWord(value: Word = 0): bigint {
  return typeof value === 'object' ? getRawPointer(value) : BigInt(value);
}

export function toInt32(value: bigint): number {
  return Number(BigInt.asIntN(32, value));
}

/** Builds a C structure of 64-bit fields. The result keeps the buffers that it points to alive. */
export function struct(...fields: readonly Word[]): BigInt64Array {
  return Object.assign(BigInt64Array.from(fields, toWord), { fields });
}

export function tryCall(
  name: keyof typeof OWN_CALLS,
  ...[a, b, c, d, e, f]: readonly Word[]
): number {
  const number = toWord(numberOf(OWN_CALLS[name]));
  return Number(
    libc.syscall(number, toWord(a), toWord(b), toWord(c), toWord(d), toWord(e), toWord(f)),
  );
}

export function call(name: keyof typeof OWN_CALLS, ...args: readonly Word[]): number {
  const result = tryCall(name, ...args);
  if (result >= 0) return result;
  const errno = getInt32(errnoAddress);
  // `util.getSystemErrorName` lacks the errors that libuv never returns, such as ECHILD.
  const [code = `error ${errno}`] =
    Object.entries(constants.errno).find(([, n]) => n === errno) ?? [];
  throw Object.assign(new Error(`${name} failed with ${code}`), { code });
}

export function restoreDefaultHandler(signal: number): void {
  libc.signal(signal, 0n);
}

/** Sets this process's soft limit on file locks, and returns false if that fails. See `spawnMarked`. */
export function setLockLimit(limit: string): boolean {
  const [RLIMIT_LOCKS, limits] = [10, new BigInt64Array(2)];
  if (tryCall('prlimit64', 0, RLIMIT_LOCKS, 0, limits) < 0) return false;
  limits[0] = limit === 'unlimited' ? -1n : BigInt(limit);
  return tryCall('prlimit64', 0, RLIMIT_LOCKS, limits) === 0;
}
