/** The native calls of the storage filter, which uses seccomp user notification. See seccomp_unotify(2). */
import { closeSync, constants, readFileSync, writeSync } from 'node:fs';
import {
  ALLOW,
  ANY_BIT,
  buildFilter,
  ifAnyBit,
  ifEqual,
  installFilter,
  loadArgument,
  NOTIFY_LISTENER,
  returnErrno,
} from '../native/bpf.ts';
import { call, numberOf, struct, toInt32, toWord, tryCall, type Word } from '../native/calls.ts';
import { EXIT_WITHOUT_SHORT_WRITES, type SeccompFilter } from '../native/launch-command.ts';

const FILE_CALLS = {
  write: [1, 64],
  pwrite64: [18, 68],
  writev: [20, 66],
  pwritev: [296, 70],
  pwritev2: [328, 287],
  io_submit: [209, 2],
  fsync: [74, 82],
  fdatasync: [75, 83],
  sync: [162, 81],
  syncfs: [306, 267],
  msync: [26, 227],
  mmap: [9, 222],
  open: [2],
  openat: [257, 56],
  creat: [85],
  truncate: [76, 45],
  ftruncate: [77, 46],
  fallocate: [285, 47],
  sendfile: [40, 71],
  splice: [275, 76],
  copy_file_range: [326, 285],
  rename: [82],
  renameat: [264, 38],
  renameat2: [316, 276],
  unlink: [87],
  rmdir: [84],
  unlinkat: [263, 35],
  mkdir: [83],
  mkdirat: [258, 34],
  link: [86],
  linkat: [265, 37],
  symlink: [88],
  symlinkat: [266, 36],
  chmod: [90],
  fchmod: [91, 52],
  fchmodat: [268, 53],
  fchmodat2: [452, 452],
  chown: [92],
  fchown: [93, 55],
  lchown: [94],
  fchownat: [260, 54],
  utime: [132],
  utimes: [235],
  futimesat: [261],
  utimensat: [280, 88],
  setxattr: [188, 5],
  lsetxattr: [189, 6],
  fsetxattr: [190, 7],
  setxattrat: [463, 463],
  removexattr: [197, 14],
  lremovexattr: [198, 15],
  fremovexattr: [199, 16],
  removexattrat: [466, 466],
  fstat: [5, 80],
  newfstatat: [262, 79],
  statx: [332, 291],
  rt_sigaction: [13, 134],
} as const;

export type FileCallName = keyof typeof FILE_CALLS;

/** These calls would hide file operations, so programs see a kernel without them. */
const REFUSED_CALLS = {
  io_uring_setup: [425, 425],
  openat2: [437, 437],
} as const;

const [MAP_SHARED, MS_SYNC, AT_EMPTY_PATH] = [1, 4, 0x1000];
const CREATING = constants.O_CREAT | constants.O_TRUNC;
/** The filter reports these calls only if the argument at this position has one of these bits. */
const CONDITIONS: Partial<Record<FileCallName, readonly [position: number, bits: number]>> = {
  msync: [2, MS_SYNC],
  mmap: [3, MAP_SHARED],
  open: [1, CREATING],
  openat: [2, CREATING],
  newfstatat: [3, AT_EMPTY_PATH],
  statx: [2, AT_EMPTY_PATH],
  rt_sigaction: [1, ANY_BIT],
};

const FILE_CALL_NAMES = new Map(
  Object.entries(FILE_CALLS).flatMap(([name, numbers]) => {
    const number = numberOf(numbers);
    return number === undefined ? [] : [[number, name as FileCallName] as const];
  }),
);

const NOTIFY = {
  receive: 0xc050_2100,
  send: 0xc018_2101,
  isValid: 0x4008_2102,
  setFlags: 0x4008_2104,
};

/** The installation of this filter returns its listener. */
export function buildStorageFilter(): SeccompFilter {
  const failWithEnosys = returnErrno(38);
  const reported = Array.from(FILE_CALL_NAMES, ([number, name]) => {
    const only = CONDITIONS[name];
    return only === undefined
      ? ifEqual(number, NOTIFY_LISTENER)
      : ifEqual(number, loadArgument(only[0]), ifAnyBit(only[1], NOTIFY_LISTENER), ALLOW);
  });
  const refused = Object.values(REFUSED_CALLS).map((numbers) =>
    ifEqual(numberOf(numbers) ?? -1, failWithEnosys),
  );
  const [NEW_LISTENER, WAIT_KILLABLE_RECV] = [8, 32];
  return buildFilter([...reported, ...refused], failWithEnosys, NEW_LISTENER | WAIT_KILLABLE_RECV);
}

