/** One version of a program that a target starts on this machine, and the Debian packages that hold it. */
export interface Program {
  /** The target that needs it. */
  readonly target: string;
  /** The version as `--from` and `--to` name it: `3.5`. */
  readonly version: string;
  /** The name of its file, in PATH or in the packages. */
  readonly command: string;
  /** The folder of that file in the packages, as a glob; by default `usr/bin`. */
  readonly folder?: string;
  /** True when the target needs more files than this one, so that a program in PATH does not count. */
  readonly isOnlyFetched?: boolean;
  readonly packages: readonly string[];
  /**
   * With this, the packages that they depend on are fetched too, if their names match. Without it, only
   * `packages` are.
   */
  readonly dependencies?: RegExp;
  /** The release of Debian that they are of. */
  readonly suite: string;
  /** The program that runs this one. It is fetched with it. */
  readonly runtime?: Program;
}

/** Libraries, except large ones that no server here loads. */
const LIBRARIES = /^(?!lib(llvm|z3|perl|db5|pam)|.*-perl$)z?lib/;

const JAVA: Program = {
  target: 'java',
  version: '17',
  command: 'java',
  folder: 'usr/lib/jvm/java-17-openjdk-*/bin',
  packages: ['openjdk-17-jre-headless'],
  suite: 'bookworm',
};

const ETCD = { target: 'etcd', command: 'etcd', packages: ['etcd-server'] };
const NATS = {
  target: 'nats',
  command: 'nats-server',
  folder: 'usr/*bin',
  packages: ['nats-server'],
};
const REDIS = {
  target: 'redis',
  command: 'redis-server',
  packages: ['redis-server', 'redis-tools'],
  dependencies: LIBRARIES,
};
const ZOOKEEPER = {
  target: 'zookeeper',
  command: 'zkServer.sh',
  folder: 'usr/share/zookeeper/bin',
  isOnlyFetched: true,
  packages: ['zookeeper'],
  dependencies: /^lib.*-(java|jni)$/,
  runtime: JAVA,
};

/** The first version of a target is the one that runs when nobody names one. */
const CATALOG: readonly Program[] = [
  { ...ETCD, version: '3.5', suite: 'trixie' },
  { ...ETCD, version: '3.4', suite: 'bookworm' },
  // Later releases of Debian have no Consul.
  { target: 'consul', version: '1.8', command: 'consul', packages: ['consul'], suite: 'bullseye' },
  { ...ZOOKEEPER, version: '3.8', suite: 'bookworm' },
  { ...ZOOKEEPER, version: '3.9', suite: 'trixie' },
  { ...NATS, version: '2.10', suite: 'trixie' },
  { ...NATS, version: '2.9', suite: 'bookworm' },
  { ...REDIS, version: '7.0', suite: 'bookworm' },
  { ...REDIS, version: '8.0', suite: 'trixie' },
  {
    target: 'valkey',
    version: '8.1',
    command: 'valkey-server',
    packages: ['valkey-server', 'valkey-tools'],
    dependencies: LIBRARIES,
    suite: 'trixie',
  },
  {
    target: 'postgres',
    version: '15',
    command: 'postgres',
    folder: 'usr/lib/postgresql/15/bin',
    packages: ['postgresql-15', 'postgresql-client-15'],
    dependencies: LIBRARIES,
    suite: 'bookworm',
  },
  {
    target: 'patroni',
    version: '3.0',
    command: 'patroni',
    isOnlyFetched: true,
    packages: [
      'patroni',
      'python3-etcd',
      'openssl',
      'etcd-server',
      'postgresql-15',
      'postgresql-client-15',
    ],
    dependencies: new RegExp(`^python3|${LIBRARIES.source}`),
    suite: 'bookworm',
  },
  {
    target: 'mariadb',
    version: '10.11',
    command: 'mariadbd',
    folder: 'usr/sbin',
    isOnlyFetched: true,
    packages: [
      'mariadb-server',
      'mariadb-server-core',
      'mariadb-client-core',
      'galera-4',
      // Galera's scripts copy data to a joining node with these.
      'rsync',
      'lsof',
    ],
    dependencies: LIBRARIES,
    suite: 'bookworm',
  },
];

/** The default version of each program, by its target. */
export const PROGRAMS: ReadonlyMap<string, Program> = new Map(
  CATALOG.filter((one) => one === programOf(one.target)).map((one) => [one.target, one]),
);

/** The versions of a target's program that can be fetched, oldest first. */
export function versionsOf(target: string): readonly string[] {
  return CATALOG.filter((one) => one.target === target)
    .map(({ version }) => version)
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/**
 * A target's program; undefined when there is none of this version. A named version is never taken from PATH,
 * since that may hold any version.
 */
export function programOf(target: string, version?: string): Program | undefined {
  // Redlock is a library: its nodes are servers of Redis.
  const name = target === 'redlock' ? 'redis' : target;
  const all = CATALOG.filter((one) => one.target === name);
  if (version === undefined) return all[0];
  const found = all.find((one) => one.version === version);
  return found === undefined ? undefined : { ...found, isOnlyFetched: true };
}
