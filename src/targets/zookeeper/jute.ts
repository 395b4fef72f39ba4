/** Jute, ZooKeeper's record encoding: big-endian numbers, and length-prefixed strings and lists. */

/** A number is a 32-bit integer, a bigint a 64-bit integer, and a string a text or buffer. */
export type JuteField = number | bigint | boolean | string;

/** Encodes fields as one length-prefixed packet. */
export function encodePacket(fields: readonly JuteField[]): Buffer {
  return withLengthPrefix(Buffer.concat(fields.map(encodeField)));
}

function withLengthPrefix(bytes: Buffer): Buffer {
  return Buffer.concat([encodeField(bytes.length), bytes]);
}

export function encodeField(field: JuteField): Buffer {
  if (typeof field === 'string') return withLengthPrefix(Buffer.from(field));
  if (typeof field === 'boolean') return Buffer.of(Number(field));
  const bytes = Buffer.alloc(typeof field === 'bigint' ? 8 : 4);
  if (typeof field === 'bigint') bytes.writeBigInt64BE(field);
  else bytes.writeInt32BE(field);
  return bytes;
}

/** Reads the fields of a packet in order. Every method throws a RangeError when the packet is too short. */
export class PacketReader {
  #rest: Buffer;

  constructor(packet: Buffer) {
    this.#rest = packet;
  }

  readBytes(count: number): Buffer {
    if (count > this.#rest.length) throw new RangeError('the response is truncated');
    const taken = this.#rest.subarray(0, count);
    this.#rest = this.#rest.subarray(count);
    return taken;
  }

  readInt(): number {
    return this.readBytes(4).readInt32BE();
  }

  /** A null buffer has length -1 and is read as an empty string. */
  readString(): string {
    return this.readBytes(Math.max(0, this.readInt())).toString();
  }

  readStringList(): string[] {
    const texts: string[] = [];
    for (let left = this.readInt(); left > 0; left--) texts.push(this.readString());
    return texts;
  }
}
