/** One version of a server program, and the Debian packages that contain it. */
export interface ServerPackageSpec {
  /** The target that uses the program. */
  readonly target: string;
  /** The version as passed to `--from` and `--to`, such as `3.5`. */
  readonly version: string;
  /** The executable's file name. */
  readonly command: string;
  /** A glob for the executable's directory in the packages. The default is `usr/bin`. */
  readonly folder?: string;
  /** True when the target needs other files of the packages, so a copy in PATH is not enough. */
  readonly isOnlyFetched?: boolean;
  readonly packages: readonly string[];
  /** Dependencies whose names match are fetched too. By default, none are. */
  readonly dependencies?: RegExp;
  /** The Debian release that contains the packages. */
  readonly suite: string;
  /** The runtime that executes this program, such as Java. It is fetched too. */
  readonly runtime?: ServerPackageSpec;
}

/** Matches library packages, except large ones that none of these servers loads. */
const LIBRARY_PACKAGE_PATTERN = /^(?!lib(llvm|z3|perl|db5|pam)|.*-perl$)z?lib/;

const JAVA_PROGRAM: ServerPackageSpec = {
  target: 'java',
  version: '17',
  command: 'java',
  folder: 'usr/lib/jvm/java-17-openjdk-*/bin',
  packages: ['openjdk-17-jre-headless'],
  suite: 'bookworm',
};

const ETCD_PROGRAM = { target: 'etcd', command: 'etcd', packages: ['etcd-server'] };
const NATS_PROGRAM = {
  target: 'nats',
  command: 'nats-server',
  folder: 'usr/*bin',
  packages: ['nats-server'],
};
const REDIS_PROGRAM = {
  target: 'redis',
  command: 'redis-server',
  packages: ['redis-server', 'redis-tools'],
  dependencies: LIBRARY_PACKAGE_PATTERN,
};
const ZOOKEEPER_PROGRAM = {
  target: 'zookeeper',
  command: 'zkServer.sh',
  folder: 'usr/share/zookeeper/bin',
  isOnlyFetched: true,
  packages: ['zookeeper'],
  dependencies: /^lib.*-(java|jni)$/,
  runtime: JAVA_PROGRAM,
};

/** The first entry of each target is its default version. */
const PROGRAM_CATALOG: readonly ServerPackageSpec[] = [
  { ...ETCD_PROGRAM, version: '3.5', suite: 'trixie' },
  { ...ETCD_PROGRAM, version: '3.4', suite: 'bookworm' },
  // Later Debian releases do not package Consul.
  { target: 'consul', version: '1.8', command: 'consul', packages: ['consul'], suite: 'bullseye' },
  { ...ZOOKEEPER_PROGRAM, version: '3.8', suite: 'bookworm' },
  { ...ZOOKEEPER_PROGRAM, version: '3.9', suite: 'trixie' },
  { ...NATS_PROGRAM, version: '2.10', suite: 'trixie' },
  { ...NATS_PROGRAM, version: '2.9', suite: 'bookworm' },
  { ...REDIS_PROGRAM, version: '7.0', suite: 'bookworm' },
  { ...REDIS_PROGRAM, version: '8.0', suite: 'trixie' },
  {
    target: 'valkey',
    version: '8.1',
    command: 'valkey-server',
    packages: ['valkey-server', 'valkey-tools'],
    dependencies: LIBRARY_PACKAGE_PATTERN,
    suite: 'trixie',
  },
  {
    target: 'postgres',
    version: '15',
    command: 'postgres',
    folder: 'usr/lib/postgresql/15/bin',
    packages: ['postgresql-15', 'postgresql-client-15'],
    dependencies: LIBRARY_PACKAGE_PATTERN,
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
    dependencies: new RegExp(`^python3|${LIBRARY_PACKAGE_PATTERN.source}`),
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
      // Galera's state transfer scripts need these tools.
      'rsync',
      'lsof',
    ],
    dependencies: LIBRARY_PACKAGE_PATTERN,
    suite: 'bookworm',
  },
];

/** The default version of each program, by target name. */
export const DEFAULT_SPEC_BY_TARGET: ReadonlyMap<string, ServerPackageSpec> = new Map(
  PROGRAM_CATALOG.filter((one) => one === findInCatalog(one.target)).map((one) => [
    one.target,
    one,
  ]),
);

/** Returns the versions of a target's program that can be fetched, oldest first. */
export function listVersions(target: string): readonly string[] {
  return PROGRAM_CATALOG.filter((one) => one.target === target)
    .map(({ version }) => version)
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Looks up a target's program. An explicit version never comes from PATH, which may hold any. */
export function findInCatalog(target: string, version?: string): ServerPackageSpec | undefined {
  // Redlock is a client library whose nodes are Redis servers.
  const name = target === 'redlock' ? 'redis' : target;
  const all = PROGRAM_CATALOG.filter((one) => one.target === name);
  if (version === undefined) return all[0];
  const found = all.find((one) => one.version === version);
  return found === undefined ? undefined : { ...found, isOnlyFetched: true };
}
