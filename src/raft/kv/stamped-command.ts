import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { type Command, decodeCommand, readCommand, writeCommand } from './commands.ts';

/** The data of a command entry: the command, its timestamp and the client's acknowledgement. */
export interface TimestampedCommand {
  /**
   * The leader's log time in milliseconds since the cluster started, excluding downtime of all
   * nodes. Locks and sessions expire only by this time.
   */
  readonly timeMs: number;
  /** The session's client has the responses to all lower sequence numbers. */
  readonly acknowledged: number;
  readonly command: Command;
}

/**
 * The tag bytes of timestamped commands. Old entries without a timestamp start with their command
 * type, which is below 0x80, and must stay readable.
 */
const TIMESTAMPED_COMMAND_TAG = 0x81;
const TIMESTAMPED_WITH_ACK_TAG = 0x82;

const writer = ByteWriter.shared();

/** The caller owns the returned bytes. */
export function encodeTimestampedCommand({
  timeMs,
  acknowledged,
  command,
}: TimestampedCommand): Uint8Array {
  if (acknowledged === 0) writer.discardPartialMessage().u8(TIMESTAMPED_COMMAND_TAG).u53(timeMs);
  else writer.discardPartialMessage().u8(TIMESTAMPED_WITH_ACK_TAG).u53(timeMs).u53(acknowledged);
  writeCommand(writer, command);
  return writer.takeMessage();
}

export function decodeTimestampedCommand(bytes: Uint8Array): TimestampedCommand {
  const first = bytes[0] ?? 0;
  if (first < 0x80) return { timeMs: 0, acknowledged: 0, command: decodeCommand(bytes) };
  if (first !== TIMESTAMPED_COMMAND_TAG && first !== TIMESTAMPED_WITH_ACK_TAG) {
    throw new DecodeError(`unknown command format ${first}`);
  }
  const reader = new ByteReader(bytes, 1);
  const timeMs = reader.u53();
  const acknowledged = first === TIMESTAMPED_COMMAND_TAG ? 0 : reader.u53();
  const command = readCommand(reader);
  reader.expectEnd();
  return { timeMs, acknowledged, command };
}
