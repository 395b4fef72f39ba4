import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';

/** A string value; `null` means an absent key. */
export type NullableStringValue = string | null;

export function writeValue(writer: ByteWriter, value: NullableStringValue): void {
  if (value === null) writer.u8(0);
  else writer.u8(1).text(value);
}

export function readValue(reader: ByteReader): NullableStringValue {
  const flag = reader.u8();
  if (flag > 1) throw new DecodeError(`invalid value presence flag ${flag}`);
  return flag === 0 ? null : reader.text();
}

/** Writes a signed safe integer. */
export function writeInteger(writer: ByteWriter, value: number): void {
  writer.u8(value < 0 ? 1 : 0).u53(Math.abs(value));
}

export function readInteger(reader: ByteReader): number {
  const sign = reader.u8();
  if (sign > 1) throw new DecodeError(`invalid sign byte ${sign}`);
  const magnitude = reader.u53();
  // Subtraction avoids -0, which has no canonical string form.
  return sign === 0 ? magnitude : 0 - magnitude;
}
