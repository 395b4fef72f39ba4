import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findComposeProgram } from '../../clusters/docker/compose/project.ts';
import { errorMessage } from '../../lib/text.ts';
import { connectEngine } from '../../clusters/docker/engine.ts';
import { probeNamespaceSupport } from '../../clusters/netns/tools.ts';
import { findFilterProblem } from '../../clusters/native/support.ts';
import { UserError } from '../../lib/user-error.ts';
import { DEFAULT_SPEC_BY_TARGET } from '../../targets/install/catalog.ts';
import { findProgram } from '../../targets/install/find.ts';

/** An external dependency of tests. Tests that need a missing one are skipped. */
export type TestDependency =
  | 'corpus'
  | 'cases'
  | 'etcd'
  | 'kubernetes'
  | 'consul'
  | 'zookeeper'
  | 'nats'
  | 'redis'
  | 'valkey'
  | 'postgres'
  | 'pgbouncer'
  | 'pgpool'
  | 'mariadb'
  | 'cockroachdb'
  | 'python'
  | 'go'
  | 'engines'
  | 'pysyncobj'
  | 'dqlite'
  | 'ovsdb'
  | 'hashicorp'
  | 's3'
  | 'docker'
  | 'compose'
  | 'netns'
  | 'sshd'
  | 'systemd'
  | 'seccomp'
  | 'tracer'
  | 'compilers'
  | 'ext4'
  | 'chromium';

/**
 * Histories with known verdicts. They are too large for the repository and are stored beside it.
 */
export const HISTORY_CORPUS_DIR: string = fileURLToPath(
  new URL('../../../../shared/corpus/', import.meta.url),
);

/** Small histories from users, also stored beside the repository. */
export const USER_HISTORIES_DIR: string = fileURLToPath(
  new URL('../../../../shared/cases/histories/', import.meta.url),
);

/** Debian installs its Go libraries here. */
export const DEBIAN_GOPATH = '/usr/share/gocode';

export const PGBOUNCER_PATH = '/usr/sbin/pgbouncer';
export const PGPOOL_PATH = '/usr/sbin/pgpool';

/** Finds Chromium on the PATH. Its headless shell needs a quarter of the browser's CPU time. */
export function chromiumPath(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return ['chromium-headless-shell', 'chromium']
    .flatMap((name) => folders.map((folder) => join(folder, name)))
    .find((file) => existsSync(file));
}

const DEPENDENCY_PROBES: Readonly<
  Record<TestDependency, () => string | undefined | Promise<string | undefined>>
