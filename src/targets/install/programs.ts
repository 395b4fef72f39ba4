/** The server programs of the built-in targets, and the packages that contain them. */

/** Packages of one Debian release. */
export interface DebianSource {
  readonly type: 'debian';
  readonly suite: string;
  /** The first package has the version of the program. */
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
  /** The version as in `etcd@3.5` and `--from 3.5`, or the absolute path of the program. */
  readonly version: string;
  /** The executable's file name. */
  readonly command: string;
  /** From this version on, a copy in PATH takes precedence over a fetched one. */
  readonly leastVersion?: string;
  /** The oldest release that Gong can start. `why` is a clause about the older ones. */
  readonly oldest?: { readonly version: string; readonly why: string };
  /** True if the executable has no flag that prints its version. */
  readonly hidesVersion?: boolean;
  /** True when the user named this version, so that PATH is not searched. */
  readonly isNamed?: boolean;
  /** True if it is unknown which of the sources has this version. */
  readonly isUnlisted?: boolean;
  /** Gong fetches from the first source that has the version, and whose tools the machine has. */
  readonly sources: readonly PackageSource[];
  /** Another program that this one needs, such as Java. It is fetched too. */
  readonly runtime?: ServerPackageSpec | undefined;
}

export interface ServerProgram {
  readonly spec: Omit<ServerPackageSpec, 'version' | 'sources'>;
  /** The versions that `gong target` lists, each with its Debian suites or `conda`. The default is first. */
  readonly listed: readonly (readonly [version: string, ...sources: string[]])[];
  /** The exact releases with which Gong has been run. */
  readonly tested: readonly string[];
  readonly debian?: {
    readonly series: Readonly<Record<string, string>>;
    contents(series: string, suite: string): Omit<DebianSource, 'type' | 'suite'>;
  };
  readonly conda?: CondaSource;
  /** Why Gong fetches no other release than the listed ones. */
  readonly whyOnlyListed?: string;
}

/** Matches library packages, except large ones that none of these servers loads. */
const LIBRARY_PACKAGE_PATTERN = /^(?!lib(llvm|z3|perl|db5|pam)|.*-perl$)(?:z?lib|lua-)/;

const POSTGRES_SERIES: Readonly<Record<string, string>> = {
  bullseye: '13',
  bookworm: '15',
  trixie: '17',
  sid: '18',
};

function conda(name: string): CondaSource {
  return { type: 'conda', package: name };
}

function withLibraries(...packages: readonly string[]): Omit<DebianSource, 'type' | 'suite'> {
  return { packages, dependencies: LIBRARY_PACKAGE_PATTERN };
}

function listPostgresPackages(suite: string): readonly string[] {
  return ['postgresql', 'postgresql-client'].map((name) => `${name}-${POSTGRES_SERIES[suite]}`);
}

const JAVA_PROGRAM: ServerPackageSpec = {
  target: 'java',
  version: '17',
  command: 'java',
  leastVersion: '9',
  oldest: { version: '9', why: 'cannot resolve host names through jdk.net.hosts.file' },
  sources: [
    {
      type: 'debian',
      suite: 'bookworm',
      folder: 'usr/lib/jvm/java-17-openjdk-*/bin',
      packages: ['openjdk-17-jre-headless'],
    },
  ],
};

const KUBERNETES_ETCD: ServerPackageSpec = {
  target: 'etcd',
  version: '3.5',
  command: 'etcd',
  leastVersion: '3.5.13',
  oldest: { version: '3.5.13', why: "its progress notifications break the API server's cache" },
  sources: [{ type: 'debian', suite: 'trixie', packages: ['etcd-server'] }],
};

