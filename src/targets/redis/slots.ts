/** The hash slots of Redis Cluster. Source: the Redis Cluster specification, "Key distribution model". */

export const SLOT_COUNT = 16_384;

/** The first and the last of consecutive slots. */
export type SlotRange = readonly [first: number, last: number];

/** CRC16 in the variant XMODEM, for each byte. */
const CRC_TABLE = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8;
  for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1;
  return crc;
});

/** If a key has text between its first `{` and the next `}`, only that hash tag counts. */
export function slotOf(key: string): number {
  const open = key.indexOf('{');
  const close = open === -1 ? -1 : key.indexOf('}', open);
  const hashed = close > open + 1 ? key.slice(open + 1, close) : key;
  const isAscii = Buffer.byteLength(hashed) === hashed.length;
  const bytes = isAscii ? hashed : Buffer.from(hashed).toString('latin1');
  let crc = 0;
  for (let i = 0; i < bytes.length; i++)
    crc = ((crc << 8) & 0xffff) ^ (CRC_TABLE[(crc >> 8) ^ bytes.charCodeAt(i)] as number);
  return crc % SLOT_COUNT;
}

/** Returns a hash tag, with its braces, of one of the slots. The numbers below 110,000 reach every slot. */
export function findHashTag(ranges: readonly SlotRange[]): string {
  for (let number = 0; ; number++) {
    const slot = slotOf(String(number));
    if (ranges.some(([first, last]) => first <= slot && slot <= last)) return `{${number}}`;
  }
}