export function createSocketPair(): readonly [number, number] {
  const [AF_UNIX, DATAGRAMS_CLOEXEC, pair] = [1, 0x8_0002, new Int32Array(2)];
  call('socketpair', AF_UNIX, DATAGRAMS_CLOEXEC, 0, pair);
  return [pair[0] ?? -1, pair[1] ?? -1];
}

const messageHeader = (data: Uint8Array, control: Int32Array): BigInt64Array =>
  struct(0, 0, struct(data, data.length), 1, control, control.byteLength, 0);
/** A control message of the type SCM_RIGHTS with one descriptor. */
const rights = (fd: number): Int32Array => Int32Array.of(20, 0, 1, 1, fd, 0);

export function sendDescriptor(socket: number, text: string, fd: number): void {
  call('sendmsg', socket, messageHeader(Buffer.from(text), rights(fd)), 0);
}

/** Receives one datagram. `fd` is -1 if it carries no descriptor. */
export function receiveDescriptor(socket: number): { readonly text: string; readonly fd: number } {
  const [CLOEXEC, data, control] = [0x4000_0000, Buffer.alloc(256), rights(-1)];
  const length = call('recvmsg', socket, messageHeader(data, control), CLOEXEC);
  return { text: data.toString('utf8', 0, length), fd: control[4] ?? -1 };
}

/** Waits for input. A listener is closed once no process uses its filter. */
export function poll(
  fds: readonly number[],
  timeoutMs: number,
): readonly ('ready' | 'closed' | 'idle')[] {
  const [POLLIN, POLLHUP] = [1, 16];
  const entries = Int32Array.from(fds.flatMap((fd) => [fd, POLLIN]));
  tryCall('ppoll', entries, fds.length, struct(0, Math.ceil(timeoutMs * 1e6)));
  return fds.map((_, i) => {
    const events = (entries[2 * i + 1] ?? 0) >> 16;
    if (events & POLLIN) return 'ready';
    return events & POLLHUP ? 'closed' : 'idle';
  });
}

/** A system call that waits for a response before it runs. */
export interface PendingCall {
  readonly listener: number;
  readonly id: bigint;
  readonly thread: number;
  readonly name: FileCallName;
  readonly args: readonly bigint[];
}

const [notification, response] = [new BigInt64Array(10), new BigInt64Array(3)];

/** Wakes both sides on one core. Kernels before 6.6 reject the request, which is harmless. */
export function preferSameCore(listener: number): void {
  tryCall('ioctl', listener, NOTIFY.setFlags, 1);
}

/** Returns undefined if a signal has interrupted the call meanwhile. */
export function receiveCall(listener: number): PendingCall | undefined {
  if (tryCall('ioctl', listener, NOTIFY.receive, notification.fill(0n)) < 0) return undefined;
  const [id = 0n, thread = 0n, number = 0n, , ...args] = notification;
  const name = FILE_CALL_NAMES.get(toInt32(number));
  return name && { listener, id, thread: toInt32(thread), name, args };
}

export function isWaiting({ listener, id }: PendingCall): boolean {
  return tryCall('ioctl', listener, NOTIFY.isValid, struct(id)) === 0;
}

/** Lets the kernel run the call, or skips it and returns `result`, which is negative for an error. */
export function respond({ listener, id }: PendingCall, result?: number): void {
  const CONTINUE = 1n << 32n;
  response.set([id, BigInt(result ?? 0), result === undefined ? CONTINUE : 0n]);
  tryCall('ioctl', listener, NOTIFY.send, response);
}

/** A stop signal takes effect after the thread's pending call, and before its next instruction. */
export function signalThread({ thread }: PendingCall, signal: number): void {
  tryCall('tkill', thread, signal);
}

/** Reads fewer bytes if the range crosses into unmapped memory. */
export function readMemory(thread: number, address: bigint, length: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(length);
  const [local, remote] = [struct(bytes, length), struct(address, length)];
  return bytes.subarray(0, call('process_vm_readv', thread, local, 1, remote, 1));
}

let mayCopyDescriptors: boolean | undefined;

