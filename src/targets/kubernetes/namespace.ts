import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../lib/user-error.ts';
import {
  ApiConnection,
  type ApiFailure,
  type ApiRequest,
  type ApiResult,
  type ApiServer,
  isRefusedAs,
} from './api.ts';
import { buildObject, MANAGED_BY_LABEL, type Resource } from './objects.ts';

const NAMESPACES_PATH = '/api/v1/namespaces';
const REQUEST_TIMEOUT_MS = 3000;
const SETUP_TIMEOUT_MS = 20_000;
const RETRY_PAUSE_MS = 200;

/** The namespace of one run. Gong creates and deletes nothing outside it. */
export class RunNamespace {
  readonly name: string = `gong-${randomBytes(6).toString('hex')}`;
  readonly #resource: Resource;
  /** True once a request to create the namespace may have taken effect. */
  #mayExist = false;
  #isClosed = false;
  readonly #preparations = new Map<string, Promise<void>>();
  #creation: Promise<void> | undefined;

  constructor(resource: Resource) {
    this.#resource = resource;
  }

  /**
   * Creates the namespace, and waits until the server would accept objects in it.
   *
   * @throws UserError (GONG-E622): `usage` without the permission, otherwise `infrastructure`
   */
  prepare(server: ApiServer): Promise<void> {
    this.#creation ??= this.#create(server);
    const prepared =
      this.#preparations.get(server.url) ?? this.#creation.then(() => this.#tryWrite(server));
    this.#preparations.set(server.url, prepared);
    return prepared;
  }

  /** Ends the attempts of `prepare`. */
  abandon(): void {
    this.#isClosed = true;
  }

  /**
   * Requests the deletion of the namespace and of Gong's objects, and does not wait for its end.
   * The namespace comes first, because the server then refuses writes that are still in flight.
   *
   * @throws UserError (`infrastructure`, GONG-E623) if no server accepts the request
   */
  async remove(servers: readonly ApiServer[]): Promise<void> {
    this.abandon();
    await this.#creation?.catch(() => {});
    if (!this.#mayExist) return;
    let why = '';
    for (const server of servers) {
      const result = await send(server, {
        method: 'DELETE',
        path: `${NAMESPACES_PATH}/${this.name}`,
      });
      // A conflict means that the deletion has already begun.
      if (result.type === 'answer' || isRefusedAs(result, this.name, 'NotFound', 'Conflict')) {
        // The namespace controller deletes whatever this request leaves.
        const query = { labelSelector: `${MANAGED_BY_LABEL.name}=${MANAGED_BY_LABEL.value}` };
        await send(server, { method: 'DELETE', path: this.#resource.path(this.name), query });
        return;
      }
      why = result.error;
    }
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E623',
      what: `could not delete the namespace ${this.name}`,
      why,
      fix: `run kubectl delete namespace ${this.name}; the recorded history was still checked`,
    });
  }

  #create(server: ApiServer): Promise<void> {
    const metadata = {
      name: this.name,
      labels: { [MANAGED_BY_LABEL.name]: MANAGED_BY_LABEL.value },
    };
    const body = { apiVersion: 'v1', kind: 'Namespace', metadata };
    return this.#repeat(`create the namespace ${this.name}`, async () => {
      const result = await send(server, { method: 'POST', path: NAMESPACES_PATH, body });
      // The name is random, so an existing namespace is from an earlier attempt.
      const isCreated = result.type === 'answer' || isRefusedAs(result, this.name, 'AlreadyExists');
      this.#mayExist ||= isCreated || result.type === 'unknown';
      return isCreated ? undefined : result;
    });
  }

  #tryWrite(server: ApiServer): Promise<void> {
    const request: ApiRequest = {
      method: 'POST',
      path: this.#resource.path(this.name),
      query: { dryRun: 'All' },
      body: buildObject(this.#resource, { name: 'gong.probe' }, 'probe'),
    };
    return this.#repeat(`create an object in the namespace ${this.name}`, async () => {
      const result = await send(server, request);
      return result.type === 'answer' ? undefined : result;
    });
  }

  async #repeat(action: string, attempt: () => Promise<ApiFailure | undefined>): Promise<void> {
    const endMs = performance.now() + SETUP_TIMEOUT_MS;
    while (!this.#isClosed) {
      const failure = await attempt();
      if (failure === undefined) return;
      const isForbidden = failure.status === 401 || failure.status === 403;
      if (isForbidden || performance.now() > endMs) {
        throw new UserError({
          kind: isForbidden ? 'usage' : 'infrastructure',
          code: 'GONG-E622',
          what: `could not ${action}`,
          why: failure.error,
          fix: isForbidden
            ? 'grant the permissions that docs/systems/kubernetes.md lists'
            : 'check that the API servers can reach etcd, and run again',
        });
      }
      await sleep(RETRY_PAUSE_MS);
    }
  }
}

async function send(server: ApiServer, request: ApiRequest): Promise<ApiResult> {
  await using api = new ApiConnection(server);
  return await api.send(request, performance.now() + REQUEST_TIMEOUT_MS);
}
