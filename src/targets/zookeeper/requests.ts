/** The requests that Gong sends. Sources: `zookeeper.jute` and `ZooDefs.OpCode` of ZooKeeper 3.8. */
import type { JuteField, PacketReader } from './jute.ts';

export interface Request<T> {
  readonly opCode: number;
  readonly fields: readonly JuteField[];
  /** False if the request has no effect visible in a history. A lost response is then `fail`. */
  readonly isChange: boolean;
  /** Parses the body of a response whose header has no error. */
  readonly read: (reader: PacketReader) => ParsedResponse<T>;
}

export type ParsedResponse<T> = { readonly value: T } | { readonly code: number };

/** A znode's data or children, with the version of its data. */
export interface VersionedContent<T> {
  readonly content: T;
  readonly version: number;
}

export const ANY_VERSION = -1;
/** An ACL with one entry, which grants all permissions to everyone. */
const OPEN_ACL = [1, 31, 'world', 'anyone'];
const CREATE_FLAGS = { persistent: 0, sequential: 2 };
const DO_NOT_WATCH = false;
const EMPTY_RESPONSE = { value: null };

/** The response is the path of the new znode. */
export function createZnodeRequest(
  path: string,
  data: string,
  mode: 'persistent' | 'sequential',
): Request<string> {
  const fields = [path, data, ...OPEN_ACL, CREATE_FLAGS[mode]];
  return { opCode: 1, fields, isChange: true, read: (reader) => ({ value: reader.readString() }) };
}

export function deleteZnodeRequest(path: string, version: number): Request<null> {
  return { opCode: 2, fields: [path, version], isChange: true, read: () => EMPTY_RESPONSE };
}

export function getData(path: string): Request<VersionedContent<string>> {
  const read = (reader: PacketReader) => withVersionFromStat(reader.readString(), reader);
  return { opCode: 4, fields: [path, DO_NOT_WATCH], isChange: false, read };
}

export function setData(
  path: string,
  data: string,
  version: number,
): Request<VersionedContent<null>> {
  const read = (reader: PacketReader) => withVersionFromStat(null, reader);
  return { opCode: 5, fields: [path, data, version], isChange: true, read };
}

/** The result is the sorted list of child names. */
export function getChildrenRequest(path: string): Request<VersionedContent<readonly string[]>> {
  const read = (reader: PacketReader) =>
    withVersionFromStat(reader.readStringList().toSorted(), reader);
  return { opCode: 12, fields: [path, DO_NOT_WATCH], isChange: false, read };
}

/** Runs requests atomically. The result is that of the last one, or the code of the failed one. */
export function multiRequest<T>(before: readonly Request<unknown>[], last: Request<T>): Request<T> {
  const requests = [...before, last];
  const fields = requests.flatMap((request) => [request.opCode, false, -1, ...request.fields]);
  return {
    opCode: 14,
    fields: [...fields, -1, true, -1],
    isChange: requests.some(({ isChange }) => isChange),
    read(reader) {
      // Requests before the failed one have the code 0.
      const responses = before.map((request) => readMultiOpResult(request, reader));
      const failed = responses.filter((one) => 'code' in one).find(({ code }) => code !== 0);
      return failed ?? readMultiOpResult(last, reader);
    },
  };
}

function readMultiOpResult<T>(request: Request<T>, reader: PacketReader): ParsedResponse<T> {
  const opCode = reader.readBytes(9).readInt32BE();
  return opCode === request.opCode ? request.read(reader) : { code: reader.readInt() };
}

/** A Stat record has 68 bytes. The version follows two transaction ids and two times. */
function withVersionFromStat<T>(
  content: T,
  reader: PacketReader,
): ParsedResponse<VersionedContent<T>> {
  return { value: { content, version: reader.readBytes(68).readInt32BE(32) } };
}

function requestWithoutResult(opCode: number, fields: readonly JuteField[]): Request<null> {
  return { opCode, fields, isChange: false, read: () => EMPTY_RESPONSE };
}

/** Waits until the server has caught up with its leader. The leader does not contact a quorum. */
export const SYNC_REQUEST: Request<null> = requestWithoutResult(9, ['/']);

/** A transaction that only checks that the root exists. A quorum must commit it like any write. */
export const NO_OP_WRITE_REQUEST: Request<null> = multiRequest(
  [],
  requestWithoutResult(13, ['/', ANY_VERSION]),
);

export const CLOSE_SESSION_REQUEST: Request<null> = requestWithoutResult(-11, []);
