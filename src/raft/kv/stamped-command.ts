import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { type Command, decodeCommand, readCommand, writeCommand } from './commands.ts';

/** The data of a command entry: the command, its timestamp and the client's acknowledgement. */
export interface StampedCommand {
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
const STAMPED = 0x81;
const STAMPED_AND_ACKNOWLEDGED = 0x82;

const writer = ByteWriter.shared();

/** The caller owns the returned bytes. */
export function encodeStamped({ timeMs, acknowledged, command }: StampedCommand): Uint8Array {
  if (acknowledged === 0) writer.begin().u8(STAMPED).u53(timeMs);
  else writer.begin().u8(STAMPED_AND_ACKNOWLEDGED).u53(timeMs).u53(acknowledged);
  writeCommand(writer, command);
  return writer.take();
}

export function decodeStamped(bytes: Uint8Array): StampedCommand {
  const first = bytes[0] ?? 0;
  if (first < 0x80) return { timeMs: 0, acknowledged: 0, command: decodeCommand(bytes) };
  if (first !== STAMPED && first !== STAMPED_AND_ACKNOWLEDGED) {
    throw new DecodeError(`unknown command format ${first}`);
  }
  const reader = new ByteReader(bytes, 1);
  const timeMs = reader.u53();
  const acknowledged = first === STAMPED ? 0 : reader.u53();
  const command = readCommand(reader);
  reader.end();
  return { timeMs, acknowledged, command };
}
