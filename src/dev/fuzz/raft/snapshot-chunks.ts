import { ByteReader, ByteWriter } from '../../../lib/bytes.ts';
import { crc32c } from '../../../lib/crc32c.ts';

/** A chunk of a snapshot file; see `snapshot-format.ts`. */
export interface SnapshotFileChunk {
  readonly kind: number;
  readonly number: number;
  readonly payload: Uint8Array;
}

const SNAPSHOT_MAGIC_NUMBER = 0x47534e50;

/** Splits an undamaged snapshot file into its chunks. */
export function decodeSnapshotRecords(bytes: Uint8Array): SnapshotFileChunk[] {
  const chunks: SnapshotFileChunk[] = [];
  const reader = new ByteReader(bytes);
  while (reader.remaining > 0) {
    reader.u32();
    const kind = reader.u8();
    const number = reader.u32();
    const length = reader.u32();
    reader.u32();
    reader.u32();
    const payload = new Uint8Array(length);
    for (let i = 0; i < length; i++) payload[i] = reader.u8();
    chunks.push({ kind, number, payload });
  }
  return chunks;
}

/** Builds a snapshot file with valid checksums from arbitrary chunks. */
export function encodeSnapshotRecords(chunks: readonly SnapshotFileChunk[]): Uint8Array {
  const file = new ByteWriter();
  let chain = 0;
  for (const { kind, number, payload } of chunks) {
    const header = new ByteWriter();
    header.u32(SNAPSHOT_MAGIC_NUMBER).u8(kind).u32(number).u32(payload.length).u32(crc32c(payload));
    chain = crc32c(
      new ByteWriter().u32(chain).writeRawBytes(header.viewWrittenBytes()).viewWrittenBytes(),
    );
    file.writeRawBytes(header.viewWrittenBytes()).u32(chain).writeRawBytes(payload);
  }
  return file.viewWrittenBytes();
}
