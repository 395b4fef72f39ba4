/** The variables from which the command-line clients of each store take their server. */
import type { ClientEnvironment } from '../contracts/servers.ts';

/**
 * libpq prefers a service and PGHOSTADDR to PGHOST, and Debian's wrappers prefer PGCLUSTER. The other
 * variables describe the login to the user's own server.
 */
const LIBPQ_LOGIN_PATTERN =
  /^PG(?:SERVICE|HOSTADDR|CLUSTER|OPTIONS|TARGETSESSIONATTRS|SSL|REQUIRE|CHANNELBINDING|GSS)/;

export interface SqlLogin {
  readonly user: string;
  readonly database: string;
  /** True for a server that Gong has configured, which has neither a password nor TLS. */
  readonly isLaunched: boolean;
}

export function makePostgresEnvironment({
  user,
  database,
  isLaunched,
}: SqlLogin): ClientEnvironment {
  return {
    variables: {
      PGHOST: '{host}',
      PGPORT: '{port}',
      PGUSER: user,
      PGDATABASE: database,
      ...(isLaunched && { PGSSLMODE: 'disable' }),
    },
    hidden: LIBPQ_LOGIN_PATTERN,
  };
}

/** `cockroach sql` has its own variables. */
export function makeCockroachEnvironment(login: SqlLogin): ClientEnvironment {
  const { variables, hidden } = makePostgresEnvironment(login);
  return {
    variables: {
      ...variables,
      COCKROACH_URL: login.isLaunched ? '{url}?sslmode=disable' : '{url}',
    },
    hidden: new RegExp(`${hidden.source}|^COCKROACH_(?:HOST|PORT|USER|DATABASE|CERTS_DIR)$`),
  };
}

/** The clients have no variables for the user and the database. */
const MYSQL_ENVIRONMENT: ClientEnvironment = {
  variables: { MYSQL_HOST: '{host}', MARIADB_HOST: '{host}', MYSQL_TCP_PORT: '{port}' },
  hidden: /^MYSQL_(?:UNIX_PORT|HOME|GROUP_SUFFIX)$|^MARIADB_(?:HOME|GROUP_SUFFIX)$/,
};

export function makeMysqlEnvironment({ isLaunched }: SqlLogin): ClientEnvironment {
  const { variables, hidden } = MYSQL_ENVIRONMENT;
  return { variables, hidden: isLaunched ? new RegExp(`${hidden.source}|^MYSQL_PWD$`) : hidden };
}

/** etcdctl refuses a variable together with the flag of the same name. */
export const ETCD_ENVIRONMENT: ClientEnvironment = {
  variables: { ETCDCTL_ENDPOINTS: '{url}' },
  hidden: /^ETCDCTL_(?:ENDPOINTS?|DISCOVERY_SRV)$/,
  replacingFlag: '--endpoints',
};

export const CONSUL_ENVIRONMENT: ClientEnvironment = {
  variables: { CONSUL_HTTP_ADDR: '{url}' },
  hidden: /^CONSUL_HTTP_SSL$/,
};

export const NATS_ENVIRONMENT: ClientEnvironment = {
  variables: { NATS_URL: '{url}' },
  hidden: /^NATS_CONTEXT$/,
};

/** Only libraries read a variable: redis-cli needs `-u {url}`. */
export const REDIS_ENVIRONMENT: ClientEnvironment = {
  variables: { REDIS_URL: '{url}', REDIS_HOST: '{host}', REDIS_PORT: '{port}' },
  hidden: /^REDIS_TLS_URL$/,
};

/** A server of unknown kind gets the variables of all SQL clients, so that none reaches its default server. */
export const UNKNOWN_STORE_ENVIRONMENT: ClientEnvironment = {
  variables: { PGHOST: '{host}', PGPORT: '{port}', ...MYSQL_ENVIRONMENT.variables },
  hidden: new RegExp(`${LIBPQ_LOGIN_PATTERN.source}|${MYSQL_ENVIRONMENT.hidden.source}`),
};
