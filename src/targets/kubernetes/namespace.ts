import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectOptions } from '../../contracts/target.ts';
import { UserError } from '../../lib/user-error.ts';
import {
  ApiConnection,
  type ApiFailure,
  type ApiRequest,
  type ApiResult,
  type ApiServer,
  isRefusedAs,
} from './api.ts';
import { buildObject, findResource, MANAGED_BY_LABEL, type Resource } from './objects.ts';

const NAMESPACES_PATH = '/api/v1/namespaces';
const REQUEST_TIMEOUT_MS = 3000;
/** The server deletes a collection object by object, and stops when the client disconnects. */
const COLLECTION_TIMEOUT_MS = 20_000;
const SETUP_TIMEOUT_MS = 20_000;
const PERMISSION_TIMEOUT_MS = 1000;
const RETRY_PAUSE_MS = 200;
const PROBE_METADATA = { name: 'gong.probe' };
const DRY_RUN = { dryRun: 'All' };

/** The namespace of one run. Gong creates and deletes nothing outside it. */
export class RunNamespace {
  readonly name: string = `gong-${randomBytes(6).toString('hex')}`;
  readonly #resource: Resource;
  readonly #usesWatches: boolean;
  /** True once a request to create the namespace may have taken effect. */
  #mayExist = false;
  #isClosed = false;
  readonly #preparations = new Map<string, Promise<void>>();
  #creation: Promise<void> | undefined;

  constructor({ resource, model }: ConnectOptions) {
    this.#resource = findResource(resource);
    this.#usesWatches = model === 'kubernetes';
  }

  /**
   * Creates the namespace, and waits until the server would accept objects in it.
   *
   * @throws UserError (GONG-E622): `usage` without the permission, otherwise `infrastructure`
   */
  prepare(server: ApiServer): Promise<void> {
    this.#creation ??= this.#create(server).then(() => this.#requirePermissions(server));
    const prepared =
      this.#preparations.get(server.url) ?? this.#creation.then(() => this.#tryWrite(server));
    this.#preparations.set(server.url, prepared);
    return prepared;
  }

  /**
   * Sends each kind of request once, without effect, so that a missing permission ends the run at once.
   *
   * @throws UserError (`usage`, GONG-E622)
   */
  async #requirePermissions(server: ApiServer): Promise<void> {
    const collection = this.#resource.path(this.name);
    const path = `${collection}/${PROBE_METADATA.name}`;
    const body = buildObject(this.#resource, PROBE_METADATA, 'probe');
    const ofWatches: readonly ApiRequest[] = [
      { method: 'DELETE', path, query: DRY_RUN },
      { method: 'GET', path: collection },
      { method: 'GET', path: collection, query: { watch: 'true', timeoutSeconds: '1' } },
    ];
    const requests: readonly ApiRequest[] = [
      { method: 'PUT', path, query: DRY_RUN, body },
      ...(this.#usesWatches ? ofWatches : [{ method: 'GET', path } as const]),
    ];
    for (const request of requests) {
      const result = await send(server, request, PERMISSION_TIMEOUT_MS);
      if (result.type !== 'answer' && result.status === 403)
        throw setupError(`use the objects of the namespace ${this.name}`, result);
    }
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
    const query = { labelSelector: `${MANAGED_BY_LABEL.name}=${MANAGED_BY_LABEL.value}` };
    const objects: ApiRequest = { method: 'DELETE', path: this.#resource.path(this.name), query };
    let why = '';
    for (const server of servers) {
      const result = await send(server, {
        method: 'DELETE',
        path: `${NAMESPACES_PATH}/${this.name}`,
      });
      // The namespace controller deletes whatever this request leaves.
      if (result.type === 'answer' || result.status !== undefined)
        await send(server, objects, COLLECTION_TIMEOUT_MS);
      // A conflict means that the deletion has already begun.
      if (result.type === 'answer' || isRefusedAs(result, this.name, 'NotFound', 'Conflict'))
        return;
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
      query: DRY_RUN,
      body: buildObject(this.#resource, PROBE_METADATA, 'probe'),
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
      if (isForbidden(failure) || performance.now() > endMs) throw setupError(action, failure);
      await sleep(RETRY_PAUSE_MS);
    }
  }
}

function isForbidden({ status }: ApiFailure): boolean {
  return status === 401 || status === 403;
}

function setupError(action: string, failure: ApiFailure): UserError {
  return new UserError({
    kind: isForbidden(failure) ? 'usage' : 'infrastructure',
    code: 'GONG-E622',
    what: `could not ${action}`,
    why: failure.error,
    fix: isForbidden(failure)
      ? 'grant the permissions that docs/systems/kubernetes.md lists'
      : 'check that the API servers can reach etcd, and run again',
  });
}

async function send(
  server: ApiServer,
  request: ApiRequest,
  timeoutMs = REQUEST_TIMEOUT_MS,
): Promise<ApiResult> {
  await using api = new ApiConnection(server);
  return await api.send(request, performance.now() + timeoutMs);
}
