import type { NodeStatus, ProbeFailure } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { UserError } from '../../lib/user-error.ts';
import { ApiConnection, type ApiFailure, type ApiResult, type ApiServer } from './api.ts';
import { accessError } from './credentials.ts';

/**
 * A server that is cut off from etcd still serves its cache. The repair of Services does not affect
 * Gong's objects, and does not succeed for a minute if a fault hits its first attempt.
 */
const EXCLUDED_CHECKS = [
  'etcd',
  'etcd-readiness',
  'poststarthook/start-service-ip-repair-controllers',
];
const READINESS_PATH = `/readyz?${EXCLUDED_CHECKS.map((name) => `exclude=${name}`).join('&')}`;

/** Probes API servers. It keeps its connections, because a TLS handshake costs more than a probe. */
export class ApiServerProber implements AsyncDisposable {
  readonly #idle = new Map<string, ApiConnection>();
  /** The URLs of the servers that have accepted the credentials. */
  readonly #admitted = new Set<string>();
  #isClosed = false;

  /** @throws UserError (`usage`, GONG-E621) for a problem with the credentials of a server that has never responded */
  async probe(server: ApiServer, timeoutNs: number): Promise<NodeStatus | ProbeFailure> {
    const result = await this.#get(server, READINESS_PATH, timeoutNs);
    if (result.type === 'answer') {
      this.#admitted.add(server.url);
      return {};
    }
    const isNew = !this.#admitted.has(server.url);
    const refusal = isNew ? explainRefusal(server, result) : undefined;
    if (refusal !== undefined) throw refusal;
    const mayNeedTls = isNew && server.url.startsWith('http:');
    return { failure: result.error + (mayNeedTls ? '; an API server requires https://' : '') };
  }

  async readVersion(server: ApiServer, timeoutNs: number): Promise<string | undefined> {
    const result = await this.#get(server, '/version', timeoutNs);
    const version = result.type === 'answer' ? result.body['gitVersion'] : undefined;
    return typeof version === 'string' ? version.replace(/^v/, '') : undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#idle.values(), (api) => api[Symbol.asyncDispose]()));
  }

  async #get(server: ApiServer, path: string, timeoutNs: number): Promise<ApiResult> {
    const api = this.#idle.get(server.url) ?? new ApiConnection(server);
    this.#idle.delete(server.url);
    const result = await api.send(
      { method: 'GET', path },
      performance.now() + timeoutNs / MILLISECOND,
    );
    const isKept = result.type === 'answer' && !this.#isClosed && !this.#idle.has(server.url);
    if (isKept) this.#idle.set(server.url, api);
    else await api[Symbol.asyncDispose]();
    return result;
  }
}

function explainRefusal({ url }: ApiServer, failure: ApiFailure): UserError | undefined {
  const { error, status, isUntrusted } = failure;
  if (isUntrusted === true) {
    return accessError(
      `the certificate of ${url} is not trusted`,
      error.split(';', 1)[0] ?? '',
      "pass the cluster's CA with --set kubernetes.cacert=FILE, and use a host name of the certificate",
    );
  }
  if (status !== 401) return undefined;
  return accessError(
    `${url} got no valid credentials`,
    error,
    'pass a valid token with --set kubernetes.tokenFile=FILE, or a current --kubeconfig FILE',
  );
}
