export interface EnvironmentVariables {
  /** A name that ends with an underscore is a prefix. */
  readonly names: readonly string[];
  /** Markdown. */
  readonly about: string;
  /** True if Gong sets the variables for the user's programs, instead of reading them. */
  readonly isSet?: true;
  /** True if the variables take effect through Node.js or another program, so that no test finds them. */
  readonly isIndirect?: true;
}

/** The variables of the manual. A test compares them with those in the sources. */
export const ENVIRONMENT_VARIABLES: readonly EnvironmentVariables[] = [
  {
    names: ['GONG_DIGEST_WEBHOOK'],
    about: 'The URL of the webhook that receives the digest of a nightly run',
  },
  {
    names: ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'],
    about: 'The proxy for that webhook',
    isIndirect: true,
  },
  {
    names: ['GONG_RAFT_'],
    about: 'A setting of the reference node, such as `GONG_RAFT_HEARTBEAT_INTERVAL`',
  },
  {
    names: ['GONG_LOG_WAITS'],
    about: 'With `0`, logs omit the lines that name waits of over 2 s',
  },
  {
    names: ['GONG_USE_DIST'],
    about:
      'A clone of Gong runs its bundle with `1` and its sources with `0` (default: the bundle, unless it is outdated)',
  },
  {
    names: ['PGPASSWORD'],
    about:
      'The password of a PostgreSQL, Patroni, CockroachDB or YugabyteDB server that the target does not launch',
  },
  {
    names: ['MYSQL_PWD'],
    about: 'The password of a MariaDB, MySQL or TiDB server that the target does not launch',
  },
  {
    names:
      'PGHOST PGPORT PGUSER PGDATABASE PGOPTIONS PGCHANNELBINDING PGSSLMODE PGSSLROOTCERT PGSSLCERT PGSSLKEY PGSSLCRL PGSSLNEGOTIATION'.split(
        ' ',
      ),
    about: 'The defaults of a PostgreSQL URL in `--endpoints env:NAME`, as in libpq',
    isIndirect: true,
  },
  {
    names: ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'],
    about:
      'The login at an S3 endpoint whose URL has none. Without a login, requests are anonymous',
  },
  {
    names: ['AWS_REGION', 'AWS_DEFAULT_REGION'],
    about: 'The region of an S3 endpoint whose URL has none (default: `us-east-1`)',
  },
  { names: ['AWS_CA_BUNDLE'], about: 'The file with the CA certificates for an S3 endpoint' },
  {
    names: ['REDISCLI_AUTH'],
    about: 'The password of a Redis or Valkey endpoint whose URL has none',
  },
  {
    names: ['ETCDCTL_PASSWORD'],
    about: 'The password of `etcd.user`, unless `etcd.passwordFile` is set',
  },
  {
    names: ['NODE_EXTRA_CA_CERTS'],
    about: 'A file with further trusted CA certificates, for example for a SQL server with TLS',
    isIndirect: true,
  },
  {
    names: ['XDG_CACHE_HOME', 'HOME'],
    about: 'Downloads are cached in `$XDG_CACHE_HOME/gong`, or else in `$HOME/.cache/gong`',
  },
  { names: ['TMPDIR'], about: 'The directory for temporary files', isIndirect: true },
  { names: ['PATH'], about: 'The directories in which Gong looks for servers and tools' },
  {
    names: ['CONDARC', 'MAMBARC'],
    about: 'The configuration files of micromamba, for downloads from conda-forge',
    isIndirect: true,
  },
  {
    names: ['DOCKER_HOST'],
    about: 'The address of the Docker engine. If it is set, Gong tries no other engine',
  },
  {
    names: ['DOCKER_TLS_VERIFY', 'DOCKER_CERT_PATH'],
    about: 'Whether `DOCKER_HOST` uses TLS, and the directory of the certificates',
  },
  {
    names: ['DOCKER_CONTEXT', 'DOCKER_CONFIG'],
    about: "The Docker context, and the directory of Docker's configuration",
  },
  { names: ['DOCKER_AUTH_CONFIG'], about: 'The credentials for image registries' },
  {
    names: ['XDG_RUNTIME_DIR'],
    about: 'The directory in which Gong looks for the socket of a rootless engine',
  },
  {
    names: ['TESTCONTAINERS_HOST_OVERRIDE'],
    about: 'The host at which the published ports of containers are reachable',
  },
  {
    names: ['TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE'],
    about: "The path of the engine's socket, for containers that mount it",
  },
  {
    names: ['TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX'],
    about: 'A prefix for the names of official images, such as a registry mirror',
  },
  {
    names: ['GITHUB_STEP_SUMMARY'],
    about:
      'The file to which `gong run`, `bench`, `stale`, `hunt`, `compare`, `sweep`, `nightly` and ' +
      '`merge` each append one summary. A run inside another command, `--until-failure` or ' +
      '`--bisect` adds none of its own. If this file or a report cannot be written, the command ' +
      'exits with 75 unless its result is more severe; `hunt`, `stale` and a comparison of stored ' +
      'runs only warn',
  },
  {
    names: ['GITHUB_ACTIONS'],
    about:
      'If `true`, these commands print at least one error annotation if they fail, and none if ' +
      'they pass. Excused violations become warnings',
  },
  {
    names: ['GITHUB_SERVER_URL', 'GITHUB_REPOSITORY', 'GITHUB_RUN_ID', 'CI_JOB_URL'],
    about: 'The link to the CI job in the digest of a nightly run',
  },
  {
    names: ['GITHUB_SHA', 'CI_COMMIT_SHA', 'GIT_COMMIT'],
    about: 'The commit that `gong bench` records if the working directory has none',
  },
  {
    names: ['GITHUB_REF_NAME', 'CI_COMMIT_REF_NAME'],
    about: 'The branch that a nightly run records if git names none',
  },
  { names: ['BROWSER'], about: 'The program that `--open` starts' },
  { names: ['NO_COLOR', 'FORCE_COLOR'], about: 'Turn colored output off or on', isIndirect: true },
  {
    names: ['TERM'],
    about: 'With `dumb`, progress is printed line by line instead of being redrawn',
  },
  {
    names: ['LC_ALL', 'LC_CTYPE', 'LANG'],
    about: 'If the locale is not UTF-8, the output uses ASCII symbols',
  },
  {
    names: ['GONG_NODES', 'GONG_ENDPOINTS'],
    about: 'For fault scripts: the names and the URLs of the nodes, separated by commas',
    isSet: true,
  },
  { names: ['GONG_SEED'], about: 'For fault scripts: the seed of the run', isSet: true },
  {
    names: ['GONG_NETNS_PID'],
    about: "For fault scripts with `--cluster netns`: a process in the run's namespaces",
    isSet: true,
  },
  {
    names: ['GONG_DATA_DIR'],
    about: "For Maelstrom nodes: the node's data directory, which survives a kill",
    isSet: true,
  },
];

