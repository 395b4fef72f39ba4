import { getOrCreate } from '../../lib/get-or-create.ts';
import { errorMessage } from '../../lib/text.ts';
import { type GrpcCall, GrpcChannel } from '../http/grpc-channel.ts';
import type { EtcdCredentials } from './access.ts';
import { EtcdApiClient, type GatewayResult, JsonGatewayClient } from './gateway.ts';
import type * as GrpcMethods from './grpc-methods.ts';

/** The channel to one node, and the number of open clients that use it. */
interface SharedChannel {
  readonly channel: GrpcChannel;
  clients: number;
}

const CLOSED_HANDSHAKE_PATTERN = /^no HTTP\/2 connection: .*(?:server closed|ECONNRESET)/;

/** Protocol Buffers are loaded on first use, which saves other commands their start-up time. */
let methods: typeof GrpcMethods | undefined;

export async function loadGrpcMethods(): Promise<typeof GrpcMethods> {
  return (methods ??= await import('./grpc-methods.ts'));
}

/** Returns a client with a connection of its own, in the protocol of the credentials. */
export function connectAlone(url: string, access: EtcdCredentials): EtcdApiClient {
  return access.protocol === 'grpc'
    ? new GrpcClientPool(access).connect(url)
    : new JsonGatewayClient(url, access);
}

/**
 * Creates gRPC clients. All clients of a node share one connection, like the goroutines of a
 * program that uses etcd's Go client. A connection for each client would double etcd's CPU time.
 */
export class GrpcClientPool {
  readonly #access: EtcdCredentials;
  readonly #channels = new Map<string, SharedChannel>();

  constructor(access: EtcdCredentials) {
    this.#access = access;
  }

  connect(url: string): EtcdApiClient {
    const create = () => ({ channel: new GrpcChannel(url, this.#access.tls), clients: 0 });
    return new GrpcClient(url, this.#access, getOrCreate(this.#channels, url, create));
  }
}

class GrpcClient extends EtcdApiClient {
  readonly #shared: SharedChannel;
  #latestCall: GrpcCall | undefined;
  #isClosed = false;

  constructor(url: string, access: EtcdCredentials, shared: SharedChannel) {
    super(url, access);
    this.#shared = shared;
    shared.clients++;
  }

  protected async sendOnce(path: string, body: object, deadlineNs: number): Promise<GatewayResult> {
    const { grpcMethodOf } = methods ?? (await loadGrpcMethods());
    if (this.#isClosed) return { type: 'refused', error: 'the client closed the connection' };
    const method = grpcMethodOf(path);
    const authorization = this.access.tokens.get(this.url) ?? '';
    const request = { path: method.path, authorization, message: method.encode(body) };
    this.#latestCall = this.#shared.channel.call(request, deadlineNs);
    const result = await this.#latestCall.result;
    if (result.type === 'status') return this.classifyError(`gRPC ${result.code}`, result.text);
    if (result.type !== 'answer') {
      const { type, error } = result;
      return {
        type: type === 'never-sent' ? 'refused' : 'unknown',
        error,
        ...(CLOSED_HANDSHAKE_PATTERN.test(error) && { isClosedByServer: true }),
      };
    }
    try {
      return { type: 'answer', response: method.decode(result.message) };
    } catch (error) {
      return { type: 'unknown', error: `invalid gRPC response: ${errorMessage(error)}` };
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#latestCall?.cancel();
    if (--this.#shared.clients === 0) this.#shared.channel.disconnect();
  }
}
