import type { Client, Completion, Invocation, Served } from '../../../contracts/client.ts';
import type { EtcdCredentials } from '../access.ts';
import { type JsonFields, asFields, type Gateway, asNumber } from '../gateway.ts';
import { Informer } from './informer.ts';
import { toKubernetesRequest } from './requests.ts';

/** The maximum number of namespaces that a client watches at once. Each needs a connection. */
const INFORMERS_MAX = 8;

export interface KubernetesClientOptions {
  readonly url: string;
  readonly access: EtcdCredentials;
  /** The client takes ownership of the gateway and closes it. */
  readonly gateway: Gateway;
  readonly isSerializable: boolean;
  readonly served: (response: JsonFields) => Served;
}

/** Performs the operations of the `kubernetes` model on one etcd node. */
export class KubernetesClient implements Client {
  readonly #options: KubernetesClientOptions;
  /** Informers by namespace, with the most recently used last. */
  readonly #informers = new Map<string, Informer>();

  constructor(options: KubernetesClientOptions) {
    this.#options = options;
  }

  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    const { gateway, isSerializable, served } = this.#options;
    if (invocation.f === 'watch') {
      const { after, until } = asFields(invocation.value) ?? {};
      return this.#informerOf(invocation.key ?? '', asNumber(after)).take(
        asNumber(until),
        deadlineNs,
      );
    }
    const { path, body, parseResponse } = toKubernetesRequest(invocation, isSerializable);
    const result = await gateway.send(path, body, deadlineNs);
    if (result.type === 'answer')
      return { type: 'ok', ...parseResponse(result.response), ...served(result.response) };
    // A list has no side effects. Reporting `fail` keeps the client and its watches open.
    const isCertain = result.type === 'refused' || invocation.f === 'list';
    return { type: isCertain ? 'fail' : 'info', error: result.error };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const all = [this.#options.gateway, ...this.#informers.values()];
    await Promise.all(all.map((one) => one[Symbol.asyncDispose]()));
  }

  #informerOf(namespace: string, after: number): Informer {
    const { url, access } = this.#options;
    if (this.#informers.get(namespace)?.continues(after) === false) this.#close(namespace);
    const informer =
      this.#informers.get(namespace) ?? new Informer(url, access, { namespace, after });
    this.#informers.delete(namespace);
    this.#informers.set(namespace, informer);
    for (const oldest of [...this.#informers.keys()].slice(0, -INFORMERS_MAX)) this.#close(oldest);
    return informer;
  }

  #close(namespace: string): void {
    void this.#informers.get(namespace)?.[Symbol.asyncDispose]();
    this.#informers.delete(namespace);
  }
}
