import { type ByteReader, type ByteWriter, DecodeError } from '../../lib/bytes.ts';

/** A response value: JSON whose numbers are safe integers. */
export type JsonResponseValue =
  | null
  | string
  | boolean
  | number
  | readonly JsonResponseValue[]
  | { readonly [name: string]: JsonResponseValue };

const TYPE_TAGS = { null: 0, text: 1, natural: 2, negative: 3, no: 4, yes: 5, list: 6, record: 7 };
/** The nesting limit, which is above that of any real value and prevents a stack overflow. */
const NESTING_DEPTH_MAX = 8;

export function writeJsonValue(writer: ByteWriter, datum: JsonResponseValue): void {
  if (datum === null) writer.u8(TYPE_TAGS.null);
  else if (typeof datum === 'string') writer.u8(TYPE_TAGS.text).text(datum);
  else if (typeof datum === 'boolean') writer.u8(datum ? TYPE_TAGS.yes : TYPE_TAGS.no);
  else if (typeof datum === 'number') {
    writer.u8(datum < 0 ? TYPE_TAGS.negative : TYPE_TAGS.natural).u53(Math.abs(datum));
  } else if (isList(datum)) {
    writer.u8(TYPE_TAGS.list).u32(datum.length);
    for (const each of datum) writeJsonValue(writer, each);
  } else {
    const fields = Object.entries(datum);
    writer.u8(TYPE_TAGS.record).u32(fields.length);
    for (const [name, value] of fields) writeJsonValue(writer.text(name), value);
  }
}

export function readJsonValue(reader: ByteReader, depth: number = 0): JsonResponseValue {
  if (depth > NESTING_DEPTH_MAX) throw new DecodeError('the value is nested too deeply');
  const tag = reader.u8();
  switch (tag) {
    case TYPE_TAGS.null:
      return null;
    case TYPE_TAGS.text:
      return reader.text();
    case TYPE_TAGS.natural:
      return reader.u53();
    case TYPE_TAGS.negative:
      return -reader.u53();
    case TYPE_TAGS.no:
    case TYPE_TAGS.yes:
      return tag === TYPE_TAGS.yes;
    case TYPE_TAGS.list: {
      const list: JsonResponseValue[] = [];
      // The count is untrusted, so nothing is preallocated; reading past the end throws.
      for (let left = reader.u32(); left > 0; left--) list.push(readJsonValue(reader, depth + 1));
      return list;
    }
    case TYPE_TAGS.record: {
      const fields: [string, JsonResponseValue][] = [];
      for (let left = reader.u32(); left > 0; left--) {
        fields.push([reader.text(), readJsonValue(reader, depth + 1)]);
      }
      return Object.fromEntries(fields);
    }
    default:
      throw new DecodeError(`unknown value tag ${tag}`);
  }
}

/** Returns the approximate size of a value in UTF-16 units. */
export function estimateSize(datum: JsonResponseValue): number {
  if (typeof datum === 'string') return datum.length;
  if (typeof datum !== 'object' || datum === null) return 1;
  let units = 1;
  for (const each of isList(datum) ? datum : Object.values(datum)) units += estimateSize(each);
  return units;
}

function isList(datum: JsonResponseValue): datum is readonly JsonResponseValue[] {
  return Array.isArray(datum);
}
