/**
 * The polynomial of CRC32C (Castagnoli, RFC 3720), which protects WAL batches and peer frames. It
 * is implemented here because Node's zlib has only CRC32, and cores import no packages.
 */
const POLYNOMIAL = 0x82f63b78;

// The lookup tables for slicing-by-8, which is about five times faster than going byte by byte.
const TABLE_0 = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  return crc;
});
const TABLE_1 = makeNextTable(TABLE_0);
const TABLE_2 = makeNextTable(TABLE_1);
const TABLE_3 = makeNextTable(TABLE_2);
const TABLE_4 = makeNextTable(TABLE_3);
const TABLE_5 = makeNextTable(TABLE_4);
const TABLE_6 = makeNextTable(TABLE_5);
const TABLE_7 = makeNextTable(TABLE_6);

/** Extends each CRC of a table by one zero byte. */
function makeNextTable(table: Uint32Array): Uint32Array {
  return table.map((crc) => (crc >>> 8) ^ (TABLE_0[crc & 0xff] ?? 0));
}

/** Returns the CRC32C as an unsigned 32-bit number, such as 0xe3069283 for "123456789". */
export function crc32c(bytes: Uint8Array, start: number = 0, end: number = bytes.length): number {
  const at = (table: Uint32Array, index: number): number => table[index] ?? 0;
  let crc = 0xffffffff;
  let i = start;
  for (; i + 8 <= end; i += 8) {
    const low =
      crc ^
      ((bytes[i] ?? 0) |
        ((bytes[i + 1] ?? 0) << 8) |
        ((bytes[i + 2] ?? 0) << 16) |
        ((bytes[i + 3] ?? 0) << 24));
    crc =
      at(TABLE_7, low & 0xff) ^
      at(TABLE_6, (low >>> 8) & 0xff) ^
      at(TABLE_5, (low >>> 16) & 0xff) ^
      at(TABLE_4, low >>> 24) ^
      at(TABLE_3, bytes[i + 4] ?? 0) ^
      at(TABLE_2, bytes[i + 5] ?? 0) ^
      at(TABLE_1, bytes[i + 6] ?? 0) ^
      at(TABLE_0, bytes[i + 7] ?? 0);
  }
  for (; i < end; i++) crc = at(TABLE_0, (crc ^ (bytes[i] ?? 0)) & 0xff) ^ (crc >>> 8);
  return (crc ^ 0xffffffff) >>> 0;
}
