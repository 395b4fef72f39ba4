/** A stream that Gong creates, with a subject for each key. */
export interface StreamDefinition {
  readonly name: string;
  readonly prefix: string;
  readonly options: Readonly<Record<string, string | number | boolean>>;
}

/** The key-value bucket `gong`, as NATS's own clients create it. Source: NATS ADR-8. */
export const KV_BUCKET_STREAM: StreamDefinition = {
  name: 'KV_gong',
  prefix: '$KV.gong',
  options: {
    max_msgs_per_subject: 1,
    discard: 'new',
    allow_direct: true,
    allow_rollup_hdrs: true,
    deny_delete: true,
  },
};

export const QUEUE_STREAM: StreamDefinition = {
  name: 'gong-queues',
  prefix: 'gong.queues',
  options: {},
};

/** Escapes a key into one subject token, because dots, wildcards and spaces are special. */
export function encodeKeyAsSubject({ prefix }: StreamDefinition, key: string): string {
  const token = key.replace(/[^\w-]/gu, (character) => `=${character.codePointAt(0)}=`);
  return `${prefix}.${token === '' ? '=' : token}`;
}

/** Returns the body of the request that creates a stream. */
export function streamConfigJson(
  { name, prefix, options }: StreamDefinition,
  replicas: number,
): string {
  const subjects = [`${prefix}.>`];
  return JSON.stringify({ name, subjects, storage: 'file', num_replicas: replicas, ...options });
}