/** The variables between Gong's own processes, and those that npm and Node.js set or read. */
export const INTERNAL_VARIABLES: readonly string[] = [
  'ETCD_UNSUPPORTED_ARCH',
  'GONG_ALLOWANCE_DIR',
  'GONG_ARGV_FROM',
  'GONG_NODE_ENV',
  'GONG_NODE_ENV_COUNT',
  'GONG_OUTER_NETNS',
  'GONG_PATRONI_KEY',
  'GONG_RSYNC',
  'GONG_SEND_ERRORS',
  'INIT_CWD',
  'LD_LIBRARY_PATH',
  'NODE_COMPILE_CACHE',
  'PWD',
];

/** The first group of each pattern contains names of variables. */
const VARIABLE_PATTERNS: readonly RegExp[] = [
  /\benv(?:\['|\.)([A-Z]\w*)/g,
  /\{([^{}]*)\} = (?:process\.)?env\b/g,
  /(?:_ENV_VAR|ENV_VAR_PREFIX|_VARIABLES|Variable)(?: =|:) ('\w+'|\[[^\]]*\])/g,
  /[{,]\s+(GONG_\w+): /g,
];

/** Finds the variables that a source text reads, and those with the prefix `GONG_` that it sets. */
export function findVariableNames(text: string): readonly string[] {
  return VARIABLE_PATTERNS.flatMap((pattern) =>
    [...text.matchAll(pattern)].flatMap(
      ([, names = '']) => names.match(/\b[A-Z][A-Z\d_]*\b/g) ?? [],
    ),
  );
}
