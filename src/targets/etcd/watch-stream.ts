import { errorMessage } from '../../lib/text.ts';
import { Connection } from '../http/connection.ts';
import { GrpcChannel } from '../http/grpc-channel.ts';
import { splitIntoLines } from '../http/lines.ts';
import { type JsonObject, tryParseJson } from '../responses.ts';
import { authHeaders, type EtcdCredentials } from './access.ts';
import { asObject } from './gateway.ts';
import { loadGrpcMethods } from './grpc.ts';

const WATCH_PATH = '/v3/watch';
const ENDED_BY_SERVER = 'the server ended the watch';

export interface WatchStreamOptions {
  /** etcd's `create_request`. */
  readonly request: object;
  /** Whether a request for a progress notification follows the creation of the watch. */
  readonly requestsProgress?: boolean | undefined;
  /** Called for each message, including a cancellation. A message never splits a revision. */
  readonly onResult: (result: JsonObject) => void;
  /** May be called more than once, but not during `streamWatch`. The caller must close the watch. */
  readonly onEnd: (reason: string) => void;
}

interface Exchange {
  readonly messages: readonly object[];
  /** Returns false if the watch has ended. */
  readonly receive: (result: JsonObject) => boolean;
  readonly onEnd: (reason: string) => void;
}

/** Opens a watch on a dedicated connection, in the protocol of the credentials. */
export function streamWatch(
  url: string,
  access: EtcdCredentials,
  { request, requestsProgress, onResult, onEnd }: WatchStreamOptions,
): AsyncDisposable {
  const messages = [
    { create_request: request },
    ...(requestsProgress ? [{ progress_request: {} }] : []),
  ];
  const receive = (result: JsonObject): boolean => {
    onResult(result);
    const { canceled, cancel_reason: reason } = result;
    if (canceled !== true) return true;
    onEnd(`the watch was cancelled${typeof reason === 'string' ? `: ${reason}` : ''}`);
    return false;
  };
  const open = access.protocol === 'grpc' ? watchByGrpc : watchByGateway;
  return open(url, access, { messages, receive, onEnd });
}

function watchByGateway(
  url: string,
  access: EtcdCredentials,
  { messages, receive, onEnd }: Exchange,
): AsyncDisposable {
  const parseChunk = splitIntoLines((lines) => {
    for (const line of lines) {
      const result = asObject(asObject(tryParseJson(line))?.['result']);
      if (result === undefined) return onEnd(`the watch failed: ${line.slice(0, 200)}`);
      if (!receive(result)) return;
    }
  });
  const headers = authHeaders(access, url);
  const body = messages.map((message) => JSON.stringify(message)).join('\n');
  const connection = new Connection(url, access.tls);
  void connection
    .sendAndReadResponse({ method: 'POST', path: WATCH_PATH, headers, body }, Infinity, parseChunk)
    .then((ended) => onEnd(ended.type === 'answer' ? ENDED_BY_SERVER : ended.error));
  return connection;
}

function watchByGrpc(
  url: string,
  access: EtcdCredentials,
  { messages, receive, onEnd }: Exchange,
): AsyncDisposable {
  const channel = new GrpcChannel(url, access.tls);
  let isOpen = true;
  let cancel: (() => void) | undefined;
  const watch = async (): Promise<string> => {
    const { path, encode, decode } = (await loadGrpcMethods()).grpcMethodOf(WATCH_PATH);
    if (!isOpen) return 'the client closed the connection';
    const authorization = access.tokens.get(url) ?? '';
    const call = channel.stream({ path, authorization }, messages.map(encode), (message) => {
      if (isOpen && !receive(decode(message))) isOpen = false;
    });
    ({ cancel } = call);
    const ended = await call.result;
    if (ended.type !== 'status') return ended.error;
    return ended.code === 0
      ? ENDED_BY_SERVER
      : `the watch failed: gRPC ${ended.code} ${JSON.stringify(ended.text)}`;
  };
  void watch().catch(errorMessage).then(onEnd);
  return {
    async [Symbol.asyncDispose]() {
      isOpen = false;
      cancel?.();
      channel.disconnect();
    },
  };
}
