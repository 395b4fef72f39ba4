"""Performs file operations that a test sends as lines of JSON, and responds to each line.

file_operations.py DIRECTORY       each line is a list of operations
file_operations.py --ext4 IMAGE    each line is also followed by a power failure of a real ext4
"""
import ctypes
import errno
import fcntl
import hashlib
import json
import mmap
import os
import signal
import stat
import struct
import subprocess
import sys
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)
AT_FDCWD, CLOCK_REALTIME_COARSE, RENAME_EXCHANGE = -100, 5, 2


def check(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), 'the call failed')


class Directory:
    def __init__(self, root):
        self.root, self.kept = root, {}
        self.pins, self.origins, self.times = [], {}, {}

    def path(self, name):
        return os.path.join(self.root, name)

    def open(self, name, flags=0):
        return open(os.open(self.path(name), os.O_RDWR | flags, 0o600), 'r+b', 0)

    def write(self, name, at, length, byte, flags=0):
        with self.open(name, os.O_CREAT | flags | (os.O_APPEND if at is None else 0)) as file:
            data = bytes([byte]) * length
            if at is None:
                return os.writev(file.fileno(), [data[:1], data[1:]])
            return os.pwrite(file.fileno(), data, at)

    def write_synchronously(self, name, length, byte):
        self.write(name, None, length, byte, os.O_DSYNC)

    def write_with_flag(self, name, at, length, flag):
        with self.open(name) as file:
            os.pwritev(file.fileno(), [b'f' * length], at, getattr(os, flag))

    def write_directly(self, name, at, byte):
        with self.open(name, os.O_DIRECT) as file, mmap.mmap(-1, 4096) as aligned:
            aligned.write(bytes([byte]) * 4096)
            os.pwrite(file.fileno(), aligned, at)

    def write_asynchronously(self, name, at, length):
        calls = {'x86_64': (206, 209, 207), 'aarch64': (0, 2, 1)}
        setup, submit, destroy = calls[os.uname().machine]
        context, data = ctypes.c_ulong(), ctypes.create_string_buffer(b'a' * length)
        with self.open(name) as file:
            fields = (1, 0, file.fileno(), ctypes.addressof(data), length, at)
            request = ctypes.create_string_buffer(struct.pack('16xHhIQQq16x', *fields))
            check(libc.syscall(setup, 1, ctypes.byref(context)))
            requests = ctypes.byref(ctypes.c_void_p(ctypes.addressof(request)))
            check(libc.syscall(submit, context, ctypes.c_long(1), requests))
            check(libc.syscall(destroy, context))

    def copy(self, name, length, call='sendfile'):
        """Appends to the file with a call that copies within the kernel."""
        with self.open(name, os.O_CREAT) as file, self.open('..', os.O_TMPFILE) as source:
            source.write(b'c' * length)
            end = file.seek(0, os.SEEK_END)
            if call == 'sendfile':
                os.sendfile(file.fileno(), source.fileno(), 0, 2**30)
            elif call == 'copy_file_range':
                os.copy_file_range(source.fileno(), file.fileno(), length, 0, end)
            else:
                reader, writer = os.pipe()
                os.write(writer, b'c' * length)
                os.splice(reader, file.fileno(), 2**16)
                os.close(reader)
                os.close(writer)

    def write_mapped(self, name, at, byte, synced_page=None):
        with self.open(name) as file:
            if os.fstat(file.fileno()).st_size <= at:
                return
            with mmap.mmap(file.fileno(), 0) as mapped:
                mapped[at] = byte
                if synced_page is not None:
                    mapped.flush(4096 * synced_page, 1)

    def write_kept_mapping(self, name, at, byte):
        if name not in self.kept:
            with self.open(name) as file:
                self.kept[name] = mmap.mmap(file.fileno(), 0)
        self.kept[name][at] = byte

    def write_after_mprotect(self, name, byte):
        libc.mmap.restype = ctypes.c_void_p
        with self.open(name) as file:
            arguments = (mmap.PROT_READ, mmap.MAP_SHARED, file.fileno(), ctypes.c_long(0))
            address = ctypes.c_void_p(libc.mmap(None, 1, *arguments))
        check(libc.mprotect(address, 1, mmap.PROT_READ | mmap.PROT_WRITE))
        ctypes.memset(address, byte, 1)

    def keep_open(self, name, flags=0):
        self.kept[name] = self.open(name, os.O_CREAT | flags)

    def write_kept(self, name, length):
        self.kept[name].write(b'k' * length)

    def count_links(self, name):
        """Prefers the open file, which may have lost its name."""
        return os.stat(self.kept[name].fileno() if name in self.kept else self.path(name)).st_nlink

    def sync(self, name):
        fd = os.open(self.path(name), os.O_RDONLY)
        os.fsync(fd)
        os.close(fd)

    def read(self, name):
        with self.open(name) as file:
            return len(file.read())

    def truncate(self, name, length):
        with self.open(name) as file:
            file.truncate(length)

    def allocate(self, name, length):
        with self.open(name) as file:
            os.posix_fallocate(file.fileno(), 0, length)

    def rename(self, source, target):
        os.rename(self.path(source), self.path(target))

    def exchange(self, one, other):
        one, other = self.path(one).encode(), self.path(other).encode()
        check(libc.renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE))

    def remove(self, name):
        os.remove(self.path(name))

    def link(self, source, target):
        os.link(self.path(source), self.path(target))

    def symlink(self, name):
        os.symlink('nowhere', self.path(name))

    def race(self, source, target):
        """Renames a file while another thread opens its new name for creation."""
        thread = threading.Thread(target=self.rename, args=(source, target))
        thread.start()
        self.open(target, os.O_CREAT).close()
        thread.join()

    def mkdir(self, name):
        os.mkdir(self.path(name))

    def rmdir(self, name):
        os.rmdir(self.path(name))

    def chmod(self, name, mode):
        os.chmod(self.path(name), mode)

    def chown(self, name, user):
        os.chown(self.path(name), user, user, follow_symlinks=False)

    def set_xattr(self, name, value):
        if value is None:
            return os.removexattr(self.path(name), 'user.tag')
        os.setxattr(self.path(name), 'user.tag', value.encode())

    def set_time(self, name, ns):
        os.utime(self.path(name), ns=(ns, ns))

    def execute(self, name):
        """Writes a script without a sync, and runs it."""
        with self.open(name, os.O_CREAT) as file:
            file.write(b'#!/bin/sh\nexit 7\n')
        self.chmod(name, 0o700)
        return subprocess.run([self.path(name)]).returncode

    def lease(self, name):
        with self.open(name) as file:
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)

    def catch_alarms(self, interrupts):
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.siginterrupt(signal.SIGALRM, interrupts)

    def write_until_interrupted(self, name):
        with self.open(name, os.O_CREAT) as file:
            signal.setitimer(signal.ITIMER_REAL, 1e-4, 1e-4)
            while libc.pwrite(file.fileno(), b'.', 1, ctypes.c_long(0)) == 1:
                pass
            signal.setitimer(signal.ITIMER_REAL, 0)

    def exit(self, message):
        if message is not None:
            print(message, file=sys.stderr, flush=True)
        os._exit(3)

    def walk(self):
        yield '.', os.lstat(self.root)
        for parent, directories, files in os.walk(self.root):
            for path in (os.path.join(parent, name) for name in directories + files):
                yield os.path.relpath(path, self.root), os.lstat(path)

    def note(self, label):
        """Labels the new inodes and times, which differ between file systems."""
        for name, status in self.walk():
            if status.st_ino not in self.origins:
                # An open file keeps its number.
                self.pins.append(os.open(self.path(name), os.O_PATH | os.O_NOFOLLOW))
                self.origins[status.st_ino] = label
            self.times.setdefault((status.st_ino, status.st_mtime_ns), label)
        now = time.time_ns()
        while time.clock_gettime_ns(CLOCK_REALTIME_COARSE) <= now:
            time.sleep(0.0005)

    def forget(self):
        while self.pins:
            os.close(self.pins.pop())

    def reset(self):
        self.forget()
        self.origins, self.times = {}, {}

    def describe(self):
        return {name: self.describe_file(name, status) for name, status in self.walk()}

    def describe_file(self, name, status):
        path = self.path(name)
        found = {
            'inode': self.origins.get(status.st_ino),
            'modified': self.times.get((status.st_ino, status.st_mtime_ns)),
            'mode': stat.filemode(status.st_mode),
            'owner': status.st_uid,
        }
        if not stat.S_ISLNK(status.st_mode) and 'user.tag' in os.listxattr(path):
            found['tag'] = os.getxattr(path, 'user.tag').decode()
        if stat.S_ISREG(status.st_mode):
            with open(path, 'rb') as file:
                content = file.read()
            found['links'] = status.st_nlink
            found['content'] = f'{len(content)} {hashlib.sha1(content).hexdigest()[:8]}'
        return found

    def perform(self, operations):
        return [self.perform_one(*operation) for operation in operations]

    def perform_one(self, name, *arguments):
        try:
            return getattr(self, name)(*arguments)
        except OSError as error:
            return errno.errorcode[error.errno]