export const SERVER_PROGRAMS: readonly ServerProgram[] = [
  {
    spec: {
      target: 'etcd',
      command: 'etcd',
      leastVersion: '3.4',
      oldest: { version: '3.4', why: 'lacks the gateway /v3 and the flag --pre-vote' },
    },
    listed: [
      ['3.5', 'trixie'],
      ['3.4', 'bookworm', 'conda'],
    ],
    tested: ['3.4.3', '3.4.23', '3.5.16', '3.5.30'],
    debian: {
      series: { bookworm: '3.4', trixie: '3.5', sid: '3.5' },
      contents: () => ({ packages: ['etcd-server'] }),
    },
    conda: conda('etcd'),
  },
  {
    spec: {
      target: 'kubernetes',
      command: 'kube-apiserver',
      leastVersion: '1.28',
      oldest: { version: '1.20', why: 'lacks the feature gate APIServerIdentity' },
      runtime: KUBERNETES_ETCD,
    },
    listed: [['1.34', 'conda']],
    tested: ['1.34.3'],
    conda: { ...conda('kubernetes-server'), isSelfContained: true },
  },
  {
    spec: { target: 'consul', command: 'consul', leastVersion: '1.8' },
    listed: [['1.8', 'bullseye']],
    tested: ['1.8.7'],
    // Later Debian releases do not package Consul.
    debian: { series: { bullseye: '1.8' }, contents: () => ({ packages: ['consul'] }) },
    conda: conda('consul'),
  },
  {
    spec: {
      target: 'zookeeper',
      command: 'zkServer.sh',
      oldest: { version: '3.5', why: 'cannot run a quorum of one server' },
      hidesVersion: true,
      runtime: JAVA_PROGRAM,
    },
    listed: [
      ['3.8', 'bookworm'],
      ['3.9', 'trixie'],
    ],
    tested: ['3.8.0', '3.9.3', '3.9.6'],
    debian: {
      series: { bookworm: '3.8', trixie: '3.9', sid: '3.9' },
      contents: () => ({
        folder: 'usr/share/zookeeper/bin',
        packages: ['zookeeper'],
        dependencies: /^lib.*-(java|jni)$/,
      }),
    },
  },
  {
    spec: {
      target: 'nats',
      command: 'nats-server',
      leastVersion: '2.9',
      oldest: { version: '2.9', why: 'lacks direct get and the next message of a subject' },
    },
    listed: [
      ['2.10', 'trixie'],
      ['2.9', 'bookworm'],
      ['2.15', 'sid'],
    ],
    tested: ['2.9.10', '2.10.27', '2.15.1'],
    debian: {
      series: { bookworm: '2.9', trixie: '2.10', sid: '2.15' },
      contents: () => ({ folder: 'usr/*bin', packages: ['nats-server'] }),
    },
  },
  {
    spec: {
      target: 'redis',
      command: 'redis-server',
      leastVersion: '7.0',
      oldest: { version: '5.0', why: 'lacks the option replicaof' },
    },
    listed: [
      ['7.0', 'bookworm', 'conda'],
      ['8.0', 'trixie'],
      ['8.8', 'conda'],
    ],
    tested: ['7.0.15', '8.0.2', '8.8.0'],
    debian: {
      series: { bullseye: '6.0', bookworm: '7.0', trixie: '8.0', sid: '8.0' },
      contents: () => withLibraries('redis-server', 'redis-tools'),
    },
    conda: conda('redis-server'),
  },
  {
    spec: { target: 'valkey', command: 'valkey-server', leastVersion: '7.2' },
    listed: [
      ['8.1', 'trixie'],
      ['9.1', 'conda'],
    ],
    tested: ['8.1.1', '9.1.0', '9.1.2'],
    debian: {
      series: { trixie: '8.1', sid: '9.1' },
      contents: () => withLibraries('valkey-server', 'valkey-tools'),
    },
    conda: conda('valkey-server'),
  },
  {
    spec: {
      target: 'postgres',
      command: 'postgres',
      leastVersion: '13',
      oldest: { version: '12', why: 'needs a recovery.conf for its standbys' },
    },
    listed: [
      ['15', 'bookworm', 'conda'],
      ['18', 'conda'],
    ],
    tested: ['12.3', '15.18', '18.6'],
    debian: {
      series: POSTGRES_SERIES,
      contents: (series, suite) => ({
        ...withLibraries(...listPostgresPackages(suite)),
        folder: `usr/lib/postgresql/${series}/bin`,
      }),
    },
    conda: conda('postgresql'),
  },
  {
    spec: {
      target: 'patroni',
      command: 'patroni',
      oldest: { version: '3.0', why: 'is packaged with an etcd that lacks the gateway /v3' },
      hidesVersion: true,
    },
    listed: [['3.0', 'bookworm']],
    tested: ['3.0.2', '4.0.7'],
    debian: {
      series: { bookworm: '3.0', trixie: '4.0', sid: '4.1' },
      contents: (_, suite) => ({
        packages: [
          'patroni',
          'python3-etcd',
          'openssl',
          'etcd-server',
          ...listPostgresPackages(suite),
        ],
        dependencies: new RegExp(`^python3|${LIBRARY_PACKAGE_PATTERN.source}`),
      }),
    },
  },
  {
    spec: {
      target: 'mariadb',
      command: 'mariadbd',
      oldest: { version: '10.6', why: 'lacks the option binlog-expire-logs-seconds' },
    },
    listed: [['10.11', 'bookworm']],
    tested: ['10.11.18', '11.8.9'],
    debian: {
      series: { bookworm: '10.11', trixie: '11.8', sid: '11.8' },
      contents: () => ({
        // Galera's state transfer scripts need rsync and lsof.
        ...withLibraries(
          'mariadb-server',
          'mariadb-server-core',
          'mariadb-client-core',
          'galera-4',
          'rsync',
          'lsof',
        ),
        folder: 'usr/sbin',
      }),
    },
  },
  {
    spec: {
      target: 'cockroachdb',
      command: 'cockroach',
      leastVersion: '19.2',
      oldest: { version: '19.2', why: 'lacks the flag --cluster-name' },
    },
    listed: [['19.2.7', 'conda']],
    tested: [],
    conda: conda('go-cockroach'),
    whyOnlyListed:
      'Gong downloads only 19.2.7, whose licence became Apache 2.0 in 2022; other releases have other terms',
  },
];
