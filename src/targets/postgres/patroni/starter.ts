/** The custom PostgreSQL setting in which the start script publishes Patroni's version. */
export const PATRONI_VERSION_SETTING = 'gong.patroni_version';

/**
 * The script that runs etcd and Patroni: `python3 start.py HOME ANNOUNCED_HOST`. It is Python
 * because it patches Patroni's process. Patroni's helper that starts PostgreSQL imports it too.
 */
export const START_SCRIPT: string = `
import ctypes, http.client, json, os, signal, socket, ssl, sys, time

# PostgreSQL stays in the node's process group, so that kill and pause reach it.
os.setsid = lambda: None

def is_etcd_ready(address):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations('cert.pem')
    context.load_cert_chain('key.pem')
    connection = http.client.HTTPSConnection(address, timeout=5, context=context)
    try:
        connection.request('GET', '/version')
        versions = json.load(connection.getresponse())
    except (OSError, ValueError, http.client.HTTPException):
        return False
    finally:
        connection.close()
    # Patroni crashes on the cluster version "not_decided", which etcd reports before its first election.
    # It picks a removed API for "3.0.0", which etcd reports until it has reached all members.
    return versions['etcdcluster'].split('.')[:2] == versions['etcdserver'].split('.')[:2]

def run_patroni(announced):
    with open('patroni.json') as file:
        config = json.load(file)
    while not is_etcd_ready(config['etcd3']['hosts'][0]):
        time.sleep(0.1)
    from patroni.version import __version__
    config['postgresql']['parameters']['${PATRONI_VERSION_SETTING}'] = __version__
    with open('patroni.json', 'w') as file:
        json.dump(config, file)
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