class Ext4Directory(Directory):
    """Adds syncs wherever Gong's model makes changes durable.

    ext4 begins some writes early, and a commit of its journal waits for them. Here they occur only
    if one of the `commits` follows, because their timing would otherwise decide the result.
    """

    def __init__(self, root, commits=0):
        super().__init__(root)
        os.mkdir(root, 0o755)
        self.commits_left, self.rewritten, self.was_by_truncation = commits + 1, {}, False
        self.commit()

    def commit(self, open_inode=None):
        for inode, (fd, state) in list(self.rewritten.items()):
            if state != 'empty' and inode != open_inode:
                os.fsync(fd)
                del self.rewritten[inode]
            elif state == 'written':
                os.fsync(fd)
                self.rewritten[inode] = fd, 'flushed'
        # The sync of a clean file would not commit the journal.
        with open(f'{self.root}.marker', 'ab', 0) as marker:
            marker.write(b'.')
            os.fsync(marker.fileno())
        self.commits_left -= 1
        self.was_by_truncation = False

    def inode(self, name):
        return os.stat(self.path(name)).st_ino

    def perform_one(self, operation, *arguments):
        result = super().perform_one(operation, *arguments)
        if operation in ('write', 'copy') and not isinstance(result, str):
            fd, state = self.rewritten.get(self.inode(arguments[0]), (None, None))
            if state == 'empty':
                self.rewritten[self.inode(arguments[0])] = fd, 'written'
        return result

    def sync(self, name):
        super().sync(name)
        self.rewritten.pop(self.inode(name), None)
        self.commit()

    def truncate(self, name, length):
        inode, size = self.inode(name), os.stat(self.path(name)).st_size
        super().truncate(name, length)
        if length == 0:
            self.pins.append(os.open(self.path(name), os.O_RDONLY))
            self.rewritten[inode] = self.pins[-1], 'empty'
        if length < size and not self.was_by_truncation:
            self.commit(inode)
            self.was_by_truncation = True

    def rename(self, source, target):
        replaces = os.path.isfile(self.path(source)) and os.path.lexists(self.path(target))
        if replaces and self.commits_left > 0:
            if self.inode(source) != os.lstat(self.path(target)).st_ino:
                Directory.sync(self, source)
        super().rename(source, target)


