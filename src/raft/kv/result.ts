import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { type JsonResponseValue, readJsonValue, writeJsonValue } from './datum.ts';

/**
 * Why the state machine rejected a command. `conflict`: the command is invalid for the current
 * value. `session`: the session is expired or unknown, or has discarded that sequence number.
 */
export type RefusalReason = 'conflict' | 'session';

/** The result of a command, which is the same on every replica. */
export type CommandResult =
  | {
      readonly type: 'done';
      /** False if the command's condition did not hold. */
      readonly applied: boolean;
      readonly value: JsonResponseValue;
    }
  /** The command had no effect. */
  | { readonly type: 'refused'; readonly reason: RefusalReason; readonly error: string };

export const APPLIED_NULL_RESULT: CommandResult = { type: 'done', applied: true, value: null };
export const NOT_APPLIED: CommandResult = { type: 'done', applied: false, value: null };

export function appliedResult(value: JsonResponseValue): CommandResult {
  return { type: 'done', applied: true, value };
}

export function conflictResult(error: string): CommandResult {
  return { type: 'refused', reason: 'conflict', error };
}

const REFUSAL_REASONS = ['conflict', 'session'] as const satisfies readonly RefusalReason[];
const RESULT_TAGS = { applied: 0, notApplied: 1, refused: 2 };

export function writeResult(writer: ByteWriter, result: CommandResult): void {
  if (result.type === 'refused') {
    writeRefusalReason(writer.u8(RESULT_TAGS.refused), result.reason);
    writer.text(result.error);
  } else {
    writer.u8(result.applied ? RESULT_TAGS.applied : RESULT_TAGS.notApplied);
    writeJsonValue(writer, result.value);
  }
}

export function readResult(reader: ByteReader): CommandResult {
  const form = reader.u8();
  if (form === RESULT_TAGS.refused) {
    return { type: 'refused', reason: readRefusalReason(reader), error: reader.text() };
  }
  if (form > RESULT_TAGS.refused) throw new DecodeError(`unknown result type ${form}`);
  return { type: 'done', applied: form === RESULT_TAGS.applied, value: readJsonValue(reader) };
}

export function writeRefusalReason(writer: ByteWriter, reason: RefusalReason): void {
  writer.u8(REFUSAL_REASONS.indexOf(reason));
}

export function readRefusalReason(reader: ByteReader): RefusalReason {
  const reason = REFUSAL_REASONS[reader.u8()];
  if (reason === undefined) throw new DecodeError('unknown rejection reason');
  return reason;
}
