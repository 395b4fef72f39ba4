/**
 * Runs etcd and Patroni: `python3 start.py HOME ANNOUNCED_HOST`. It is Python because two of its jobs are inside
 * Patroni's process. Patroni's helper that starts PostgreSQL imports it too.
 */
export const STARTER = `
import ctypes, os, signal, socket, sys

# PostgreSQL stays in the node's process group, so that kill and pause reach it.
os.setsid = lambda: None

def run_patroni(announced):
    # Requests to other nodes take the gateway, as PGHOSTADDR makes PostgreSQL's do.
    resolve, gateway = socket.getaddrinfo, os.environ['PGHOSTADDR']
    socket.getaddrinfo = lambda host, *rest, **named: resolve(
        gateway if host == announced else host, *rest, **named)
    # Its web server would ask DNS for the name of its loopback address.
    socket.getfqdn = lambda name='': name
    from patroni.__main__ import main
    sys.argv[1:] = ['patroni.json']
    sys.exit(main())

if __name__ == '__main__':
    home, announced = sys.argv[1:]
    # Patroni's children inherit no descriptors, so they use this process's.
    os.symlink(home.replace('/proc/self/', '/proc/%d/' % os.getpid()), 'home')
    # PR_SET_CHILD_SUBREAPER: Patroni orphans PostgreSQL, and would take its zombie for a running server.
    ctypes.CDLL(None).prctl(36, 1, 0, 0, 0)
    etcd = os.spawnlp(os.P_NOWAIT, 'etcd', 'etcd')
    patroni = os.fork()
    if patroni == 0:
        run_patroni(announced)
    # SIGTERM reaches the whole group. Patroni then needs time to stop PostgreSQL.
    awaited = {etcd, patroni}
    signal.signal(signal.SIGTERM, lambda *_: awaited.discard(etcd))
    while True:
        pid, status = os.wait()
        if pid in awaited:
            code = os.waitstatus_to_exitcode(status)
            sys.exit(code if code >= 0 else 128 - code)
`;