/** Docker's default seccomp profile forbids only this of the calls that the filter uses. */
export function canWriteAsThread(): boolean {
  if (mayCopyDescriptors !== undefined) return mayCopyDescriptors;
  const owner = tryCall('pidfd_open', process.pid);
  const copy = owner < 0 ? -1 : tryCall('pidfd_getfd', owner, owner);
  for (const fd of [owner, copy]) if (fd >= 0) closeSync(fd);
  return (mayCopyDescriptors = copy >= 0);
}

/** Writes through the thread's own open file, so that its offset advances. */
export function writeAsThread(thread: number, fd: number, bytes: Buffer, at?: number): number {
  const pid = /Tgid:\s+(\d+)/.exec(readFileSync(`/proc/${thread}/status`, 'utf8'))?.[1];
  using opened = new DisposableStack();
  const owner = opened.adopt(call('pidfd_open', Number(pid)), closeSync);
  const file = opened.adopt(call('pidfd_getfd', owner, fd), closeSync);
  return writeSync(file, bytes, 0, bytes.length, at);
}

const AT_FDCWD = -100;
const toCString = (text: string): Buffer => Buffer.from(`${text}\0`);

/** Returns the first range with data at or after `from`, or undefined if only a hole follows. */
export function findData(fd: number, from: number): { start: number; end: number } | undefined {
  const [SEEK_DATA, SEEK_HOLE] = [3, 4];
  const start = tryCall('lseek', fd, from, SEEK_DATA);
  const end = start < 0 ? -1 : tryCall('lseek', fd, start, SEEK_HOLE);
  return end > start ? { start, end } : undefined;
}

/** Gives an open file another name. It must still have one. */
export function linkDescriptor(fd: number, name: string): void {
  const [AT_SYMLINK_FOLLOW, source] = [0x400, toCString(`/proc/self/fd/${fd}`)];
  call('linkat', AT_FDCWD, source, AT_FDCWD, toCString(name), AT_SYMLINK_FOLLOW);
}

export function exchangeNames(one: string, other: string): void {
  const RENAME_EXCHANGE = 2;
  call('renameat2', AT_FDCWD, toCString(one), AT_FDCWD, toCString(other), RENAME_EXCHANGE);
}

/** Sets times to the nanosecond, which `fs.utimes` cannot do. A descriptor may have `O_PATH`. */
export function setTimes(file: string | number, mtimeNs: bigint, atimeNs?: bigint): void {
  const [UTIME_OMIT, AT_SYMLINK_NOFOLLOW, SECOND] = [2 ** 30 - 2, 0x100, 1_000_000_000n];
  const times = [atimeNs, mtimeNs].flatMap((ns): Word[] => {
    if (ns === undefined) return [0, UTIME_OMIT];
    const fraction = ((ns % SECOND) + SECOND) % SECOND;
    return [(ns - fraction) / SECOND, fraction];
  });
  const isName = typeof file === 'string';
  const name = toCString(isName ? file : `/proc/self/fd/${file}`);
  call('utimensat', AT_FDCWD, name, struct(...times), isName ? AT_SYMLINK_NOFOLLOW : 0);
}

/** The limit of Linux for a value, and for the list of names. */
const xattrBytes = Buffer.alloc(2 ** 16);
const toXattrName = (name: string): Buffer => Buffer.from(`${name}\0`, 'latin1');

/** Returns the extended attributes that this process may read. They include the ACLs. */
export function readXattrs(file: string): ReadonlyMap<string, Buffer> {
  const name = toCString(file);
  const listed = tryCall('llistxattr', name, xattrBytes, xattrBytes.length);
  const keys = xattrBytes.toString('latin1', 0, Math.max(0, listed)).split('\0').slice(0, -1);
  return new Map(
    keys.flatMap((key) => {
      const length = tryCall('lgetxattr', name, toXattrName(key), xattrBytes, xattrBytes.length);
      return length < 0 ? [] : [[key, Buffer.from(xattrBytes.subarray(0, length))] as const];
    }),
  );
}

/** @param value - undefined removes the attribute */
export function writeXattr(file: string, key: string, value: Buffer | undefined): void {
  if (value === undefined) call('lremovexattr', toCString(file), toXattrName(key));
  else call('lsetxattr', toCString(file), toXattrName(key), value, value.length, 0);
}

/** Exits if this process may use the calls that the filter and its listener need, or throws. */
export function probeNativeCalls(): void {
  readMemory(process.pid, toWord(response), 1);
  const status = canWriteAsThread() ? 0 : EXIT_WITHOUT_SHORT_WRITES;
  installFilter(buildStorageFilter());
  // An orderly exit would wait forever in its first write.
  call('exit_group', status);
}