> = {
  corpus: () =>
    existsSync(`${HISTORY_CORPUS_DIR}index.json`)
      ? undefined
      : `${HISTORY_CORPUS_DIR} does not exist`,
  cases: () =>
    existsSync(USER_HISTORIES_DIR) ? undefined : `${USER_HISTORIES_DIR} does not exist`,
  etcd: () =>
    spawnSync('etcd', ['--version']).status === 0
      ? undefined
      : 'etcd is not installed (Debian: etcd-server)',
  kubernetes: () => whyProgramMissing('kubernetes'),
  consul: () => whyProgramMissing('consul'),
  zookeeper: () => whyProgramMissing('zookeeper'),
  nats: () => whyProgramMissing('nats'),
  redis: () => whyProgramMissing('redis'),
  valkey: () => whyProgramMissing('valkey'),
  postgres: () => whyProgramMissing('postgres'),
  pgbouncer: () =>
    existsSync(PGBOUNCER_PATH) ? undefined : 'PgBouncer is not installed (Debian: pgbouncer)',
  pgpool: () =>
    existsSync(PGPOOL_PATH) ? undefined : 'Pgpool-II is not installed (Debian: pgpool2)',
  mariadb: () => whyProgramMissing('mariadb'),
  cockroachdb: () => whyProgramMissing('cockroachdb'),
  python: () =>
    spawnSync('python3', ['-c', 'import ssl']).status === 0
      ? undefined
      : 'Python is not installed (Debian: python3)',
  go: () =>
    spawnSync('go', ['version']).status === 0
      ? undefined
      : 'Go is not installed (Debian: golang-go)',
  engines: () =>
    spawnSync('/usr/bin/python3', [
      '-c',
      'import ctypes.util, lmdb, sqlite3; assert ctypes.util.find_library("rocksdb")',
    ]).status === 0
      ? undefined
      : 'LMDB or RocksDB is not installed (Debian: python3-lmdb rocksdb-tools)',
  pysyncobj: () =>
    spawnSync('/usr/bin/python3', ['-c', 'import pysyncobj']).status === 0
      ? undefined
      : 'PySyncObj is not installed (Debian: python3-pysyncobj)',
  dqlite: () =>
    spawnSync('sh', ['-c', 'command -v dqlite-demo']).status === 0
      ? undefined
      : 'dqlite is not installed (Debian: go-dqlite)',
  ovsdb: () =>
    String(spawnSync('ovsdb-server', ['--version']).stdout).includes(' 3.1.0')
      ? undefined
      : 'OVSDB 3.1.0 is not installed (Debian 12: openvswitch-common)',
  hashicorp: () =>
    existsSync(join(DEBIAN_GOPATH, 'src/github.com/hashicorp/raft-boltdb'))
      ? DEPENDENCY_PROBES.go()
      : 'hashicorp/raft is not installed (Debian: golang-github-hashicorp-raft-boltdb-dev)',
  s3: () =>
    spawnSync('sh', ['-c', 'command -v minio && command -v weed']).status === 0
      ? undefined
      : 'MinIO or SeaweedFS is not installed (conda-forge: minio-server seaweedfs)',
  docker: whyDockerMissing,
  compose: () => findComposeProgram().then(() => undefined, errorMessage),
  netns() {
    const support = probeNamespaceSupport();
    return 'why' in support ? support.why : undefined;
  },
  sshd: () =>
    process.getuid?.() === 0 &&
    spawnSync('sh', ['-c', 'for one in ssh sudo pgrep apt-get; do command -v $one || exit; done'])
      .status === 0
      ? DEPENDENCY_PROBES.netns()
      : 'hosts for SSH need root and Debian, with openssh-client, procps and sudo',
  systemd: () =>
    existsSync('/sys/fs/cgroup/systemd/tasks') && existsSync('/usr/bin/ssh')
      ? whyDockerMissing()
      : 'a container with systemd needs cgroup v1, and Debian with openssh-client',
  seccomp: () => findFilterProblem(true)?.why,
  tracer: () => findFilterProblem(true, 'clock')?.why,
  compilers: () =>
    spawnSync('sh', ['-c', 'for one in gcc as objcopy nm javac; do command -v $one || exit; done'])
      .status === 0
      ? undefined
      : 'a C or Java compiler is not installed (Debian: gcc libc6-dev default-jdk-headless)',
  ext4: () =>
    spawnSync('sh', ['-c', 'command -v mkfs.ext4 && unshare --mount losetup --find']).status === 0
      ? undefined
      : 'mounting an ext4 image needs root, a loop device and mkfs.ext4 (Debian: e2fsprogs)',
  chromium: () =>
    chromiumPath() === undefined ? 'chromium is not installed (Debian: chromium)' : undefined,
};

/** Returns the reason why a dependency is unavailable, or undefined if it is available. */
export async function whyDependencyMissing(need: TestDependency): Promise<string | undefined> {
  return DEPENDENCY_PROBES[need]();
}

/**
 * Returns whether the comma-separated `GONG_REQUIRE` names the dependency, so that tests fail
 * instead of being skipped.
 *
 * @throws if the list has an unknown name, which would silently require nothing
 */
export function isDependencyRequired(
  need: TestDependency,
  list: string = process.env['GONG_REQUIRE'] ?? '',
): boolean {
  const names = list.split(',').filter((word) => word !== '');
  const unknown = names.find((word) => !Object.hasOwn(DEPENDENCY_PROBES, word));
  if (unknown !== undefined) {
    throw new Error(
      `GONG_REQUIRE has the unknown name ${unknown}; valid names are ${Object.keys(DEPENDENCY_PROBES).join(', ')}`,
    );
  }
  return names.includes(need);
}

/**
 * Returns whether a dependency is available. Logs the skip if it is not, or throws if it is
 * required.
 */
export async function isDependencyPresent(
  need: TestDependency,
  log: (line: string) => void,
): Promise<boolean> {
  const why = await whyDependencyMissing(need);
  if (why === undefined) return true;
  if (isDependencyRequired(need)) throw new Error(`${why}, and GONG_REQUIRE names ${need}`);
  log(`SKIPPED: ${why}`);
  return false;
}

function whyProgramMissing(target: string): string | undefined {
  const program = DEFAULT_SPEC_BY_TARGET.get(target);
  const isThere = program !== undefined && findProgram(program) !== undefined;
  return isThere ? undefined : `${target} is not installed (gong target fetch ${target})`;
}

async function whyDockerMissing(): Promise<string | undefined> {
  try {
    await connectEngine();
    return undefined;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return `${error.message}: ${error.why}`;
  }
}