def fail_power(mount_point, image):
    fd = os.open(mount_point, os.O_RDONLY)
    device = os.fstat(fd).st_dev
    # SAFETY: the request stops whichever file system it reaches.
    with open(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file') as name:
        if name.read().strip() != os.path.realpath(image):
            raise RuntimeError(f'{mount_point} is not on the image of the test')
    shut_down, without_flush = 0x8004587D, 2
    fcntl.ioctl(fd, shut_down, struct.pack('I', without_flush))
    os.close(fd)


def run_on_ext4(image, number, operations):
    """Must run as root, in a private mount namespace."""
    mount_point = f'{image}.mount'
    os.makedirs(mount_point, exist_ok=True)
    mount = ['mount', '-t', 'ext4', '-o', 'loop,commit=600,noauto_da_alloc', image, mount_point]
    subprocess.run(mount, check=True)
    rehearsal = Ext4Directory(f'{mount_point}/rehearsal-{number}')
    rehearsal.perform(operation for operation in operations if operation[0] != 'note')
    rehearsal.forget()
    directory = Ext4Directory(f'{mount_point}/{number}', -rehearsal.commits_left)
    directory.perform(operations)
    fail_power(mount_point, image)
    directory.forget()
    subprocess.run(['umount', mount_point], check=True)
    subprocess.run(mount, check=True)
    state = directory.describe()
    subprocess.run(['umount', mount_point], check=True)
    return state


os.umask(0o022)
own = Directory(sys.argv[1])
for count, line in enumerate(sys.stdin):
    if sys.argv[1] == '--ext4':
        response = run_on_ext4(sys.argv[2], count, json.loads(line))
    else:
        response = own.perform(json.loads(line))
    print(json.dumps(response), flush=True)
