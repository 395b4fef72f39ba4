import type { Json } from '../../checker/index.ts';
import type { Invocation } from '../../src/contracts/client.ts';
import type { Draft } from './versions.ts';

type Offsets = Readonly<Record<string, number>>;

/** A consumer needs several polls for a long log. */
const MESSAGES_PER_POLL = 8;

/** Performs an operation of the model `kafka`. The offset of a message is its index in the log. */
export function applyLogOperation(draft: Draft, { f, key = '', value }: Invocation): Json {
  const readLog = (name: string): readonly Json[] => (draft.get(name) ?? []) as readonly Json[];
  const committedKey = (name: string): string => `${name}/committed`;
  switch (f) {
    case 'send': {
      const log = readLog(key);
      draft.set(key, [...log, value]);
      return log.length;
    }
    case 'poll':
      return Object.fromEntries(
        Object.entries(value as Offsets).map(([name, from]) => {
          const messages = readLog(name).slice(from, from + MESSAGES_PER_POLL);
          return [name, messages.map((message, i) => [from + i, message])];
        }),
      );
    case 'commit_offsets':
      for (const [name, offset] of Object.entries(value as Offsets))
        draft.set(committedKey(name), offset);
      return value;
    default:
      return Object.fromEntries(
        (value as readonly string[]).flatMap((name) => {
          const offset = draft.get(committedKey(name));
          return offset === null ? [] : [[name, offset]];
        }),
      );
  }
}
