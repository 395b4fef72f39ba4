import type { Json } from '../../checker/index.ts';
import type { ServedByMetadata } from '../contracts/client.ts';
import type { MembershipConfig } from '../contracts/cluster.ts';
import { nodeId } from '../contracts/names.ts';
import { hideSecretsInName } from '../lib/secrets.ts';

/** An unvalidated JSON object. */
export type JsonObject = Readonly<Record<string, unknown>>;

export function isRecord(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns undefined for invalid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Invalid JSON is recorded as a string, so that the checker reports it as never written. */
export function parseStoredValue(text: string): Json {
  const value = tryParseJson(text) as Json | undefined;
  return value === undefined ? text : value;
}

/** Returns undefined for invalid JSON and for primitive values. */
export function parseJsonObject(text: string): JsonObject | undefined {
  const value = tryParseJson(text);
  return typeof value === 'object' && value !== null ? { ...value } : undefined;
}

/** Extracts the fields that identify the responding node, ignoring those of the wrong type. */
export function parseRespondingNode({
  servedBy,
  term,
  appliedIndex,
}: JsonObject): ServedByMetadata {
  return {
    ...(typeof servedBy === 'string' && { servedBy: hideSecretsInName(servedBy) }),
    ...(typeof term === 'number' && { term }),
    ...(typeof appliedIndex === 'number' && { appliedIndex }),
  };
}

/** Returns undefined unless `voters`, `outgoing` and `learners` are all lists of node names. */
export function parseMembers(fields: JsonObject): MembershipConfig | undefined {
  const [voters, outgoing, learners] = ['voters', 'outgoing', 'learners'].map((name) => {
    const list = fields[name];
    const isValid = Array.isArray(list) && list.every((one) => typeof one === 'string');
    return isValid ? list.map((name) => nodeId(hideSecretsInName(name))) : undefined;
  });
  return voters && outgoing && learners && { voters, outgoing, learners };
}
