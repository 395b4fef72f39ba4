import { existsSync } from 'node:fs';
import { userInfo } from 'node:os';
import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import type { PingResult } from './ping.ts';
import { formatAddress, describeLocation } from './engine-locations.ts';

/** The API version of Docker 20.10. Older versions are untested. */
const DOCKER_API_VERSION_MIN = '1.41';

export function isApiVersionTooOld(apiVersion: string | undefined): boolean {
  return apiVersion !== undefined && isOlderVersion(apiVersion, DOCKER_API_VERSION_MIN);
}

/** Compares versions numerically, so `1.9` is older than `1.41`. */
export function isOlderVersion(version: string, than: string): boolean {
  return version.localeCompare(than, 'en', { numeric: true }) < 0;
}

export function engineTooOldError(pings: readonly PingResult[]): UserError {
  const found = pings.map(
    ({ location, apiVersion }) => `${apiVersion} at ${describeLocation(location)}`,
  );
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E270',
    what: 'the Docker engine is too old',
    why: `Gong requires API version ${DOCKER_API_VERSION_MIN} (Docker 20.10) and found ${found.join(', ')}`,
    fix: 'install a newer Docker (docs.docker.com/engine/install); or use --cluster local',
  });
}

export function noResponseError(
  pings: readonly PingResult[],
  why: string,
  cause?: unknown,
): UserError {
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E203',
    what:
      `the server at ${pings.map(({ location }) => describeLocation(location)).join(', ')} does not respond as ` +
      'a Docker engine',
    why,
    fix: 'check that `docker version` shows a server; if not, wait for Docker to start or restart it',
    cause,
  });
}

/** The published package bundles the client, but `npm ci --omit=dev` in a clone omits it. */
export function missingClientError(cause: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E209',
    what: 'this installation of Gong has no Docker client',
    why: 'the testcontainers package, a development dependency, is not installed',
    fix: "run `npm ci` without --omit=dev in Gong's directory; or use --cluster local",
    cause,
  });
}

/** Returns the error (GONG-E200 to GONG-E203) that explains why all pings failed. */
export function noEngineError(pings: readonly PingResult[], env: NodeJS.ProcessEnv): UserError {
  const denied = pings.find(({ error }) => error === 'EACCES');
  if (denied !== undefined) {
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E202',
      what: `permission denied for the Docker engine at ${describeLocation(denied.location)}`,
      why: `user ${userInfo().username} cannot open the socket`,
      fix: 'sudo usermod -aG docker "$USER", then log in again; or use --cluster local',
    });
  }
  const taken = pings.filter(({ isListening }) => isListening);
  if (taken[0] !== undefined) return noResponseError(taken, taken[0].error ?? '');
  const named = env['DOCKER_HOST'] ?? '';
  if (named !== '') {
    const [tried] = pings;
    const where = tried === undefined ? '' : ` at ${formatAddress(tried.location)}`;
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E201',
      what: `no Docker engine is running at ${named}`,
      why: `DOCKER_HOST is set to this address, but there is no response${where} (${tried?.error ?? ''})`,
      fix: 'unset DOCKER_HOST, or start the engine there; or use --cluster local',
    });
  }
  const tried = pings.map(({ location }) => describeLocation(location)).join(', ');
  const isLinux = process.platform === 'linux';
  if (isDockerInstalled(env)) {
    return new UserError({
      kind: 'infrastructure',
      code: 'GONG-E201',
      what: 'no Docker engine is running',
      why: `nothing is listening at ${tried}`,
      fix: isLinux
        ? 'sudo systemctl start docker (or sudo dockerd &); or use --cluster local'
        : 'start Docker Desktop or another engine (`colima start`); or use --cluster local',
    });
  }
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E200',
    what: 'Docker is not installed',
    why: `there is no ${isLinux ? 'dockerd' : 'docker'} in PATH, and nothing is listening at ${tried}`,
    fix: isLinux
      ? 'sudo apt-get install docker.io (or see docs.docker.com/engine/install); or use --cluster local'
      : 'install Docker Desktop (docs.docker.com/desktop); or use --cluster local',
  });
}

/** Outside Linux the engine runs in a virtual machine, so only the client can be found. */
function isDockerInstalled(env: NodeJS.ProcessEnv): boolean {
  const program = process.platform === 'linux' ? 'dockerd' : 'docker';
  return [...(env['PATH'] ?? '').split(path.delimiter), '/usr/sbin', '/usr/local/bin'].some(
    (directory) => existsSync(path.join(directory, program)),
  );
}
