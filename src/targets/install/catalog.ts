/** Packages of one Debian release. */
export interface DebianSource {
  readonly type: 'debian';
  readonly suite: string;
  readonly packages: readonly string[];
  /** A glob for the executable's directory in the packages. The default is `usr/bin`. */
  readonly folder?: string;
  /** Dependencies whose names match are fetched too. By default, none are. */
  readonly dependencies?: RegExp;
}

/** A package of conda-forge, in the newest release of the program's version. */
export interface CondaSource {
  readonly type: 'conda';
  readonly package: string;
  /** True when the executable is linked statically, so that no other file is kept. */
  readonly isSelfContained?: boolean;
}

export type PackageSource = DebianSource | CondaSource;

/** One version of a server program, and the packages that contain it. */
export interface ServerPackageSpec {
  /** The target that uses the program. */
  readonly target: string;
  /** The version as passed to `--from` and `--to`, such as `3.5`. */
  readonly version: string;
  /** The executable's file name. */
  readonly command: string;
  /** A copy in PATH is used only in this version or a later one. Without it, PATH is not searched. */
  readonly leastVersion?: string | undefined;
  readonly source: PackageSource;
  /** Another program that this one needs, such as Java. It is fetched too. */
  readonly runtime?: ServerPackageSpec;
}

/** Matches library packages, except large ones that none of these servers loads. */
const LIBRARY_PACKAGE_PATTERN = /^(?!lib(llvm|z3|perl|db5|pam)|.*-perl$)z?lib/;

function debian(suite: string, contents: Omit<DebianSource, 'type' | 'suite'>): DebianSource {
  return { type: 'debian', suite, ...contents };
}

const JAVA_PROGRAM: ServerPackageSpec = {
  target: 'java',
  version: '17',
  command: 'java',
  // Nodes resolve each other's names through `jdk.net.hosts.file`.
  leastVersion: '9',
  source: debian('bookworm', {
    folder: 'usr/lib/jvm/java-17-openjdk-*/bin',
    packages: ['openjdk-17-jre-headless'],
  }),
};

const ETCD_PROGRAM = { target: 'etcd', command: 'etcd', leastVersion: '3.4' };
const ETCD_PACKAGES = { packages: ['etcd-server'] };
const ETCD_3_5 = { ...ETCD_PROGRAM, version: '3.5', source: debian('trixie', ETCD_PACKAGES) };

const NATS_PROGRAM = { target: 'nats', command: 'nats-server', leastVersion: '2.9' };
const NATS_PACKAGES = { folder: 'usr/*bin', packages: ['nats-server'] };

// `SENTINEL DEBUG` exists from 7.0.
const REDIS_PROGRAM = { target: 'redis', command: 'redis-server', leastVersion: '7.0' };
const REDIS_PACKAGES = {
  packages: ['redis-server', 'redis-tools'],
  dependencies: LIBRARY_PACKAGE_PATTERN,
};

const ZOOKEEPER_PROGRAM = { target: 'zookeeper', command: 'zkServer.sh', runtime: JAVA_PROGRAM };
const ZOOKEEPER_PACKAGES = {
  folder: 'usr/share/zookeeper/bin',
  packages: ['zookeeper'],
  dependencies: /^lib.*-(java|jni)$/,
};

/** The first entry of each target is its default version. */
const PROGRAM_CATALOG: readonly ServerPackageSpec[] = [
  ETCD_3_5,
  { ...ETCD_PROGRAM, version: '3.4', source: debian('bookworm', ETCD_PACKAGES) },
  {
    target: 'kubernetes',
    version: '1.34',
    command: 'kube-apiserver',
    leastVersion: '1.28',
    source: { type: 'conda', package: 'kubernetes-server', isSelfContained: true },
    // The watch cache serves consistent lists only if etcd's progress notifications are correct.
    runtime: { ...ETCD_3_5, leastVersion: '3.5.13' },
  },
  {
    target: 'consul',
    version: '1.8',
    command: 'consul',
    leastVersion: '1.8',
    // Later Debian releases do not package Consul.
    source: debian('bullseye', { packages: ['consul'] }),
  },
  { ...ZOOKEEPER_PROGRAM, version: '3.8', source: debian('bookworm', ZOOKEEPER_PACKAGES) },
  { ...ZOOKEEPER_PROGRAM, version: '3.9', source: debian('trixie', ZOOKEEPER_PACKAGES) },
  { ...NATS_PROGRAM, version: '2.10', source: debian('trixie', NATS_PACKAGES) },
  { ...NATS_PROGRAM, version: '2.9', source: debian('bookworm', NATS_PACKAGES) },
  { ...REDIS_PROGRAM, version: '7.0', source: debian('bookworm', REDIS_PACKAGES) },
  { ...REDIS_PROGRAM, version: '8.0', source: debian('trixie', REDIS_PACKAGES) },
  {
    target: 'valkey',
    version: '8.1',
    command: 'valkey-server',
    leastVersion: '7.2',
    source: debian('trixie', {
      packages: ['valkey-server', 'valkey-tools'],
      dependencies: LIBRARY_PACKAGE_PATTERN,
    }),
  },
  {
    target: 'postgres',
    version: '15',
    command: 'postgres',
    leastVersion: '13',
    source: debian('bookworm', {
      folder: 'usr/lib/postgresql/15/bin',
      packages: ['postgresql-15', 'postgresql-client-15'],
      dependencies: LIBRARY_PACKAGE_PATTERN,
    }),
  },
  {
    target: 'patroni',
    version: '3.0',
    command: 'patroni',
    source: debian('bookworm', {
      packages: [
        'patroni',
        'python3-etcd',
        'openssl',
        'etcd-server',
        'postgresql-15',
        'postgresql-client-15',
      ],
      dependencies: new RegExp(`^python3|${LIBRARY_PACKAGE_PATTERN.source}`),
    }),
  },
  {
    target: 'mariadb',
    version: '10.11',
    command: 'mariadbd',
    source: debian('bookworm', {
      folder: 'usr/sbin',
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
    }),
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
  return found === undefined ? undefined : { ...found, leastVersion: undefined };
}

/** Names the packages of a program, such as `consul from Debian bullseye`. */
export function describeSource({ source, version }: ServerPackageSpec): string {
  return source.type === 'debian'
    ? `${source.packages.join(', ')} from Debian ${source.suite}`
    : `${source.package} ${version} from conda-forge`;
}
